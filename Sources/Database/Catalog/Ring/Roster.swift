public import Placement
public import Primitives

/// The nodes of a region: who they are, how far each is on its way in or out, and so the ring.
///
/// It is part of the catalog's state, because all nodes have to place alike, whichever layout each
/// was started with.
public struct Roster: Equatable, Sendable {
    public struct Entry: Equatable, Sendable {
        public let member: RingMember
        public internal(set) var phase: NodePhase
        /// It has had its share: silence alone no longer takes it off the ring.
        var hasSettled: Bool
        var incarnation: UInt32 = 1
        /// Which start of its process the incarnation was given to; zero for the first.
        var boot: UInt64 = 0
        /// Earlier partitions were founded with a former incarnation, if at all.
        var firstPlaced = PartitionID.catalog

        public var node: NodeID { self.member.node }
        public var replica: ReplicaID { ReplicaID(node: self.node, incarnation: self.incarnation) }
    }

    /// What a layout says of one node.
    public struct Wish: Equatable, Sendable {
        public var member: RingMember
        public var standing: ClusterLayout.Standing

        public init(_ member: RingMember, _ standing: ClusterLayout.Standing) {
            self.member = member
            self.standing = standing
        }
    }

    /// By node, those that are gone too.
    public private(set) var entries: [Entry]
    /// Of the last layout that was adopted.
    public private(set) var layoutVersion: UInt64 = 0
    /// The command that changed a phase last.
    public private(set) var changedAt: UInt64 = 0
    /// Everything has been brought to where the ring wants it since.
    public private(set) var isAtRest = true
    /// Where partitions belong.
    public private(set) var ring: HashRing
    /// Who is to vote in the catalog: three in distinct zones, as far as there are any, or one.
    public private(set) var voters: [NodeID] = []
    let copies: Int

    init(founders: HashRing, copies: Int) {
        self.entries = founders.members.map { Entry(member: $0, phase: .settled, hasSettled: true) }
        self.ring = founders
        self.copies = copies
        self.derive()
    }

    public subscript(node: NodeID) -> Entry? { self.entries.first { $0.node == node } }

    func isOnRing(_ node: NodeID) -> Bool { self.ring.members.contains { $0.node == node } }

    /// Of each partition, once all nodes are there that are to stay.
    var copiesWanted: Int {
        min(self.copies, self.entries.count { [.joining, .filling, .settled].contains($0.phase) })
    }

    // MARK: Changes

    mutating func adopt(_ wishes: [Wish], of version: UInt64, at index: UInt64) {
        guard version > self.layoutVersion else { return }
        self.layoutVersion = version
        // A region that ends as a whole has nowhere to move to.
        guard
            wishes.contains(where: {
                $0.standing == .member && self[$0.member.node]?.phase != .gone
            })
        else { return }
        let before = self.entries
        for wish in wishes where self[wish.member.node] == nil {
            self.entries.append(Entry(member: wish.member, phase: .joining, hasSettled: false))
        }
        self.entries.sort { $0.node < $1.node }
        for wish in wishes { self.update(wish.member.node) { $0.follow(wish.standing) } }
        if self.entries != before { self.changed(at: index) }
    }

    /// Puts new nodes on the ring, or takes them off again.
    mutating func turn(_ nodes: [NodeID], from: NodePhase, to: NodePhase, at index: UInt64) {
        let turning = nodes.filter { self[$0]?.phase == from }
        for node in turning { self.update(node) { $0.phase = to } }
        if !turning.isEmpty { self.changed(at: index) }
    }

    /// Nothing is left to move: who was filled stays, who is not needed may go.
    mutating func rest() {
        for entry in self.entries {
            let isNeeded = self.isOnRing(entry.node) || self.voters.contains(entry.node)
            if entry.phase == .filling {
                self.update(entry.node) { ($0.phase, $0.hasSettled) = (.settled, true) }
            } else if entry.phase == .leaving, !isNeeded {
                self.update(entry.node) { ($0.phase, $0.hasSettled) = (.drained, false) }
            }
        }
        self.isAtRest = true
    }

    /// - Returns: false when the node is unknown, or has as late an incarnation already.
    mutating func register(_ replica: ReplicaID, boot: UInt64, firstPlaced: PartitionID) -> Bool {
        guard let known = self[replica.node], known.incarnation < replica.incarnation else {
            return false
        }
        self.update(replica.node) {
            ($0.incarnation, $0.boot, $0.firstPlaced) = (replica.incarnation, boot, firstPlaced)
        }
        return true
    }

    private mutating func update(_ node: NodeID, _ change: (inout Entry) -> Void) {
        guard let place = self.entries.firstIndex(where: { $0.node == node }) else { return }
        change(&self.entries[place])
    }

    private mutating func changed(at index: UInt64) {
        self.changedAt = index
        self.isAtRest = false
        self.derive()
    }

    // MARK: What follows from the phases

    private mutating func derive() {
        let members = self.candidates(atLeast: self.copies).sorted { $0.node < $1.node }
        if members != self.ring.members { self.ring = HashRing(members) }
        let candidates = self.candidates(atLeast: 3)
        var chosen: [RingMember] = []
        for member in candidates where !chosen.contains(where: { $0.zone == member.zone }) {
            chosen.append(member)
        }
        chosen += candidates.filter { !chosen.contains($0) }
        self.voters = chosen.prefix(chosen.count < 3 ? 1 : 3).map(\.node)
    }

    /// The nodes that are there and stay; while those that are to replace them are not there, also
    /// nodes that leave.
    private func candidates(atLeast count: Int) -> [RingMember] {
        func members(_ phases: NodePhase...) -> [RingMember] {
            self.entries.filter { phases.contains($0.phase) }.map(\.member)
        }
        let (there, awaited) = (members(.filling, .settled), members(.joining))
        let leaving = self.entries.filter { $0.phase == .leaving }
        var kept = there
        // One whose places another is to take keeps them until then, however many others there are.
        for entry in leaving where entry.hasSettled {
            let name = entry.member.name
            let isAwaited = awaited.contains { $0.name == name }
            let isTaken = kept.contains { $0.name == name }
            if isAwaited, !isTaken { kept.append(entry.member) }
        }
        kept.sort { $0.node < $1.node }
        let lacking = min(count, there.count + awaited.count) - kept.count
        let others = leaving.filter { !kept.contains($0.member) }
        let needed = others.filter(\.hasSettled) + others.filter { !$0.hasSettled }
        let found = kept + needed.prefix(max(0, lacking)).map(\.member)
        return found.isEmpty ? awaited : found
    }
}

extension Roster.Entry {
    fileprivate mutating func follow(_ standing: ClusterLayout.Standing) {
        switch (self.phase, standing) {
        case (.gone, _), (.drained, .leaving): break
        case (_, .gone): self.phase = .gone
        case (_, .leaving): self.phase = .leaving
        case (.leaving, .member), (.drained, .member):
            self.phase = self.hasSettled ? .settled : .joining
        case (_, .member): break
        }
    }
}

extension Roster {
    func encode(into writer: inout ByteWriter) {
        writer.varint(self.layoutVersion)
        writer.varint(self.changedAt)
        writer.bool(self.isAtRest)
        writer.list(self.entries) { writer, entry in
            entry.member.encode(into: &writer)
            writer.u8(entry.phase.rawValue)
            writer.bool(entry.hasSettled)
            writer.u32(entry.incarnation)
            writer.varint(entry.boot)
            writer.partition(entry.firstPlaced)
        }
    }

    mutating func restore(from reader: inout ByteReader) throws(DecodingError) {
        self.layoutVersion = try reader.varint()
        self.changedAt = try reader.varint()
        self.isAtRest = try reader.bool()
        let founders = self.entries.map(\.node)
        self.entries = try reader.list { reader throws(DecodingError) in
            Entry(
                member: try RingMember(decoding: &reader),
                phase: try reader.choice(),
                hasSettled: try reader.bool(),
                incarnation: try reader.u32(),
                boot: try reader.varint(),
                firstPlaced: try reader.partition()
            )
        }
        // The state of another region, or of none, would place where nobody is.
        guard founders.allSatisfy({ self[$0] != nil }),
            self.entries.count(where: { $0.phase != .gone }) <= PlacementLimits.membersMax,
            zip(self.entries, self.entries.dropFirst()).allSatisfy({ $0.node < $1.node })
        else { throw DecodingError(offset: reader.offset) }
        self.derive()
    }
}

extension RingMember {
    func encode(into writer: inout ByteWriter) {
        writer.u16(self.node.index)
        writer.block(Array(self.name.utf8))
        writer.block(Array(self.zone.utf8))
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            node: NodeID(try reader.u16()),
            name: String(decoding: try reader.block(), as: UTF8.self),
            zone: String(decoding: try reader.block(), as: UTF8.self)
        )
    }
}
