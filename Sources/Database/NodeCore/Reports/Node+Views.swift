public import Catalog
public import DynamoAPI
public import GlobalReplication
public import PartitionStore
import Placement
public import Primitives
public import Raft
public import RaftGroups

/// What one region has of a table that others may have too.
public struct SharedTable: Equatable, Sendable {
    /// Of the global table, or of what would be one with another replica.
    public var life: GlobalTableID
    /// The changes that it has seen; nil while it never had another replica.
    public var version: VersionVector?
    public var status: TableStatus
    public var regions: [RegionID]
    public var digest: UInt64
    /// What the region's catalog calls it.
    public var id: TableID
    /// The change that added the region; nil as is `version`.
    public var joined: Stamp?
}

/// All that a replica's shards tell.
public struct StreamedChanges: Sendable {
    /// Under the numbers that consumers know them by.
    public var records: [StreamRecord]
    /// From the partition's first change on: nothing is forgotten.
    public var isWhole: Bool
    /// The items are gone: with their table, of which this node may not have heard, or to heirs.
    public var isSealed: Bool
}

/// What simulations look at, and change nothing of.
extension Node {
    /// What the stream of a partition tells here; nil where there is none.
    public func streamed(_ partition: PartitionID) throws(StreamReadError) -> StreamedChanges? {
        guard let group = self.groups[partition: partition], let first = group.shards.first,
            let records = try group.streamedRecords()
        else { return nil }
        return StreamedChanges(
            records: records.map { record in
                var told = record
                told.position = StreamPosition(number: first.sequence(of: record.position))
                return told
            },
            isWhole: first.isFirst,
            isSealed: group.isSealed || group.partition.handover?.isEmptied == true
        )
    }

    /// The stream that a table has now.
    public func stream(of table: String) -> ResourceName? {
        guard let stream = self.catalog.table(named: table)?.settings.stream else { return nil }
        let region = self.settings.regionName
        let summary = StreamSummary(region: region, table: table, enabledAt: stream.enabledAt)
        return ResourceName(
            arn: summary.arn,
            partition: "aws",
            region: region,
            account: OwnAccount.id,
            table: table,
            rest: "stream/\(summary.label)"
        )
    }

    public func hasTriggers(_ table: String) -> Bool {
        self.catalog.table(named: table)?.options.triggers.isEmpty == false
    }

    /// Whether a trigger has read changes here that it is not done with.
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

    /// Whether this node's copy of the catalog names a partition, wherever it lies.
    public func isPlaced(_ partition: PartitionID) -> Bool {
        self.catalog.place(of: partition) != nil
    }

    /// Whether this node's copy of the catalog has a table, and has it active.
    public func isActive(_ table: String) -> Bool {
        guard let record = self.catalog.table(named: table) else { return false }
        return self.description(of: record).status == .active
    }

    /// The command that changed a table last, as far as this node knows; zero for no table.
    public func tableVersion(_ name: String) -> UInt64 {
        self.catalog.position(named: name).map { self.catalog.tables[$0].version } ?? 0
    }

    /// A table as regions compare it.
    public func sharedTable(_ name: String) -> SharedTable? {
        guard let table = self.catalog.table(named: name) else { return nil }
        let own = self.settings.region
        return SharedTable(
            life: table.global?.id
                ?? GlobalTableID(region: own, table: table.id, createdAt: table.createdAt),
            version: table.global?.version,
            status: self.description(of: table).status,
            regions: table.global?.replicas.map(\.region) ?? [own],
            digest: table.sharedDigest,
            id: table.id,
            joined: table.global?[own]?.joined
        )
    }

    /// The time of the last stamp that was issued here, or of a later one that was seen.
    public var stampTime: UInt64 { self.turn.clocks.hybrid.last }

    /// Conflicts on record in the partitions that are led here.
    public var conflictsLed: UInt64 {
        self.groups.partitions.reduce(0) { sum, group in
            guard let group, group.isLeader else { return sum }
            return sum + group.partition.ledger.entries
        }
    }

    /// True for a leader whose members are all voters of the latest incarnation and hold its log.
    public func isWhole(slot: Int, replicas: Int) -> Bool {
        guard let group = self.groups.slots[slot], group.serves else { return false }
        let members = group.members
        return members.voters.count == replicas && !group.isChangingMembers
            && (members.voters + members.learners).allSatisfy(self.catalog.isCurrent)
            && group.peers.allSatisfy {
                !$0.isDown && !$0.isRestoring && $0.match >= group.committed
            }
    }

    // MARK: Streams and triggers

    /// The partitions of all tables that a name has meant and whose streams can be read.
    public func streamedPartitions(ofAll table: String) -> [PartitionID] {
        self.catalog.streamedTables(named: table).flatMap { self.catalog.writers(of: $0.id) }
            .map(\.id)
    }

    /// Whether no stream was forgotten yet: none is old, and deleted tables are few.
    public var keepsAllStreams: Bool {
        self.settings.shards.keptFor >= Self.longerThanRuns
            && self.catalog.sealedTables.count < Catalog.sealedTablesMax
    }

    private static let longerThanRuns: Nanoseconds = .seconds(3_600)

    public func triggerReports(now: Instant) -> [TriggerReport] {
        self.triggers.reports(self.catalog, self.groups, self.turn.peers, now: now)
    }

    /// All triggers of this region, and in how many partitions each reads.
    public var triggersKnown: [KnownTrigger] { self.triggers.all(self.catalog) }

    public var triggerJournal: TriggerJournal { self.triggers.journal }
}
