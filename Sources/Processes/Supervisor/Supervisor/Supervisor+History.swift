import CommandKit
import EventLoop
import Glibc
import HTTPClient
import JSON
import Topology

/// Recording: the gateway and each node write a part of one history.
extension Supervisor {
    /// What tells a process to record; nothing when nobody wants it.
    var recordingWords: [String] {
        guard let recording = self.options.recording else { return [] }
        return recording.arguments + ["--recording", "\(self.startedAt)-\(getpid())"]
    }

    /// Puts a line for people into the history, of now or of a time on the machine's clock.
    func remark(_ type: String, _ text: String, at time: UInt64? = nil) async {
        guard self.options.recording != nil else { return }
        let remark: JSONValue = [
            "type": .string(type), "text": .string(text), "at": .integer(time ?? self.loop.now),
        ]
        // A request that timed out may still be recorded, so it waits long and is not repeated.
        _ = await self.gateway.serves(withinMilliseconds: self.isStopping ? 0 : 2_000)
        let timeout: UInt64 = self.isStopping ? 1_000 : 15_000
        let result = await self.tellGateway("/_atoll/remark", remark, timeoutMilliseconds: timeout)
        if case .failure(let error) = result {
            self.note(
                self.style.yellow("warning: ")
                    + "could not record \"\(text)\" in the history: \(error)"
            )
        }
    }

    /// Closes the history: no more requests, the final states if there are any, and a word about
    /// what was recorded.
    func endHistory() async {
        guard self.options.recording != nil, self.phase == .ready else { return }
        await self.refuseRequests()
        self.historyGap = await self.whyUnsettled()
        if let reason = self.historyGap {
            // "atoll history check" looks for a note that begins like this.
            let text = "without final states: \(reason)"
            self.say("the history ends " + text)
            await self.remark("note", text)
        } else {
            let alive = self.nodes.filter(\.answers)
            _ = await self.http.gather(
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
        for region in self.topology.presentRegions {
            let refusal: JSONValue = ["region": .string(region.name), "refuse": true]
            _ = await self.tellGateway("/_atoll/endpoint", refusal)
        }
    }

    private func tellGateway(_ page: String, _ body: JSONValue, timeoutMilliseconds: UInt64 = 1_000)
        async -> HTTPResult
    {
        let port = self.ports.gateway
        return await self.http.send(
            .init("POST", page, port: port, body: body, timeoutMilliseconds: timeoutMilliseconds)
        )
    }

    private static let settleNanoseconds: UInt64 = 3_000_000_000

    /// Why replicas need not hold the same by now; nil when all changes have arrived everywhere.
    private func whyUnsettled() async -> String? {
        guard self.hosts == nil else { return "nodes on other hosts do not record history" }
        let deadline = self.loop.now + Self.settleNanoseconds
        let all = Set(self.regionNames)
        while true {
            let report = await self.compare(ComparisonRequest(regions: all, wait: 0)).body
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
            if self.loop.now > deadline { return reason }
            await self.loop.sleep(milliseconds: 50)
        }
    }

    /// Whether the replicas of each partition have applied equally much.
    private func replicasAreLevel() async -> Bool {
        var applied: [String: Int] = [:]
        for (index, answer) in await self.askAll("/_atoll/status").enumerated() {
            for table in answer?["tables"]?.array ?? [] {
                // A node tells of all partitions, also of those that it has no replica of.
                for partition in table.list("partitions")
                where partition["role"]?.string != "none" {
                    guard let id = partition["id"]?.int, let count = partition["applied"]?.int
                    else { continue }
                    let place = "\(self.nodes[index].region)/\(id)"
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
        guard let recording = self.options.recording else { return }
        let answer = await self.http.send(.status(of: self.ports.gateway))
        let failure = self.gateway.historyFailure
        guard case .success(let answer) = answer, let status = answer.json?["history"],
            status != .null || failure != nil
        else {
            self.say(
                self.style.yellow("warning: ")
                    + "the gateway is down; the history in \(recording.path) may be truncated"
            )
            return
        }
        var errors = [failure ?? status["error"]?.string].compactMap { $0 }
        for answer in await self.askAll("/_atoll/status") {
            if let error = answer?["applyLogError"]?.string { errors.append(error) }
        }
        for error in errors {
            self.say(self.style.red("error: ") + "the history is incomplete: \(error)")
        }
        guard errors.isEmpty else { return }
        self.say(
            Figures.count(status["operations"]?.int ?? 0, "operation")
                + " recorded in \(recording.path)"
        )
        self.say(
            self.style.dim("  to check them: atoll history check \(recording.checkArguments)")
        )
    }
}
