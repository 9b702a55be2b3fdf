import CommandKit
import ControlAPI
import EventLoop
import Primitives
import TemporaryClusters

/// Functions that the table of a load calls, and whether functions have got everything.
@MainLoop struct LoadFunctions {
    let cluster: RunCluster
    let loop: EventLoop

    /// Takes what it is given, once a second, so that a load of thousands starts few processes.
    nonisolated private static let function = "true"

    nonisolated static func command(in region: String) -> String {
        "atoll trigger add \(LoadGenerator.table) --region \(region) --exec \(self.function) "
            + "--batch-window 1s --batch-size 10000 --json >/dev/null"
    }

    /// The regions that lack such a function: a cluster that ran a load before has them.
    func missing(_ regions: [String]) async throws(ClusterError) -> [String] {
        guard !regions.isEmpty else { return [] }
        let known = try await self.cluster.call(SupervisorAPI.triggers).triggers.filter {
            $0.table == LoadGenerator.table && $0.command == Self.function && !$0.ended
        }.map(\.region)
        return regions.filter { !known.contains($0) }
    }

    private static let patience: Nanoseconds = .seconds(20)

    /// Waits until functions have taken every change.
    ///
    /// - Returns: why more may follow, if it does.
    func wait() async -> String? {
        let deadline = self.loop.now + Self.patience
        while true {
            let report = try? await self.cluster
                .call(SupervisorAPI.triggers, timeoutMilliseconds: 5_000)
            guard let report else { return "trigger progress is unavailable" }
            let waiting = report.triggers.filter {
                $0.enabled && (!$0.known || $0.behind || $0.waiting ?? 0 > 0)
            }
            guard let first = waiting.first else { return nil }
            guard self.loop.now < deadline else {
                return "a trigger function in \(first.region) had not received every change"
            }
            await self.loop.sleep(milliseconds: 100)
        }
    }
}
