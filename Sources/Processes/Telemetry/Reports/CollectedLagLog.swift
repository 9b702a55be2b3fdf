public import ControlAPI
import Primitives

/// The lag samples that the supervisor collected in the last minute, by node process.
///
/// A node keeps its sliding windows in memory. This log stands in for the processes that have
/// exited or do not respond, so that their samples stay in the report.
public struct CollectedLagLog {
    /// One run of a node.
    public struct ProcessID: Hashable {
        let node: Int
        let startedAt: UInt64

        public init(node: Int, startedAt: UInt64) {
            self.node = node
            self.startedAt = startedAt
        }
    }

    typealias Route = LagReport.TableRegionPair

    /// An entry on disk, dated by the wall clock because the machine may reboot.
    struct SavedEntry: Codable {
        let wallTime: UInt64
        let route: Route
        let lags: NodeAPI.UsageMetrics.DurationHistogram

        /// Whether the numbers are small enough to compute with; a damaged file may have others.
        fileprivate var isValid: Bool {
            self.lags.tally.count == 4 && self.lags.tally[0] <= UInt32.max
                && self.lags.tally[3] <= 1 << 60
                && self.lags.buckets.allSatisfy {
                    $0.count == 2 && $0[0] <= LogLinearBuckets.last && $0[1] <= UInt32.max
                }
        }
    }

    private struct Entry {
        let collectedAt: UInt64
        /// Nil for a process of the cluster's last run.
        let process: ProcessID?
        let route: Route
        let lags: NodeAPI.UsageMetrics.DurationHistogram
        /// The approximate size, in histogram buckets.
        var weight: Int { self.lags.buckets.count + 8 }
    }

    /// The most histogram buckets to keep; beyond that, the oldest entries are dropped.
    private static let weightMax = 250_000
    private static let second: UInt64 = 1_000_000_000
    private static let span = UInt64(LagReport.longestSeconds) * Self.second

    /// Oldest first.
    private var entries: ArraySlice<Entry> = []
    private var weight = 0

    public init() {}

    /// Adds the lags in a page of a node of `region`.
    public mutating func add(
        _ page: NodeAPI.UsageMetrics.Page,
        from process: ProcessID,
        in region: String,
        now: UInt64
    ) {
        for cell in page.cells {
            for arrivals in cell.arrivals {
                guard let lags = arrivals.lags else { continue }
                let route = Route(table: cell.table, source: arrivals.source, destination: region)
                self.append(Entry(collectedAt: now, process: process, route: route, lags: lags))
            }
        }
        for index in page.indexLags ?? [] {
            let route = Route(table: index.name, source: region, destination: region)
            self.append(Entry(collectedAt: now, process: process, route: route, lags: index.lags))
        }
    }

    /// Returns the samples that are still in a window, for the cluster's next run.
    func savedEntries(now: UInt64, wallTime: UInt64) -> [SavedEntry] {
        self.entries.filter { now < $0.collectedAt + Self.span }.map {
            SavedEntry(wallTime: wallTime &- (now - $0.collectedAt), route: $0.route, lags: $0.lags)
        }
    }

    /// Adds the samples of the cluster's last run that are still in a window.
    mutating func restore(_ saved: [SavedEntry], now: UInt64, wallTime: UInt64) {
        for entry in saved where entry.isValid {
            let age = wallTime &- entry.wallTime
            guard age < min(Self.span, now) else { continue }
            self.append(
                Entry(collectedAt: now - age, process: nil, route: entry.route, lags: entry.lags)
            )
        }
    }

    private mutating func append(_ entry: Entry) {
        self.entries.append(entry)
        self.weight += entry.weight
        while let oldest = self.entries.first,
            self.weight > Self.weightMax || oldest.collectedAt + Self.span <= entry.collectedAt
        {
            self.weight -= self.entries.removeFirst().weight
        }
    }

    /// Drops the samples of a region's deleted tables and indexes, whose names may be used again.
    public mutating func removeTables(in region: String, except tables: Set<String>) {
        self.entries.removeAll {
            $0.route.destination == region && !tables.contains($0.route.table)
        }
        self.weight = self.entries.reduce(0) { $0 + $1.weight }
    }

    /// Adds the samples of all processes except those that have reported their own windows.
    public func addSamples(to report: inout LagReport, except reported: Set<ProcessID>, now: UInt64)
    {
        // A route without a backlog entry no longer replicates.
        for entry in self.entries
        where entry.process.map(reported.contains) != true && report.backlogs[entry.route] != nil {
            var lags = DurationStats()
            lags.add(entry.lags)
            for seconds in NodeAPI.ReplicationLagReport.windows {
                let isInWindow = now < entry.collectedAt + UInt64(seconds) * Self.second
                report.addLags(
                    isInWindow ? lags : DurationStats(),
                    to: entry.route,
                    seconds: seconds
                )
            }
        }
    }
}
