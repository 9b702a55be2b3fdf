import DynamoAPI
public import Primitives

/// The three regions of a strong table; fixed when it becomes one, and the same in every copy.
public struct StrongRegions: Equatable, Sendable {
    /// The voting regions, with the creating region first and any witness last.
    public let voters: [RegionID]
    public let hasWitness: Bool

    public init(voters: [RegionID], hasWitness: Bool) {
        self.voters = voters
        self.hasWitness = hasWitness
    }

    /// The region that votes and keeps the log but has no readable table.
    public var witness: RegionID? { self.hasWitness ? self.voters.last : nil }

    func encode(into writer: inout ByteWriter) {
        for voter in self.voters { writer.u8(voter.rank) }
        writer.bool(self.hasWitness)
    }
}

extension StrongRegions {
    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.voters = try reader.raw(3).map { RegionID($0) }
        self.hasWitness = try reader.bool()
        guard Set(self.voters).count == 3 else { throw DecodingError(offset: reader.offset) }
    }
}

extension GlobalState {
    /// Whether a region's partitions share a log with others.
    ///
    /// Not once the others are gone, nor when they go without ever having served.
    public func sharesLog(in own: RegionID) -> Bool {
        guard self.strong != nil else { return false }
        return self.replicas.contains {
            $0.region != own && ($0.isBackfilled || $0.status != .deleting)
        }
    }

    /// Whether `own` is the only replica that is not being deleted.
    public func isSoleSurvivor(_ own: RegionID) -> Bool {
        self.replicas.allSatisfy { ($0.region == own) == ($0.status != .deleting) }
    }

    /// Whether all replicas of a strong table are being deleted because the chosen survivor was
    /// lost.
    public func lacksSurvivor(in own: RegionID) -> Bool {
        self.strong != nil && self[own]?.isBackfilled == true
            && self.replicas.allSatisfy { $0.status == .deleting }
    }

    /// Makes `own` active and starts deleting all other replicas.
    mutating func removeAllReplicas(except own: RegionID) {
        for replica in self.replicas {
            self.setStatus(of: replica.region, to: replica.region == own ? .active : .deleting)
        }
    }
}

extension TableRecord {
    public var isStrong: Bool { self.global?.strong != nil }

    /// Whether it has served as a strong table, and regions leave it.
    public var isDissolving: Bool {
        self.isStrong
            && self.global?.replicas.contains { $0.isBackfilled && $0.status == .deleting } == true
    }

    public func isWitness(in region: RegionID) -> Bool { self.global?.strong?.witness == region }
}

extension Catalog {
    /// The tables that clients can see, which excludes witness records.
    public var visibleTables: [TableRecord] {
        self.tables.filter { !$0.isWitness(in: self.region) }
    }

    /// Returns the table's name, or a synthetic key for a witness so that the name stays free.
    func lookupKey(of table: TableRecord) -> String {
        guard let global = table.global, table.isWitness(in: self.region) else { return table.name }
        return Self.witnessKey(global.id)
    }

    private static func witnessKey(_ id: GlobalTableID) -> String {
        "witness of \(id.region.rank) \(id.table.number) \(id.createdAt.nanoseconds)"
    }

    /// Returns the position of this region's replica or witness of a global table.
    public func position(named name: String, _ id: GlobalTableID) -> Int? {
        if let position = self.position(named: name), self.tables[position].global?.id == id {
            return position
        }
        return self.position(named: Self.witnessKey(id))
    }

    public func table(named name: String, _ id: GlobalTableID) -> TableRecord? {
        self.position(named: name, id).map { self.tables[$0] }
    }
}
