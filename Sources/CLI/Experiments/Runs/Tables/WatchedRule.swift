import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import HTTPClient
import JSON
import Primitives
import Simulation
import TemporaryClusters

extension RuleWatch {
    /// Watches a real cluster, through the endpoints of its regions.
    @MainLoop func run(
        in cluster: RunCluster,
        on loop: EventLoop,
        until isStopped: () -> Bool
    ) async -> Outcome {
        var (watch, answer) = (self, JSONValue.null)
        let http = HTTPClient(loop)
        while !isStopped() {
            let move = watch.next(after: answer, now: WallTime(nanoseconds: TimeText.now))
            await loop.sleep(milliseconds: Self.pause / .milliseconds(1))
            switch move {
            case .end(let outcome): return outcome
            case .countTombstones:
                let regions = try? await cluster.call(SupervisorAPI.status).regions
                let tables = regions?.first { $0.name == self.region }.map(TableReport.all)
                let count = tables?.first { $0.name == self.table }?.tombstones
                answer = if case .exact(let count) = count { .integer(count) } else { .null }
            case .ask(let target, let body, let region):
                let port = cluster.state.regions.first { $0.name == region }?.port ?? 0
                answer = (try? await http.dynamoDB(target, body, port: port).get().json) ?? .null
            }
        }
        return .failed("the run was interrupted")
    }
}

extension Findings {
    /// Enters what came of a watch.
    ///
    /// - Returns: the same for people, in the service's time and as it passed here.
    mutating func note(_ outcome: RuleWatch.Outcome, _ time: TimeScale) throws(ClusterError)
        -> String
    {
        switch outcome {
        case .tookEffect(let span):
            self.watched = .known(time.onService(span))
            return "took effect after \(Figures.duration(span, at: time))"
        case .notYet(let span, let why):
            self.watched = .atLeast(time.onService(span), why)
            return "no effect after \(Figures.duration(span, at: time)): \(why)"
        case .failed(let why): throw ClusterError(why, hint: "")
        }
    }
}
