import CommandKit
public import ControlAPI

/// Replication lag of the whole cluster, merged from what its nodes measured.
public struct LagReport: Equatable, Sendable {
    /// A table's replication path from one region to another.
    public struct TableRegionPair: Codable, Hashable, Comparable, Sendable {
        public var table: String
        public var source: String
        public var destination: String

        public init(table: String, source: String, destination: String) {
            self.table = table
            self.source = source
            self.destination = destination
        }

        public static func < (_ lhs: Self, _ rhs: Self) -> Bool {
            (lhs.table, lhs.source, lhs.destination) < (rhs.table, rhs.source, rhs.destination)
        }
    }

    /// The lag of the changes that arrived within a sliding window, in microseconds.
    public struct SlidingWindowStats: Equatable, Sendable {
        public var seconds: Int
        public var count: UInt64 = 0
        public var max: UInt64 = 0
        public var histogram = LagHistogram()
        /// The part of the lag before the changes were sent.
        public var untilSent = LagHistogram()

        /// Returns a quantile, capped at the exact maximum because a bucket's midpoint may exceed
        /// it; nil if nothing arrived.
        public func quantile(perMille: UInt64) -> UInt64? {
            self.clampedLagMicroseconds(from: self.histogram.quantile(perMille: perMille))
        }

        var untilSentMedian: UInt64? {
            self.clampedLagMicroseconds(from: self.untilSent.quantile(perMille: 500))
        }

        private func clampedLagMicroseconds(from nanoseconds: UInt64?) -> UInt64? {
            nanoseconds.map { min($0 / 1_000, self.max) }
        }
    }

    public private(set) var windows: [TableRegionPair: [SlidingWindowStats]] = [:]
    public private(set) var backlogs: [TableRegionPair: ReplicationBacklog]
    /// The unresponsive regions, whose arrivals and backlogs are unknown.
    private let silent: Set<String>
    /// By region, the time until which samples may be missing because a node exited or is silent.
    public var incompleteUntil: [String: UInt64] = [:]
    /// For an index, the number of its table's partitions that no leader has reported.
    private var unreportedPartitions: [TableRegionPair: Int] = [:]

    public init(backlogs: [TableRegionPair: ReplicationBacklog] = [:], silent: Set<String> = []) {
        self.backlogs = backlogs
        self.silent = silent
    }

    public var routes: [TableRegionPair] {
        Set(self.windows.keys).union(self.backlogs.keys).sorted()
    }

    /// Merges one node's arrivals into the counts, maxima and histograms.
    public mutating func addInboundLag(_ entries: [NodeAPI.ReplicationLagReport.InboundLagStats]) {
        for entry in entries {
            let route = TableRegionPair(
                table: entry.table,
                source: entry.source,
                destination: entry.destination
            )
            self.updateWindow(of: route, seconds: entry.window) {
                $0.count += entry.count
                $0.max = max($0.max, entry.maxUs)
                $0.histogram.merge(LagHistogram(entry.histogram))
                $0.untilSent.merge(LagHistogram(entry.untilSent ?? []))
            }
        }
    }

    /// Merges samples that were collected from a node earlier.
    mutating func addLags(_ lags: DurationStats, to route: TableRegionPair, seconds: Int) {
        // The lag into a region that is down is unknown, whatever it was before.
        guard !self.silent.contains(route.destination) else { return }
        self.updateWindow(of: route, seconds: seconds) {
            $0.count += lags.tally.count
            $0.max = max($0.max, lags.tally.max / 1_000)
            $0.histogram.merge(lags.histogram)
        }
    }

    private mutating func updateWindow(
        of route: TableRegionPair,
        seconds: Int,
        _ change: (inout SlidingWindowStats) -> Void
    ) {
        var windows = self.windows.removeValue(forKey: route) ?? []
        let index = windows.firstIndex { $0.seconds == seconds } ?? windows.count
        if index == windows.count { windows.append(SlidingWindowStats(seconds: seconds)) }
        change(&windows[index])
        self.windows[route] = windows.sorted { $0.seconds < $1.seconds }
    }

    /// Adds the unsent changes that one node reports.
    public mutating func addBacklogs(_ entries: [NodeAPI.ReplicationLagReport.OutboundBacklog]) {
        for entry in entries {
            let route = TableRegionPair(
                table: entry.table,
                source: entry.source,
                destination: entry.destination
            )
            let backlog = ReplicationBacklog(
                changes: .exact(entry.backlogChanges),
                bytes: entry.backlogBytes.map { .exact($0) } ?? .unknown,
                age: .exact(entry.watermarkAgeUs)
            )
            self.backlogs[route] = self.backlogs[route].map { $0 + backlog } ?? backlog
            if let all = entry.partitions, let led = entry.led {
                self.unreportedPartitions[route, default: all] -= led
            }
        }
    }

    private func backlog(of route: TableRegionPair) -> ReplicationBacklog? {
        guard let backlog = self.backlogs[route] else { return nil }
        return self.unreportedPartitions[route] ?? 0 > 0
            ? backlog + .unknownBacklog(lastResponseAt: nil) : backlog
    }

    /// The window, in seconds, that a route without arrivals stands for.
    static let longestSeconds = 60

    /// Whether all that arrived within a window is counted.
    private func hasAllSamples(in window: SlidingWindowStats, route: TableRegionPair, now: UInt64)
        -> Bool
    {
        let seconds = UInt64(window.seconds > 0 ? window.seconds : Self.longestSeconds)
        return self.incompleteUntil[route.destination].map { $0 + seconds * 1_000_000_000 < now }
            ?? true
    }

    /// Returns one entry per route and window; a route without arrivals has one, with a zero count.
    public func makeEntries(now: UInt64) -> [SupervisorAPI.LagEntry] {
        var entries: [SupervisorAPI.LagEntry] = []
        for route in self.routes {
            let isResponding = !self.silent.contains(route.destination)
            // If both ends respond, a route without a backlog has been removed.
            let isOver = isResponding && !self.silent.contains(route.source)
            let backlog =
                self.backlog(of: route) ?? (isOver ? .none : .unknownBacklog(lastResponseAt: nil))
            for window in self.windows[route] ?? [SlidingWindowStats(seconds: 0)] {
                let arrivals = SupervisorAPI.LagWindowStats {
                    ($0.table, $0.source) = (route.table, route.source)
                    ($0.destination, $0.window) = (route.destination, window.seconds)
                    $0.count = isResponding ? window.count : nil
                    $0.isWhole =
                        isResponding && self.hasAllSamples(in: window, route: route, now: now)
                    $0.p50Us = window.quantile(perMille: 500)
                    $0.p90Us = window.quantile(perMille: 900)
                    $0.p99Us = window.quantile(perMille: 990)
                    $0.maxUs = window.count > 0 ? window.max : nil
                    $0.untilSentP50Us = window.untilSentMedian
                }
                entries.append(.init(arrivals, backlog.makeBacklogBounds(now: now)))
            }
        }
        return entries
    }
}
