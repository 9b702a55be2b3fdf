import ClusterReports
public import ControlAPI

/// The streams of all regions, merged from the reports of their partitions' leaders.
public struct ClusterStreamSummary: Sendable {
    private struct StreamIdentity: Hashable, Comparable {
        var table: String
        var region: String
        var label: String

        static func < (_ lhs: Self, _ rhs: Self) -> Bool {
            (lhs.table, lhs.region, lhs.label) < (rhs.table, rhs.region, rhs.label)
        }
    }

    private struct Stream {
        var view = ""
        var isDeleted = false
        var isOn = false
        /// The numbers of serving and of retired partitions, according to the newest catalog.
        var partitionCount = 0
        var retiredCount = 0
        var catalogVersion: UInt64 = 0
        /// The reports of the responding leaders, by partition.
        var parts: [UInt64: NodeAPI.StreamList.Partition] = [:]

        var isFullyReported: Bool { self.parts.count >= self.partitionCount + self.retiredCount }
        var openCount: Int { self.parts.values.count { $0.open != nil } }

        /// The stream's status; nil if an unreported partition could change it.
        var status: String? {
            guard self.isFullyReported else { return nil }
            guard self.isOn else { return self.openCount == 0 ? "DISABLED" : "DISABLING" }
            let closedCount = self.parts.values.count(where: \.closed)
            return self.openCount + closedCount >= self.parts.count ? "ENABLED" : "ENABLING"
        }

        /// The time since which all records are retained, counting those in parent partitions.
        var keptSince: UInt64? {
            let parents = self.parts.filter { $1.closed && $1.keptSinceNs != nil }
            return self.parts.filter { id, part in
                guard part.followsParent else { return true }
                let keys = HexKeyRange(from: part.range.from, to: part.range.to)
                // A merged partition has two parents.
                let spans = parents.filter { $0.key < id }.map {
                    HexKeyRange(from: $1.range.from, to: $1.range.to)
                }
                return !HexKeyRange.mergeOverlapping(spans).contains { $0.contains(keys) }
            }.compactMap { $1.keptSinceNs }.max()
        }

        /// The limit that trims the stream; nil if an unreported partition could change it.
        var limit: String? {
            if self.parts.values.contains(where: \.shortened) { return "size" }
            return self.isFullyReported ? "time" : nil
        }
    }

    private var streams: [StreamIdentity: Stream] = [:]
    private var hasResponded: [String: Bool] = [:]

    public init() {}

    /// The regions in which no node responds, so that their streams are unknown.
    public var silent: [String] { self.hasResponded.filter { !$0.value }.keys.sorted() }

    /// Merges a node's response, which is nil if it did not respond.
    public mutating func merge(_ response: NodeAPI.StreamList?, of region: String) {
        self.hasResponded[region] = self.hasResponded[region] == true || response != nil
        guard let response else { return }
        for entry in response.streams {
            let name = StreamIdentity(table: entry.table, region: region, label: entry.stream)
            var stream = self.streams[name] ?? Stream()
            stream.view = entry.view
            // Some nodes learn later than others that a stream was disabled.
            stream.isOn = (self.streams[name]?.isOn ?? true) && entry.on
            stream.isDeleted = stream.isDeleted || entry.deleted
            let version = response.catalogVersion
            if version >= stream.catalogVersion {
                stream.catalogVersion = version
                stream.partitionCount = entry.partitions
                stream.retiredCount = entry.retired
            }
            for part in entry.led { stream.parts[part.partition] = part }
            self.streams[name] = stream
        }
    }

    /// Returns, by region, the log entry that opened each partition's current shard of a table's
    /// stream; nil for a region where that is unknown.
    func openShards(of table: String) -> [String: [UInt64: UInt64]?] {
        var open: [String: [UInt64: UInt64]?] = [:]
        for (name, stream) in self.streams where name.table == table && stream.isOn {
            let shards = stream.parts.compactMapValues { $0.open }
            open[name.region] = .some(stream.status == "ENABLED" ? shards : nil)
        }
        return open
    }

    /// Reports all streams, or those of one table.
    public func makeReport(of table: String?) -> SupervisorAPI.StreamList {
        let streams = self.describeStreams { name, _ in table == nil || name.table == table }
        return SupervisorAPI.StreamList { ($0.streams, $0.silent) = (streams, self.silent) }
    }

    /// The streams that the size limit trims before their retention expires.
    public var shortStreams: [SupervisorAPI.Stream] { self.describeStreams { $1.limit == "size" } }

    private func describeStreams(where isWanted: (StreamIdentity, Stream) -> Bool) -> [SupervisorAPI
        .Stream]
    {
        self.streams.filter(isWanted).sorted { $0.key < $1.key }.map { name, stream in
            SupervisorAPI.Stream {
                ($0.table, $0.region, $0.stream) = (name.table, name.region, name.label)
                ($0.view, $0.deleted, $0.status) = (stream.view, stream.isDeleted, stream.status)
                ($0.partitions, $0.heard) = (stream.partitionCount, stream.parts.count)
                ($0.openShards, $0.retired) = (stream.openCount, stream.retiredCount)
                ($0.keptSinceNs, $0.limit) = (stream.keptSince, stream.limit)
                $0.bytes = stream.parts.values.map(\.bytes).reduce(0, +)
                $0.bytesMax = stream.parts.values.map(\.bytesMax).reduce(0, +)
            }
        }
    }
}
