public import ClusterReports
public import ControlAPI

/// What one node said of the changes that it holds.
public struct NodeVoice: Sendable {
    public struct Partition: Sendable {
        public var id: UInt64
        public var span: KeySpan
        /// Its heirs serve in its place; it may still have changes to send.
        var isRetired = false
        /// Its region knows that all others have all of it.
        var hasPassedOn = false
    }

    /// A table as the node's region knows it.
    public struct Table: Sendable {
        /// In the order of their keys; each region cuts a table in its own way.
        public var serving: [Partition] = []
        var retired: [Partition] = []
        /// The regions that it is linked with, its own included; none for a table of its own.
        ///
        /// Those are joining that are still being given the items.
        public var regions: [String: Bool] = [:]
        /// Of a strong table the regions that share its logs, the witness included.
        public var voters: [String] = []
        /// It was a replica of a strong table, and was denied for too long.
        public var isLost = false

        /// Those that serve any of these keys.
        public func serving(_ span: KeySpan) -> ArraySlice<Partition> {
            var (low, high) = (0, self.serving.count)
            while low < high {
                let middle = (low + high) / 2
                if self.serving[middle].span.to <= span.from {
                    low = middle + 1
                } else {
                    high = middle
                }
            }
            return self.serving[low...].prefix { $0.span.from < span.to }
        }
    }

    /// A partition of another region, whose changes came in.
    struct Origin: Hashable, Sendable {
        var region: String
        var partition: UInt64
    }

    public struct Lead: Sendable {
        /// The node's position in the topology.
        public var node: Int
        var report: NodeAPI.Changes.Lead

        /// The number of conflicts that the partition has decided.
        public var conflicts: UInt64 { self.report.conflicts }
        /// The number of its oldest conflicts that it has discarded.
        var conflictsDiscarded: UInt64 { self.conflicts - self.report.conflictsKept }

        func way(to region: String) -> NodeAPI.Changes.Way? {
            self.report.ways.first { $0.destination == region }
        }
    }

    let node: Int
    public var heardAt: UInt64
    /// The node's response, without its tables.
    public var report: NodeAPI.Changes
    public var tables: [String: Table] = [:]

    init(_ report: NodeAPI.Changes, of node: Int, heardAt: UInt64) {
        (self.node, self.heardAt, self.report) = (node, heardAt, report)
        self.report.tables = []
        for entry in report.tables {
            var table = Table(voters: entry.voters ?? [], isLost: entry.lost == true)
            table.serving = zip(entry.partitions, KeySpan.whole.cut(at: entry.cuts))
                .map { Partition(id: $0, span: $1) }
            table.retired = entry.retired.map {
                let span = KeySpan(from: $0.from, to: $0.to)
                return Partition(id: $0.id, span: span, isRetired: true, hasPassedOn: !$0.owes)
            }
            for region in entry.regions { table.regions[region.region] = region.joining }
            self.tables[entry.name] = table
        }
    }
}
