import CommandKit
import ControlAPI

/// How far each region is behind the others with one table, as the supervisor measures it.
struct RegionLags {
    struct Lag {
        var source: String
        /// Changes that are still to come.
        var changes: Measured
        /// The age of the oldest of them, in microseconds.
        var age: Measured
        /// The longest that others took, in nanoseconds.
        var longest: UInt64?
    }

    /// By the region that is behind; nil when nobody tells.
    private let lags: [String: [Lag]]?

    init(of table: String, _ cluster: ClusterState) {
        guard let report = try? ControlClient(cluster: cluster).call(SupervisorAPI.lag).value else {
            self.lags = nil
            return
        }
        var lags: [String: [Lag]] = [:]
        // Of each way the longest window, which comes last.
        for entry in report.lag.reversed() where entry.table == table {
            guard lags[entry.destination]?.contains(where: { $0.source == entry.source }) != true
            else { continue }
            lags[entry.destination, default: []].append(
                Lag(
                    source: entry.source,
                    changes: entry.extra.changes,
                    age: entry.extra.age,
                    longest: entry.maxUs.map { $0 * 1_000 }
                )
            )
        }
        self.lags = lags
    }

    /// What there is to say of a region: what is still to come, or how late changes were.
    func text(of region: String) -> String {
        guard let lags = self.lags else { return "unknown" }
        let own = lags[region] ?? []
        let waiting = own.filter { $0.changes != .exact(0) }
        guard waiting.isEmpty else {
            return waiting.map { lag in
                guard lag.changes != .atLeast(0), lag.changes != .unknown else {
                    return "unknown from \(lag.source)"
                }
                let since = " since " + lag.age.text { Figures.duration($0 * 1_000) }
                let age = lag.age == .unknown ? "" : since
                return "\(lag.changes.text()) pending from \(lag.source)\(age)"
            }.joined(separator: "; ")
        }
        guard let slowest = own.max(by: { $0.longest ?? 0 < $1.longest ?? 0 }),
            let longest = slowest.longest
        else { return own.isEmpty ? "–" : "nothing pending" }
        let time = Figures.duration(longest)
        return "nothing pending; max \(time) from \(slowest.source)"
    }
}
