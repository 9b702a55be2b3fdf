import ClusterReports
public import ControlAPI

/// The streams of all regions, put together from what the leaders of their partitions say.
public struct StreamCensus: Sendable {
    private struct Name: Hashable, Comparable {
        var table: String
        var region: String
        var label: String

        static func < (lhs: Self, rhs: Self) -> Bool {
            (lhs.table, lhs.region, lhs.label) < (rhs.table, rhs.region, rhs.label)
        }
    }

    private struct Stream {
        var view = ""
        var isDeleted = false
        var isOn = false
        /// By the latest catalog: those that serve, and those that only keep shards.
        var partitionCount = 0
        var retiredCount = 0
        var catalogVersion: UInt64 = 0
        /// What the leaders that answer said, by partition.
        var parts: [UInt64: NodeAPI.Streams.Partition] = [:]

        var isHeard: Bool { self.parts.count >= self.partitionCount + self.retiredCount }
        var openCount: Int { self.parts.values.count { $0.open != nil } }

        /// Nil when a partition that nobody speaks for may make it another.
        var status: String? {
            guard self.isHeard else { return nil }
            guard self.isOn else { return self.openCount == 0 ? "DISABLED" : "DISABLING" }
            let closedCount = self.parts.values.count(where: \.closed)
            return self.openCount + closedCount >= self.parts.count ? "ENABLED" : "ENABLING"
        }

        /// All that changed since is there; what came before an heir is with its parent.
        var keptSince: UInt64? {
            let parents = self.parts.filter { $1.closed && $1.keptSinceNs != nil }
            return self.parts.filter { id, part in
                guard part.followsParent else { return true }
                let keys = KeySpan(from: part.range.from, to: part.range.to)
                // That of a merge has two.
                let spans = parents.filter { $0.key < id }.map {
                    KeySpan(from: $1.range.from, to: $1.range.to)
                }
                return !KeySpan.joined(spans).contains { $0.contains(keys) }
            }.compactMap { $1.keptSinceNs }.max()
        }

        /// Which of the two limits makes it forget; nil when a partition may say otherwise.
        var limit: String? {
            if self.parts.values.contains(where: \.shortened) { return "size" }
            return self.isHeard ? "time" : nil
        }
    }

    private var streams: [Name: Stream] = [:]
    private var isHeard: [String: Bool] = [:]

    public init() {}

    /// Regions of which no node answers: nobody knows their streams.
    public var silent: [String] { self.isHeard.filter { !$0.value }.keys.sorted() }

    /// Takes in what a node of a region answered; nil when it did not.
    public mutating func take(_ answer: NodeAPI.Streams?, of region: String) {
        self.isHeard[region] = self.isHeard[region] == true || answer != nil
        guard let answer else { return }
        for entry in answer.streams {
            let name = Name(table: entry.table, region: region, label: entry.stream)
            var stream = self.streams[name] ?? Stream()
            stream.view = entry.view
            // Some nodes hear of an end later than others.
            stream.isOn = (self.streams[name]?.isOn ?? true) && entry.on
            stream.isDeleted = stream.isDeleted || entry.deleted
            let version = answer.catalogVersion
            if version >= stream.catalogVersion {
                stream.catalogVersion = version
                stream.partitionCount = entry.partitions
                stream.retiredCount = entry.retired
            }
            for part in entry.led { stream.parts[part.partition] = part }
            self.streams[name] = stream
        }
    }

    /// The open shards of a table's present stream by region: partitions with the entries that
    /// opened them; nil for those of which nobody knows.
    func openShards(of table: String) -> [String: [UInt64: UInt64]?] {
        var open: [String: [UInt64: UInt64]?] = [:]
        for (name, stream) in self.streams where name.table == table && stream.isOn {
            let shards = stream.parts.compactMapValues { $0.open }
            open[name.region] = .some(stream.status == "ENABLED" ? shards : nil)
        }
        return open
    }

    /// All streams, or those of one table.
    public func report(of table: String?) -> SupervisorAPI.Streams {
        let streams = self.entries { name, _ in table == nil || name.table == table }
        return SupervisorAPI.Streams { ($0.streams, $0.silent) = (streams, self.silent) }
    }

    /// The streams that forget changes before their time.
    public var shortStreams: [SupervisorAPI.Stream] { self.entries { $1.limit == "size" } }

    private func entries(_ isWanted: (Name, Stream) -> Bool) -> [SupervisorAPI.Stream] {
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
