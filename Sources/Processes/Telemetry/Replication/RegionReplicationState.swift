public import ControlAPI

/// The state of one region, merged from its nodes' latest reports.
///
/// The region's own change counts stay valid permanently, because they only grow. Its inbound
/// cursors and its leaders are valid only while a node that reports them responds.
public struct RegionReplicationState: Sendable {
    public struct Partition: Sendable {
        /// A lower bound on the number of the region's own changes.
        public var changes: UInt64 = 0
        /// Whether a replica has seen the partition close, so that the count is final.
        public var isClosed = false
        public var lastResponseAt: UInt64 = 0
        /// Whether any replica of the partition responds.
        public var isResponding = false
        /// Bounds on how far it has applied the changes of each remote partition.
        var applied: [NodeReplicationReport.SourcePartition: ClosedRange<UInt64>] = [:]
        public var leader: NodeReplicationReport.Leader?
        /// The last report of a leader that has stopped responding.
        var formerLeader: NodeReplicationReport.Leader?
        fileprivate var formerLeaderSeenAt: UInt64 = 0
    }

    public let name: String
    /// Whether any node of the region responds.
    public private(set) var isResponding = false
    public private(set) var lastResponseAt: UInt64?
    public private(set) var tables: [String: NodeReplicationReport.Table] = [:]
    public private(set) var triggers: [NodeAPI.Trigger] = []
    private(set) var repartitions: [NodeAPI.RepartitionStatus] = []
    public private(set) var partitions: [UInt64: Partition] = [:]
    /// The source of `tables`: whether that node responds, and its catalog version.
    private var tablesFrom: (present: Bool, version: UInt64)?

    /// The catalog version of `tables`; nil until a node has reported.
    public var catalogVersion: UInt64? { self.tablesFrom?.version }

    init(name: String) { self.name = name }

    public mutating func merge(_ nodeReport: NodeReplicationReport, isResponding: Bool) {
        self.isResponding = self.isResponding || isResponding
        self.lastResponseAt = max(self.lastResponseAt ?? 0, nodeReport.receivedAt)
        self.mergeTables(of: nodeReport, isResponding: isResponding)
        for replica in nodeReport.report.replicas {
            self.partitions[replica.partition, default: Partition()].merge(
                replica,
                from: nodeReport,
                isResponding: isResponding
            )
        }
    }

    /// Keeps the newest catalog, because a responding node may be behind or wiped; on a tie, a
    /// responding node wins.
    private mutating func mergeTables(of nodeReport: NodeReplicationReport, isResponding: Bool) {
        if let known = self.tablesFrom {
            let isLater = nodeReport.report.catalogVersion > known.version
            let winsTie =
                nodeReport.report.catalogVersion == known.version && isResponding && !known.present
            guard isLater || winsTie else { return }
        }
        self.tablesFrom = (isResponding, nodeReport.report.catalogVersion)
        self.tables = nodeReport.tables
        self.triggers = nodeReport.report.triggers?.triggers ?? []
        self.repartitions = nodeReport.report.successions
    }
}

extension RegionReplicationState.Partition {
    fileprivate mutating func merge(
        _ replica: NodeAPI.ReplicationProgress.Replica,
        from nodeReport: NodeReplicationReport,
        isResponding: Bool
    ) {
        let heardAt = nodeReport.receivedAt
        let lead = replica.lead.map {
            NodeReplicationReport.Leader(node: nodeReport.node, report: $0)
        }
        self.changes = max(self.changes, replica.changes)
        self.isClosed = self.isClosed || replica.closed
        self.lastResponseAt = max(self.lastResponseAt, heardAt)
        guard isResponding else {
            if let lead, heardAt > self.formerLeaderSeenAt {
                self.formerLeader = lead
                self.formerLeaderSeenAt = heardAt
            }
            return
        }
        self.isResponding = true
        for cursor in replica.inbound {
            let origin = NodeReplicationReport.SourcePartition(
                region: cursor.source,
                partition: cursor.partition
            )
            let known = self.applied[origin] ?? 0...0
            // After a merge, some keys have come as far as `partlyUpTo`.
            let most = max(known.upperBound, cursor.upTo, cursor.partlyUpTo)
            self.applied[origin] = max(known.lowerBound, cursor.upTo)...most
        }
        if let lead, lead.report.term > self.leader?.report.term ?? 0 { self.leader = lead }
    }
}
