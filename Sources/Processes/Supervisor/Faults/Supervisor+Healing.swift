import CommandKit
import Dashboard
import EventLoop
import Glibc
import HTTPClient
import JSON
import Primitives
import Topology

/// Serves the heal requests of the control API, and checks the cluster after `heal --all`.
extension Supervisor {
    func heal(id: String) async -> ControlAnswer {
        guard let fault = self.scheduler.fault(named: id) else {
            let names = self.scheduler.faults.map(\.name)
            return .error(
                404,
                "no fault \(id) is active",
                hint: names.isEmpty
                    ? "No active faults." : "Active faults: \(names.joined(separator: ", "))."
            )
        }
        let earlier = fault.ending
        // The first response has already reported any problem of a fault that has ended.
        let isRepeated = fault.healAttempt.isOpen
        _ = await self.scheduler.heal([fault])
        var result = fault.healedJSON(now: self.loop.now)
        if isRepeated { (result["problem"], result["measurements"]) = (.null, []) }
        if let earlier, fault.end != nil { result["endedBefore"] = .string(earlier.rawValue) }
        let isHealed = fault.end != nil && result["problem"] == .null
        return ControlAnswer(isHealed ? 200 : 409, ["healed": [result], "left": []])
    }

    func healAll() async -> ControlAnswer {
        let healed = await self.scheduler.heal()
        var started: [String] = []
        var left: [String] = []
        var tried: Set<Int> = []
        repeat {
            started += await self.startExited(&tried)
            left = await self.leftovers(after: healed)
            // The exit of a node may be noticed only when it is probed.
        } while !self.exitedNodes(except: tried).isEmpty
        return ControlAnswer(
            left.isEmpty && self.scheduler.faults.isEmpty ? 200 : 409,
            [
                "healed": .array(healed.map { $0.healedJSON(now: self.loop.now) }),
                "started": .array(started.map { .string($0) }),
                "left": .array(left.map { .string($0) }),
            ]
        )
    }

    /// Starts the nodes that exited by themselves and were not `tried`, and describes each.
    private func startExited(_ tried: inout Set<Int>) async -> [String] {
        await self.changeTurn.enter()
        defer { self.changeTurn.leave() }
        let exited = self.exitedNodes(except: tried)
        guard !exited.isEmpty else { return [] }
        tried.formUnion(exited.map(\.index))
        let texts = exited.map { "\($0.name), which had exited: \($0.lastExit ?? "?")" }
        do throws(FaultError) {
            try await self.startAgain(exited.map(\.index))
            for text in texts { self.note("restarted \(text)", .node) }
            return texts
        } catch {
            // The leftovers name the nodes that still do not run.
            if !self.isStopping {
                self.note(self.style.red("cannot restart the nodes that exited: ") + error.message)
            }
            return []
        }
    }

    /// The nodes that do not run although no fault keeps them dead.
    func exitedNodes(except tried: Set<Int>) -> [NodeProcess] {
        guard !self.isStopping else { return [] }
        return self.members.filter {
            $0.isDown && !$0.isDueToStart && self.plan.process(of: $0.index) != .killed
                && !tried.contains($0.index) && $0.agent?.trouble == nil
        }
    }

    /// Describes everything that still differs from the topology.
    private func leftovers(after healed: [ActiveFault]) async -> [String] {
        if let obstacles = self.obstacles(after: healed) { return obstacles }
        let left = await self.measureLeftovers()
        return self.obstacles(after: healed) ?? left
    }

    /// The reasons why a comparison with the topology would mean nothing, if there are any.
    private func obstacles(after healed: [ActiveFault]) -> [String]? {
        guard !self.isStopping else { return ["the cluster is stopping"] }
        let obstacles = self.scheduler.faults.map { fault in
            healed.contains { $0 === fault }
                ? "\(fault.name) is still active; Atoll keeps trying to heal it"
                : "\(fault.name), injected during the heal; run again: atoll heal --all"
        }
        return obstacles.isEmpty ? nil : obstacles
    }

    private func measureLeftovers() async -> [String] {
        var left: [String] = []
        for node in self.members {
            if let trouble = node.agent?.trouble, let hosts = self.hosts {
                left.append(hosts.sentence(node.index, trouble))
                continue
            }
            guard node.pid != nil else {
                left.append(
                    "\(node.name) is not running: \(self.ending(of: node)); \(node.wayBack)"
                )
                continue
            }
            if let pid = node.localPid, ProcessTable.isStopped(pid) {
                left.append("\(node.name) is stopped; to resume it: kill -CONT \(pid)")
            }
        }
        for (node, report) in zip(self.nodes, await self.askAll("/_atoll/status")) {
            if let stall = NodeState.stall(report) {
                left.append("\(node.name) cannot write: \(stall)")
            }
        }
        left += await self.copies.leftovers(self.renewal)
        left += await self.dax.leftovers()
        let alive = self.nodes.indices.filter { self.nodes[$0].answers }
        let clocks = await self.clocks(of: alive)
        let paused = await self.pausedReplication(of: alive)
        for (index, node) in alive.enumerated()
        where self.charter.nodes[node].stays || clocks[index] != nil && paused[index] != nil {
            let name = self.nodes[node].name
            guard let clock = clocks[index], let halted = paused[index] else {
                left.append("\(name) did not report its state")
                continue
            }
            if clock.settings != self.plan.baseClock(of: node) {
                left.append("\(name) still has clock skew")
            }
            if !halted.isEmpty { left.append("\(name) still has replication paused") }
        }
        guard await self.gateway.serves(withinMilliseconds: 3_000) else {
            let how = self.gateway.lastEnd.map { ": \($0.how)" } ?? ""
            return left + [
                "the gateway is unavailable\(how); log: \(self.directory.gatewayLog)"
            ]
        }
        for region in self.topology.presentRanks {
            let endpoint = await self.askEndpoint(region).result
            if case .success(let answer) = endpoint, answer.status == 200 { continue }
            left.append("the endpoint of \(self.topology.regions[region].name) does not respond")
        }
        var links: [DirectedLink] = []
        for source in alive {
            for target in alive where source != target {
                links.append(DirectedLink(from: source, to: target))
            }
        }
        let sample = self.sample(of: links)
        for measurement in await self.verify(sample)
        where !measurement.isAsExpected {
            left.append(
                "\(measurement.what): \(measurement.after), expected \(measurement.expected)"
                    + Self.busyNote
            )
        }
        return left
    }

    /// Where processes wait for a processor, a link that is well measures as a slow one.
    private static var busyNote: String {
        var load = 0.0
        let processors = sysconf(Int32(_SC_NPROCESSORS_ONLN))
        guard getloadavg(&load, 1) == 1, Int(load) > 2 * processors else { return "" }
        return
            "; the machine is busy: load \(Int(load)) on \(Figures.count(processors, "processor"))"
    }
}
