public import Placement
public import Primitives

/// A region's nodes, their lifecycle phases and the resulting hash ring.
///
/// This is catalog state, because all nodes must agree on placement whatever layout they started
/// with.
public struct RegionNodeList: Equatable, Sendable {
    public struct Entry: Equatable, Sendable {
        public let member: RingMember
        public internal(set) var phase: NodePhase
        /// Whether the node has received its partitions, after which silence does not take it off
        /// the ring.
        var hasSettled: Bool
        var incarnation: UInt32 = 1
        /// Which start of its process the incarnation was given to; zero for the first.
        var boot: UInt64 = 0
        /// Earlier partitions were founded with a former incarnation, if at all.
        var firstPlaced = PartitionID.catalog

        public var node: NodeID { self.member.node }
        public var replica: ReplicaID { ReplicaID(node: self.node, incarnation: self.incarnation) }
    }

    /// The state that a layout specifies for one node.
    public struct DesiredNodeState: Equatable, Sendable {
        public var member: RingMember
        public var state: ClusterLayout.DesiredState

        public init(_ member: RingMember, _ state: ClusterLayout.DesiredState) {
            self.member = member
            self.state = state
        }
    }

    /// All nodes, including removed ones, sorted by ID.
    public private(set) var entries: [Entry]
    /// The version of the last adopted layout.
    public private(set) var layoutVersion: UInt64 = 0
    /// The command that changed a phase last.
    public private(set) var changedAt: UInt64 = 0
    /// Whether all partitions are placed according to the current ring.
    public private(set) var isBalanced = true
    /// Where partitions belong.
    public private(set) var ring: HashRing
    /// The catalog's desired voters: three, in distinct zones if possible, or else one.
    public private(set) var voters: [NodeID] = []
    let replicationFactor: Int

    init(initialMembers: HashRing, replicationFactor: Int) {
        self.entries = initialMembers.members.map {
            Entry(member: $0, phase: .settled, hasSettled: true)
        }
        self.ring = initialMembers
        self.replicationFactor = replicationFactor
        self.updateRingAndVoters()
    }

    public subscript(node: NodeID) -> Entry? { self.entries.first { $0.node == node } }

    func isOnRing(_ node: NodeID) -> Bool { self.ring.members.contains { $0.node == node } }

    /// The number of replicas per partition once all joining nodes have joined.
    public var desiredReplicaCount: Int {
        min(
            self.replicationFactor,
            self.entries.count { [.joining, .filling, .settled].contains($0.phase) }
        )
    }

    // MARK: Changes

    mutating func applyDesiredNodes(
        _ desired: [DesiredNodeState],
        layoutVersion version: UInt64,
        at index: UInt64
    ) {
        guard version > self.layoutVersion else { return }
        self.layoutVersion = version
        // Ignore a layout that removes every node: the data has nowhere to go.
        guard
            desired.contains(where: {
                $0.state == .member && self[$0.member.node]?.phase != .gone
            })
        else { return }
        let before = self.entries
        for node in desired where self[node.member.node] == nil {
            self.entries.append(Entry(member: node.member, phase: .joining, hasSettled: false))
        }
        self.entries.sort { $0.node < $1.node }
        for node in desired {
            self.updateEntry(for: node.member.node) { $0.applyDesiredState(node.state) }
        }
        if self.entries != before { self.recordMembershipChange(at: index) }
    }

    /// Puts new nodes on the ring, or takes them off again.
    mutating func changePhase(of nodes: [NodeID], from: NodePhase, to: NodePhase, at index: UInt64)
    {
        let turning = nodes.filter { self[$0]?.phase == from }
        for node in turning { self.updateEntry(for: node) { $0.phase = to } }
        if !turning.isEmpty { self.recordMembershipChange(at: index) }
    }

    /// Makes filled nodes settled and unneeded leaving nodes drained, once no move is left.
    mutating func finishRebalance() {
        for entry in self.entries {
            let isNeeded = self.isOnRing(entry.node) || self.voters.contains(entry.node)
            if entry.phase == .filling {
                self.updateEntry(for: entry.node) { ($0.phase, $0.hasSettled) = (.settled, true) }
            } else if entry.phase == .leaving, !isNeeded {
                self.updateEntry(for: entry.node) { ($0.phase, $0.hasSettled) = (.drained, false) }
            }
        }
        self.isBalanced = true
    }

    /// - Returns: false when the node is unknown, or has as late an incarnation already.
    mutating func registerIncarnation(_ replica: ReplicaID, boot: UInt64, firstPlaced: PartitionID)
        -> Bool
    {
        guard let known = self[replica.node], known.incarnation < replica.incarnation else {
            return false
        }
        self.updateEntry(for: replica.node) {
            ($0.incarnation, $0.boot, $0.firstPlaced) = (replica.incarnation, boot, firstPlaced)
        }
        return true
    }

    private mutating func updateEntry(for node: NodeID, _ change: (inout Entry) -> Void) {
        guard let index = self.entries.firstIndex(where: { $0.node == node }) else { return }
        change(&self.entries[index])
    }

    private mutating func recordMembershipChange(at index: UInt64) {
        self.changedAt = index
        self.isBalanced = false
        self.updateRingAndVoters()
    }

    // MARK: Derived state

    private mutating func updateRingAndVoters() {
        let members = self.eligibleMembers(atLeast: self.replicationFactor).sorted {
            $0.node < $1.node
        }
        if members != self.ring.members {
            self.ring = HashRing(members, tokensPerNode: self.ring.tokensPerNode)
        }
        let candidates = self.eligibleMembers(atLeast: 3)
        var chosen: [RingMember] = []
        for member in candidates where !chosen.contains(where: { $0.zone == member.zone }) {
            chosen.append(member)
        }
        chosen += candidates.filter { !chosen.contains($0) }
        self.voters = chosen.prefix(chosen.count < 3 ? 1 : 3).map(\.node)
    }

    /// Returns the active nodes, plus leaving nodes whose replacements have not joined yet.
    private func eligibleMembers(atLeast count: Int) -> [RingMember] {
        func membersInPhases(_ phases: NodePhase...) -> [RingMember] {
            self.entries.filter { phases.contains($0.phase) }.map(\.member)
        }
        let (there, awaited) = (membersInPhases(.filling, .settled), membersInPhases(.joining))
        let leaving = self.entries.filter { $0.phase == .leaving }
        var kept = there
        // A node keeps its ring positions until its replacement joins, however many other nodes
        // exist.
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

extension RegionNodeList.Entry {
    fileprivate mutating func applyDesiredState(_ state: ClusterLayout.DesiredState) {
        switch (self.phase, state) {
        case (.gone, _), (.drained, .leaving): break
        case (_, .gone): self.phase = .gone
        case (_, .leaving): self.phase = .leaving
        case (.leaving, .member), (.drained, .member):
            self.phase = self.hasSettled ? .settled : .joining
        case (_, .member): break
        }
    }
}

extension RegionNodeList {
    func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.layoutVersion)
        writer.writeVarint(self.changedAt)
        writer.writeBool(self.isBalanced)
        writer.writeList(self.entries) { writer, entry in
            entry.member.encode(into: &writer)
            writer.writeU8(entry.phase.rawValue)
            writer.writeBool(entry.hasSettled)
            writer.writeU32(entry.incarnation)
            writer.writeVarint(entry.boot)
            writer.writePartitionID(entry.firstPlaced)
        }
    }

    mutating func restore(from reader: inout ByteReader) throws(DecodingError) {
        self.layoutVersion = try reader.readVarint()
        self.changedAt = try reader.readVarint()
        self.isBalanced = try reader.readBool()
        let initialMembers = self.entries.map(\.node)
        self.entries = try reader.readList { reader throws(DecodingError) in
            Entry(
                member: try RingMember(decoding: &reader),
                phase: try reader.readEnum(),
                hasSettled: try reader.readBool(),
                incarnation: try reader.readU32(),
                boot: try reader.readVarint(),
                firstPlaced: try reader.readPartitionID()
            )
        }
        // Reject a foreign or invalid list, which would place partitions on nonexistent nodes.
        guard initialMembers.allSatisfy({ self[$0] != nil }),
            self.entries.count(where: { $0.phase != .gone }) <= PlacementLimits.membersMax,
            zip(self.entries, self.entries.dropFirst()).allSatisfy({ $0.node < $1.node })
        else { throw DecodingError(offset: reader.offset) }
        self.updateRingAndVoters()
    }
}

extension RingMember {
    func encode(into writer: inout ByteWriter) {
        writer.writeU16(self.node.index)
        writer.writeSizedBytes(Array(self.name.utf8))
        writer.writeSizedBytes(Array(self.zone.utf8))
    }

    init(decoding reader: inout ByteReader) throws(DecodingError) {
        self.init(
            node: NodeID(try reader.readU16()),
            name: String(decoding: try reader.readSizedBytes(), as: UTF8.self),
            zone: String(decoding: try reader.readSizedBytes(), as: UTF8.self)
        )
    }
}
