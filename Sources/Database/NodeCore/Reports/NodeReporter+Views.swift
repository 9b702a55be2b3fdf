public import Catalog
public import DynamoAPI
public import GlobalReplication
public import PartitionStore
import Placement
public import Primitives
import Raft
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
public struct ReplicaStreamRecords: Sendable {
    /// The records, with the sequence numbers that consumers see.
    public var records: [StreamRecord]
    public var shards: StreamShards
    /// Whether the records start at the partition's first change.
    public var isComplete: Bool
    /// Whether the items were transferred to children or deleted with the table.
    ///
    /// The local catalog may not show the deletion yet.
    public var isSealed: Bool
}

/// Read-only views for simulations.
extension NodeReporter {
    /// The stream that a table has now.
    public func streamARN(of table: String) -> DynamoResourceARN? {
        guard let stream = self.context.catalog.table(named: table)?.settings.stream else {
            return nil
        }
        let region = self.context.settings.regionName
        let summary = StreamSummary(region: region, table: table, enabledAt: stream.enabledAt)
        return DynamoResourceARN(
            arn: summary.arn,
            partition: "aws",
            region: region,
            account: EmulatedAccount.id,
            table: table,
            subresource: "stream/\(summary.label)"
        )
    }

    public func hasTriggers(_ table: String) -> Bool {
        self.context.catalog.table(named: table)?.options.triggers.isEmpty == false
    }

    /// The replicas here, in slot order.
    public var groupViews: [RaftReplicaView] {
        self.context.groups.slots.compactMap { $0.map(RaftReplicaView.init) }
    }

    /// Returns whether the local catalog lists a partition on any node.
    public func isPartitionAssigned(_ partition: PartitionID) -> Bool {
        self.context.catalog.placement(of: partition) != nil
    }

    /// Whether this node's copy of the catalog has a table, and has it active.
    public func isTableActive(_ table: String) -> Bool {
        guard let record = self.context.catalog.table(named: table) else { return false }
        return self.tables.description(of: record, self.context).status == .active
    }

    /// Returns the index of the last command that changed a table, or zero if it is unknown.
    public func tableVersion(_ name: String) -> UInt64 {
        self.context.catalog.tablePosition(named: name).map {
            self.context.catalog.tables[$0].version
        } ?? 0
    }

    /// Returns this region's state of a table.
    public func regionalTableState(_ name: String) -> RegionalTableState? {
        guard let table = self.context.catalog.table(named: name) else { return nil }
        let own = self.context.settings.region
        return RegionalTableState(
            incarnation: table.global?.id
                ?? GlobalTableID(region: own, table: table.id, createdAt: table.createdAt),
            version: table.global?.version,
            status: self.tables.description(of: table, self.context).status,
            regions: table.global?.replicas.map(\.region) ?? [own],
            digest: table.sharedDigest,
            id: table.id,
            joined: table.global?[own]?.joined
        )
    }

    /// Conflicts on record in the partitions that are led here.
    public var conflictCount: UInt64 {
        self.context.groups.partitions.reduce(0) { sum, group in
            guard let group, group.isLeader else { return sum }
            return sum + group.partition.conflictCounts.entries
        }
    }

    /// True for a leader whose members are all voters of the latest incarnation and hold its log.
    public func isFullyReplicated(slot: Int, replicas: Int) -> Bool {
        guard let group = self.context.groups.slots[slot], group.isReadyLeader else { return false }
        let members = group.members
        return members.voters.count == replicas && !group.isChangingMembers
            && (members.voters + members.learners).allSatisfy(
                self.context.catalog.isOnCurrentNodeIncarnation
            )
            && group.peers.allSatisfy {
                !$0.isDown && !$0.isRestoring && $0.match >= group.committed
            }
    }

    /// Returns the partitions with readable streams of all tables that have had this name.
    public func streamPartitions(ofTablesNamed table: String) -> [PartitionID] {
        self.context.catalog.liveOrDeletedTables(named: table).flatMap {
            self.context.catalog.servingAndRetiredPartitions(of: $0.id)
        }
        .map(\.id)
    }

    /// Whether no stream can have been trimmed, given the retention and the number of deleted
    /// tables.
    public var keepsAllStreams: Bool {
        self.context.settings.shardLimits.keptFor >= Self.longerThanRuns
            && self.context.catalog.deletedTables.count < Catalog.deletedTablesMax
    }

    private static let longerThanRuns: Nanoseconds = .seconds(3_600)

    public func triggerReports(now: Instant) -> [TriggerReport] {
        self.triggers.makeStatusReports(
            self.context.catalog,
            self.context.groups,
            self.context.turn.peers,
            now: now
        )
    }

    /// All triggers of this region, and in how many partitions each reads.
    public var knownTriggers: [TriggerOverview] {
        self.triggers.listTriggers(in: self.context.catalog)
    }

    public var triggerJournal: TriggerInvocationLog { self.triggers.journal }
}
