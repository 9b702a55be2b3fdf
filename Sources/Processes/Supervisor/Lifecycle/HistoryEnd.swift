import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import Glibc
import Telemetry
import Topology

/// Completes the recorded history when the cluster stops.
@MainLoop struct HistoryEnd {
    let telemetry: Telemetry
    private var processes: Processes { self.telemetry.processes }
    private var cluster: ClusterContext { self.telemetry.cluster }

    /// Rejects new requests, records the final states if replicas converge, and prints a summary.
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
            _ = await self.processes.poll(NodeAPI.finals, timeoutMilliseconds: 10_000)
        }
        await self.tellHistory()
    }

    /// Closes all endpoints, because further writes would make the final states differ.
    private func refuseRequests() async {
        for region in self.cluster.topology.presentRegions {
            await self.processes.closeEndpoint(of: region.name, timeoutMilliseconds: 1_000)
        }
    }

    private static let settleNanoseconds: UInt64 = 3_000_000_000

    /// Waits for the replicas to converge; returns nil if they do, or else the reason.
    private func whyUnsettled() async -> String? {
        guard self.processes.hosts == nil else {
            return "nodes on other hosts do not record history"
        }
        let deadline = self.cluster.loop.now + Self.settleNanoseconds
        let all = Set(self.cluster.regionNames)
        while true {
            let report = await self.telemetry.compare(ComparisonRequest(regions: all, wait: 0))
            var reason: String?
            if !report.drained {
                let missing = Int(clamping: report.backlogChanges)
                reason = Figures.count(missing, "change") + " not yet replicated"
            } else if report.result == .different {
                reason = "the regions differ"
            } else if !report.equal {
                reason = "a region or partition does not respond"
            } else if await !self.replicasAreLevel() {
                reason = "replicas within a region differ"
            }
            guard let reason else { return nil }
            if self.cluster.loop.now > deadline { return reason }
            await self.cluster.loop.sleep(milliseconds: 50)
        }
    }

    /// Whether all replicas of each partition have applied the same log index.
    private func replicasAreLevel() async -> Bool {
        var applied: [String: UInt64] = [:]
        for (index, answer) in await self.processes.poll(NodeAPI.status).enumerated() {
            for table in answer?.tables ?? [] {
                // A node also reports the partitions of which it has no replica.
                for partition in table.partitions where partition.role != "none" {
                    let count = partition.applied
                    let place = "\(self.processes.nodes[index].region)/\(partition.id)"
                    guard applied.updateValue(count, forKey: place) ?? count == count else {
                        return false
                    }
                }
            }
        }
        return true
    }

    /// Prints how many operations were recorded, or why the history is incomplete.
    private func tellHistory() async {
        guard let recording = self.cluster.options.recording else { return }
        let status = await self.processes.gateway.poll()
        let failure = self.processes.gateway.historyFailure
        guard let status, status.history != nil || failure != nil else {
            self.cluster.say(
                self.cluster.style.yellow("warning: ")
                    + "the gateway is down; the history in \(recording.path) may be truncated"
            )
            return
        }
        var errors = [failure ?? status.history?.error].compactMap { $0 }
        for answer in await self.processes.poll(NodeAPI.status) {
            if let error = answer?.applyLogError { errors.append(error) }
        }
        for error in errors {
            self.cluster.say(
                self.cluster.style.red("error: ") + "the history is incomplete: \(error)"
            )
        }
        guard errors.isEmpty else { return }
        self.cluster.say(
            Figures.count(Int(clamping: status.history?.operations ?? 0), "operation")
                + " recorded in \(recording.path)"
        )
        self.cluster.say(
            self.cluster.style.dim(
                "  to check them: atoll history check \(recording.checkArguments)"
            )
        )
    }
}
