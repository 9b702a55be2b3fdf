import ExperimentMetrics
import History
import Primitives

/// Tracks since when most calls of some route have been failing in each region.
///
/// It sees only the customers' calls, as an operator does, and knows nothing of the faults.
struct CustomerFailureAlarm {
    private struct Key: Hashable { let region, route: String }

    /// A single error raises no alarm, unlike a second error or a call that hangs.
    private var incidents: [Key: (since: Nanoseconds, isConfirmed: Bool)] = [:]

    /// Takes the calls of the last second.
    ///
    /// A route without any keeps its state.
    mutating func update(with calls: [(call: RoutedCall, route: String, isServed: Bool)]) {
        let groups = Dictionary(grouping: calls) {
            Key(region: $0.call.region ?? "", route: $0.route)
        }
        for (key, results) in groups where !key.region.isEmpty {
            let failed = results.filter { !$0.isServed }.map { $0.call }
            guard 2 * failed.count > results.count else {
                self.incidents[key] = nil
                continue
            }
            let since = self.incidents[key]?.since ?? failed.map { $0.span.from }.reduce(.max, min)
            self.incidents[key] = (
                since, failed.contains { $0.span.from > since || $0.outcome == .open }
            )
        }
    }

    /// Returns the regions that have been failing since `time` or longer, the earliest first.
    func regions(failingSince time: Nanoseconds) -> [String] {
        let due = self.incidents.filter { $0.value.isConfirmed && $0.value.since <= time }
        return due.sorted { $0.value.since < $1.value.since }.map { $0.key.region }
    }

    /// Whether a route is failing in any region but the given ones.
    func hasIncident(outside regions: Set<String>) -> Bool {
        self.incidents.keys.contains { !regions.contains($0.region) }
    }

    mutating func clear(_ region: String) {
        self.incidents = self.incidents.filter { $0.key.region != region }
    }
}
