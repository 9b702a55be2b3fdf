public import Catalog
public import DynamoAPI
public import GlobalReplication
public import PartitionStore
import Placement
public import Primitives
public import Raft
public import RaftGroups

/// One region's state of a table, for comparison with other regions.
public struct RegionalTableState: Equatable, Sendable {
    /// The global table's ID, or the ID that it would get with a second replica.
    public var incarnation: GlobalTableID
    /// The version of the definition, or nil if the table never had another replica.
    public var version: VersionVector?
    public var status: TableStatus
    public var regions: [RegionID]
    public var digest: UInt64
    /// The table's ID in the region's catalog.
    public var id: TableID
    /// The timestamp at which the region joined, or nil if the table never had another replica.
    public var joined: HybridTimestamp?
}

/// All stream records of one replica.
public struct StreamedChanges: Sendable {
    /// The records, with the sequence numbers that consumers see.
    public var records: [StreamRecord]
    /// Whether the records start at the partition's first change.
    public var isComplete: Bool
    /// Whether the items were transferred to children or deleted with the table.
    ///
    /// The local catalog may not show the deletion yet.
    public var isSealed: Bool
}

/// Read-only views for simulations.
extension Node {
    /// Returns a partition's local stream records, or nil if it has no stream.
    public func streamedChanges(_ partition: PartitionID) throws(StreamReadError) -> StreamedChanges? {
        guard let group = self.groups[partition: partition], let first = group.shards.first,
            let records = try group.streamedRecords()
        else { return nil }
        return StreamedChanges(
            records: records.map { record in
                var numbered = record
                numbered.position = StreamPosition(number: first.sequence(of: record.position))
                return numbered
            },
            isComplete: first.isFirst,
            isSealed: group.isSealed || group.partition.transfer?.isEmptied == true
        )
    }

    /// The stream that a table has now.
    public func stream(of table: String) -> DynamoResourceARN? {
        guard let stream = self.catalog.table(named: table)?.settings.stream else { return nil }
        let region = self.settings.regionName
        let summary = StreamSummary(region: region, table: table, enabledAt: stream.enabledAt)
        return DynamoResourceARN(
            arn: summary.arn,
            partition: "aws",
            region: region,
            account: OwnAccount.id,
            table: table,
            subresource: "stream/\(summary.label)"
        )
    }

    public func hasTriggers(_ table: String) -> Bool {
        self.catalog.table(named: table)?.options.triggers.isEmpty == false
    }

    /// Whether any trigger has read changes that it has not finished processing.
    public var hasWaitingTriggers: Bool { self.triggers.readers.contains { $0.first != nil } }

    /// The replicas here, in slot order.
    public var groupViews: [GroupView] { self.groups.slots.compactMap { $0.map(GroupView.init) } }

    public var slotCount: Int { self.groups.slots.count }

    /// The slots of groups that the last turn flushed: no other group has changed in it.
    public var flushedSlots: [Int] { self.turn.schedule.flushed.map(\.slot) }

    public func groupView(at slot: Int) -> GroupView? {
        self.groups.slots[slot].map(GroupView.init)
    }

    /// The term of a log entry, or nil when the log does not show it.
    public func term(at index: LogIndex, slot: Int) -> Term? {
        self.groups.slots[slot]?.term(at: index)
    }

    public func entries(from first: LogIndex, through last: LogIndex, slot: Int) -> [Entry]? {
        self.groups.slots[slot]?.entries(from: first, through: last)
    }

    /// The members of a group, as its replica here knows them.
    public func configuration(slot: Int) -> Configuration? { self.groups.slots[slot]?.members }

    /// Returns whether the local catalog lists a partition on any node.
    public func isPlaced(_ partition: PartitionID) -> Bool {
        self.catalog.placement(of: partition) != nil
    }

    /// Whether this node's copy of the catalog has a table, and has it active.
    public func isActive(_ table: String) -> Bool {
        guard let record = self.catalog.table(named: table) else { return false }
        return self.description(of: record).status == .active
    }

    /// Returns the index of the last command that changed a table, or zero if it is unknown.
    public func tableVersion(_ name: String) -> UInt64 {
        self.catalog.position(named: name).map { self.catalog.tables[$0].version } ?? 0
    }

    /// Returns this region's state of a table.
    public func regionalTableState(_ name: String) -> RegionalTableState? {
        guard let table = self.catalog.table(named: name) else { return nil }
        let own = self.settings.region
        return RegionalTableState(
            incarnation: table.global?.id
                ?? GlobalTableID(region: own, table: table.id, createdAt: table.createdAt),
            version: table.global?.version,
            status: self.description(of: table).status,
            regions: table.global?.replicas.map(\.region) ?? [own],
            digest: table.sharedDigest,
            id: table.id,
            joined: table.global?[own]?.joined
        )
    }

    /// The latest time that the hybrid clock has issued or observed.
    public var hybridClockTime: UInt64 { self.turn.clocks.hybrid.last }

    /// Conflicts on record in the partitions that are led here.
    public var conflictCount: UInt64 {
        self.groups.partitions.reduce(0) { sum, group in
            guard let group, group.isLeader else { return sum }
            return sum + group.partition.ledger.entries
        }
    }

    /// True for a leader whose members are all voters of the latest incarnation and hold its log.
    public func isFullyReplicated(slot: Int, replicas: Int) -> Bool {
        guard let group = self.groups.slots[slot], group.isReadyLeader else { return false }
        let members = group.members
        return members.voters.count == replicas && !group.isChangingMembers
            && (members.voters + members.learners).allSatisfy(self.catalog.isCurrent)
            && group.peers.allSatisfy {
                !$0.isDown && !$0.isRestoring && $0.match >= group.committed
            }
    }

    // MARK: Streams and triggers

    /// Returns the partitions with readable streams of all tables that have had this name.
    public func streamedPartitions(ofAll table: String) -> [PartitionID] {
        self.catalog.liveOrSealedTables(named: table).flatMap { self.catalog.partitionsWithWrites(of: $0.id) }
            .map(\.id)
    }

    /// Whether no stream can have been trimmed, given the retention and the number of deleted
    /// tables.
    public var keepsAllStreams: Bool {
        self.settings.shards.keptFor >= Self.longerThanRuns
            && self.catalog.sealedTables.count < Catalog.sealedTablesMax
    }

    private static let longerThanRuns: Nanoseconds = .seconds(3_600)

    public func triggerReports(now: Instant) -> [TriggerReport] {
        self.triggers.reports(self.catalog, self.groups, self.turn.peers, now: now)
    }

    /// All triggers of this region, and in how many partitions each reads.
    public var knownTriggers: [KnownTrigger] { self.triggers.knownTriggers(self.catalog) }

    public var triggerJournal: TriggerJournal { self.triggers.journal }
}
