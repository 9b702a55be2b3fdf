import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlServer
import EventLoop
import Glibc
import HTTPClient
import JSON
import Telemetry
import Topology

/// Completes the recorded history when the cluster stops.
@MainLoop struct HistoryEnd {
    let telemetry: Telemetry
    private var processes: Processes { self.telemetry.processes }
    private var cluster: ClusterContext { self.telemetry.cluster }

    /// Closes the history: no more requests, the final states if there are any, and a word about
    /// what was recorded.
    func endHistory() async {
        guard self.cluster.options.recording != nil, self.cluster.phase == .ready else { return }
        await self.refuseRequests()
        self.cluster.run.historyGap = await self.whyUnsettled()
        if let reason = self.cluster.run.historyGap {
            // "atoll history check" looks for a note that begins like this.
            let text = "without final states: \(reason)"
            self.cluster.say("the history ends " + text)
            await self.processes.remark("note", text)
        } else {
            let alive = self.processes.nodes.filter(\.answers)
            _ = await self.cluster.http.gather(
                alive.map {
                    HTTPClient.Request(
                        "POST",
                        "/_atoll/finals",
                        port: $0.port,
                        body: ["all": true],
                        timeoutMilliseconds: 10_000
                    )
                }
            )
        }
        await self.tellHistory()
    }

    /// What the clients still ask would make the final states differ.
    private func refuseRequests() async {
        for region in self.cluster.topology.presentRegions {
            let refusal: JSONValue = ["region": .string(region.name), "refuse": true]
            _ = await self.processes.tellGateway("/_atoll/endpoint", refusal)
        }
    }

    private static let settleNanoseconds: UInt64 = 3_000_000_000

    /// Why replicas need not hold the same by now; nil when all changes have arrived everywhere.
    private func whyUnsettled() async -> String? {
        guard self.processes.hosts == nil else {
            return "nodes on other hosts do not record history"
        }
        let deadline = self.cluster.loop.now + Self.settleNanoseconds
        let all = Set(self.cluster.regionNames)
        while true {
            let report = await self.telemetry.compare(ComparisonRequest(regions: all, wait: 0)).body
            var reason: String?
            if report["drained"]?.bool != true {
                let missing = report["backlogChanges"]?.int ?? 0
                reason = Figures.count(missing, "change") + " not yet replicated"
            } else if report["result"]?.string == ComparisonResult.different.word {
                reason = "the regions differ"
            } else if report["equal"]?.bool != true {
                reason = "a region or partition does not respond"
            } else if await !self.replicasAreLevel() {
                reason = "replicas within a region differ"
            }
            guard let reason else { return nil }
            if self.cluster.loop.now > deadline { return reason }
            await self.cluster.loop.sleep(milliseconds: 50)
        }
    }

    /// Whether the replicas of each partition have applied equally much.
    private func replicasAreLevel() async -> Bool {
        var applied: [String: Int] = [:]
        for (index, answer) in await self.processes.askAll("/_atoll/status").enumerated() {
            for table in answer?["tables"]?.array ?? [] {
                // A node tells of all partitions, also of those that it has no replica of.
                for partition in table.list("partitions")
                where partition["role"]?.string != "none" {
                    guard let id = partition["id"]?.int, let count = partition["applied"]?.int
                    else { continue }
                    let place = "\(self.processes.nodes[index].region)/\(id)"
                    guard applied.updateValue(count, forKey: place) ?? count == count else {
                        return false
                    }
                }
            }
        }
        return true
    }

    /// Says what was recorded, and whether all of it was.
    private func tellHistory() async {
        guard let recording = self.cluster.options.recording else { return }
        let answer = await self.cluster.http.send(.status(of: self.cluster.ports.gateway))
        let failure = self.processes.gateway.historyFailure
        guard case .success(let answer) = answer, let status = answer.json?["history"],
            status != .null || failure != nil
        else {
            self.cluster.say(
                self.cluster.style.yellow("warning: ")
                    + "the gateway is down; the history in \(recording.path) may be truncated"
            )
            return
        }
        var errors = [failure ?? status["error"]?.string].compactMap { $0 }
        for answer in await self.processes.askAll("/_atoll/status") {
            if let error = answer?["applyLogError"]?.string { errors.append(error) }
        }
        for error in errors {
            self.cluster.say(
                self.cluster.style.red("error: ") + "the history is incomplete: \(error)"
            )
        }
        guard errors.isEmpty else { return }
        self.cluster.say(
            Figures.count(status["operations"]?.int ?? 0, "operation")
                + " recorded in \(recording.path)"
        )
        self.cluster.say(
            self.cluster.style.dim(
                "  to check them: atoll history check \(recording.checkArguments)"
            )
        )
    }
}
