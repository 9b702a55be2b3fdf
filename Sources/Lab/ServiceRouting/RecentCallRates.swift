import ControlAPI
import ExperimentMetrics
import Primitives

/// Counts the router's calls of about the last second, by location and region.
struct RecentCallRates {
    private struct Pair: Hashable { let location, region: String }
    private typealias Counts = [Pair: (calls: Int, failures: Int)]

    private var totals: Counts = [:]
    private var samples: [(at: Nanoseconds, totals: Counts)] = []

    /// Counts the start of an open call, or the outcome of a finished one.
    mutating func add(_ call: RoutedCall) {
        guard let location = call.origin?.location, let region = call.region else { return }
        let pair = Pair(location: location, region: region)
        if call.outcome == .open {
            self.totals[pair, default: (0, 0)].calls += 1
        } else if call.outcome != .responded || call.status ?? 0 >= 500 {
            self.totals[pair, default: (0, 0)].failures += 1
        }
    }

    mutating func takeSample(now: Nanoseconds) {
        self.samples.append((now, self.totals))
        self.samples.removeFirst(Self.countExpired(self.samples.map(\.at), now: now))
    }

    /// Returns the number of samples before the latest one that is at least a second old.
    static func countExpired(_ times: [Nanoseconds], now: Nanoseconds) -> Int {
        times.dropFirst().prefix { $0 + .seconds(1) <= now }.count
    }

    var flows: [ApplicationStatus.CustomerFlow] {
        guard let first = self.samples.first, let last = self.samples.last, first.at < last.at
        else { return [] }
        let seconds = Double(last.at - first.at) / 1e9
        var flows: [ApplicationStatus.CustomerFlow] = []
        for (pair, total) in last.totals {
            let earlier = first.totals[pair] ?? (calls: 0, failures: 0)
            guard total != earlier else { continue }
            var flow = ApplicationStatus.CustomerFlow()
            flow.from = pair.location
            flow.to = pair.region
            flow.callsPerSecond = Double(total.calls - earlier.calls) / seconds
            flow.failuresPerSecond = Double(total.failures - earlier.failures) / seconds
            flows.append(flow)
        }
        return flows.sorted { ($0.from, $0.to) < ($1.from, $1.to) }
    }
}
