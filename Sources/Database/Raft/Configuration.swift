public import Primitives

/// The members of a group: voters count towards majorities, learners only receive the log.
///
/// The order of the voters is kept: it ranks who campaigns first when a leader is lost.
public struct Configuration: Hashable, Sendable {
    public var voters: [ReplicaID]
    public var learners: [ReplicaID]
    /// The version of the host's metadata from which the members were chosen; opaque to Raft.
    public var epoch: UInt64

    public init(voters: [ReplicaID], learners: [ReplicaID] = [], epoch: UInt64 = 0) {
        self.voters = voters
        self.learners = learners
        self.epoch = epoch
    }

    /// The configuration of a replica that does not know its peers yet and never campaigns.
    public static let none = Configuration(voters: [])

    public var majority: Int { self.voters.count / 2 + 1 }

    public func contains(_ replica: ReplicaID) -> Bool {
        self.voters.contains(replica) || self.learners.contains(replica)
    }

    /// Whether there is a voter, no member occurs twice, and the member count is within the limit.
    public var isValid: Bool {
        let members = self.voters + self.learners
        guard !self.voters.isEmpty, members.count <= ConsensusLimits.membersMax else {
            return false
        }
        return members.indices.allSatisfy { !members[..<$0].contains(members[$0]) }
    }

    /// Whether every majority here shares a member with every majority of `other`, which holds when
    /// they differ in at most one voter (thesis §4.1).
    ///
    /// Learners do not matter.
    public func majoritiesOverlap(with other: Configuration) -> Bool {
        let added = other.voters.count { !self.voters.contains($0) }
        let removed = self.voters.count { !other.voters.contains($0) }
        return added + removed <= 1
    }
}

extension Configuration {
    public func encode(into writer: inout ByteWriter) {
        for members in [self.voters, self.learners] {
            writer.writeVarint(UInt64(members.count))
            for member in members { writer.writeReplicaID(member) }
        }
        writer.writeVarint(self.epoch)
    }

    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        let start = reader.offset
        self.init(
            voters: try Self.decodeMembers(&reader),
            learners: try Self.decodeMembers(&reader)
        )
        self.epoch = try reader.readVarint()
        guard self.isValid else { throw DecodingError(offset: start) }
    }

    /// The payload of a configuration entry.
    public var payload: [UInt8] {
        var writer = ByteWriter()
        self.encode(into: &writer)
        return writer.bytes
    }

    /// Reads the payload of a configuration entry; nothing may follow it.
    public init(payload: [UInt8]) throws(DecodingError) {
        var reader = ByteReader(payload)
        try self.init(decoding: &reader)
        guard reader.isAtEnd else { throw DecodingError(offset: reader.offset) }
    }

    private static func decodeMembers(_ reader: inout ByteReader) throws(DecodingError)
        -> [ReplicaID]
    {
        let count = try reader.readCount()
        guard count <= ConsensusLimits.membersMax else {
            throw DecodingError(offset: reader.offset)
        }
        var members: [ReplicaID] = []
        members.reserveCapacity(count)
        for _ in 0..<count { members.append(try reader.readReplicaID()) }
        return members
    }
}
