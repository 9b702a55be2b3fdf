public import ControlAPI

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

    private struct Entry {
        let collectedAt: UInt64
        let process: ProcessID
        let route: LagReport.TableRegionPair
        let lags: DurationStats
        /// The approximate size, in histogram buckets.
        let weight: Int
    }

    /// The most histogram buckets to keep; beyond that, the oldest entries are dropped.
    private static let weightMax = 250_000
    private static let second: UInt64 = 1_000_000_000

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
                guard let durations = arrivals.lags else { continue }
                var lags = DurationStats()
                lags.add(durations)
                let entry = Entry(
                    collectedAt: now,
                    process: process,
                    route: .init(table: cell.table, source: arrivals.source, destination: region),
                    lags: lags,
                    weight: durations.buckets.count + 8
                )
                self.entries.append(entry)
                self.weight += entry.weight
            }
        }
        let span = UInt64(LagReport.longestSeconds) * Self.second
        while let oldest = self.entries.first,
            self.weight > Self.weightMax || oldest.collectedAt + span <= now
        {
            self.weight -= self.entries.removeFirst().weight
        }
    }

    /// Drops the samples of a region's deleted tables, whose names may be used again.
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
        where !reported.contains(entry.process) && report.backlogs[entry.route] != nil {
            for seconds in NodeAPI.ReplicationLagReport.windows {
                let isInWindow = now < entry.collectedAt + UInt64(seconds) * Self.second
                report.addLags(
                    isInWindow ? entry.lags : DurationStats(),
                    to: entry.route,
                    seconds: seconds
                )
            }
        }
    }
}
