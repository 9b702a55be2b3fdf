import CommandKit
import EventLoop
import Glibc
import HTTP
import Primitives
import Topology
import Views

/// Injecting and healing, one at a time.
extension Supervisor {
    /// The fault that is being injected, from the moment it takes effect.
    var underWay: ActiveFault? {
        self.injected.flatMap { self.plan.holds(fault: $0.id) ? $0 : nil }
    }

    /// Every fault in force, the oldest first.
    var inForce: [ActiveFault] { self.faults + (self.underWay.map { [$0] } ?? []) }

    /// Injects what a request asks for, and undoes it when it does not take effect.
    ///
    /// Whoever gave up while others had their turn was told of a failure: then nothing happens.
    func inject(
        _ json: JSONValue,
        isOfStart: Bool = false,
        isWanted: @FleetLoop () -> Bool
    ) async throws(FaultError) -> JSONValue {
        let arguments = self.arguments(json)
        _ = try FaultRegistry.fault(arguments)
        let milliseconds = try arguments.count("forMs")
        guard milliseconds <= Self.durationMax else {
            throw FaultError("the duration of a fault must be at most one year")
        }
        guard self.phase == .ready || isOfStart else {
            throw FaultError(
                "the cluster is still starting",
                hint: "Try again when it is ready: atoll status"
            )
        }
        await self.faultTurn.enter()
        defer { self.faultTurn.leave() }
        guard !self.isStopping else { throw FaultError("the cluster is stopping") }
        guard isWanted() else { throw FaultError("the request was cancelled") }
        // Nodes may have come or gone while it waited for its turn.
        let fault = try FaultRegistry.fault(self.arguments(json))
        self.faultCount += 1
        let id = self.faultCount
        // Whoever is about to fall silent is heard once more.
        await self.changes.look()
        let time = arguments.flag("isUnscaled") ? .real : self.topology.tables.time
        let duration = time.span(written: .milliseconds(milliseconds))
        let active = ActiveFault(id: id, fault, request: json, duration: duration)
        let askedAt = self.loop.now
        self.injected = active
        defer { self.injected = nil }
        do throws(FaultError) {
            active.measurements = try await fault.inject(id, in: self)
            active.proof = active.measurements
        } catch {
            let result = await self.undo(id, fault, error)
            await self.remark(
                "note",
                "\(active.name) did not take effect and was rolled back: \(fault.title)"
            )
            active.end = .withoutEffect
            self.film(active)
            // Somebody may have seen it listed under its number.
            if active.startedAt == nil { self.faultCount -= 1 }
            throw result
        }
        let title = "\(active.name): \(fault.title)"
        await self.remark("fault", title, at: active.startedAt ?? askedAt)
        if !fault.lasts { await self.remark("heal", title) }
        active.isBeingMeasured = false
        if fault.lasts {
            self.faults.append(active)
            if active.duration > 0 { self.schedule(active) }
        }
        self.film(active)
        let at = active.startedAt ?? askedAt
        self.note("fault \(active.name): \(fault.title)", at: at, .fault, of: active)
        return active.json(now: self.loop.now)
    }

    private func arguments(_ json: JSONValue) -> FaultArguments {
        FaultArguments(topology: self.topology, dax: self.dax.clusters.map(\.plan), json: json)
    }

    private static let durationMax: UInt64 = 366 * 86_400_000

    /// Takes back what an injection that failed may have left, and says so.
    private func undo(_ id: Int, _ fault: any Fault, _ error: FaultError) async -> FaultError {
        guard self.plan.holds(fault: id) else { return error }
        var result = error
        do throws(FaultError) {
            _ = try await fault.heal(id, in: self)
            if result.hint.isEmpty, fault.lasts { result.hint = "The fault was rolled back." }
        } catch {
            self.plan.remove(fault: id)
            await self.apply(toNodes: Set(self.nodes.indices))
            result.hint = "The rollback also failed: \(error.message)"
        }
        return result
    }

    private func schedule(_ active: ActiveFault) {
        // It counts from its effect; measuring has taken a part of the time.
        let now = self.loop.now
        let end = max(now, (active.startedAt ?? now) + active.duration)
        active.expiresAt = end
        active.timer = self.loop.timer(afterNanoseconds: end - now) {
            FleetLoop.start {
                guard self.faults.contains(where: { $0 === active }) else { return }
                _ = await self.heal([active], .byItself)
            }
        }
    }

    /// Heals faults, the latest first; each with what was measured, or with why it failed.
    ///
    /// Nil means all that are in force when its turn has come.
    func heal(_ wanted: [ActiveFault]?, _ end: FaultEnd = .healed) async -> [JSONValue] {
        await self.faultTurn.enter()
        defer { self.faultTurn.leave() }
        var results: [JSONValue] = []
        for active in (wanted ?? self.faults).sorted(by: { $0.id > $1.id })
        where self.faults.contains(where: { $0 === active }) && !self.isStopping {
            active.timer?.cancel()
            active.expiresAt = nil
            active.isHealing = true
            self.healed = active
            defer {
                active.isHealing = false
                self.healed = nil
                self.film(active)
            }
            do throws(FaultError) {
                active.measurements = try await active.fault.heal(active.id, in: self)
                // What was measured of a cluster that ends proves nothing.
                guard !self.isStopping else { break }
                active.problem = nil
                active.end = end
                self.faults.removeAll { $0 === active }
                self.note("healed \(active.name): \(active.fault.title)", .heal, of: active)
                await self.remark(
                    "heal",
                    "\(active.name): \(active.fault.title)",
                    at: active.endedAt
                )
            } catch {
                // Taken out of the plan even so; it stays listed until a heal proves it gone.
                active.problem = error.message
                active.measurements = error.measurements
                // What stops is healed by the next start.
                guard !self.isStopping else { break }
                self.note(
                    self.style.red("healing \(active.name) failed: ") + error.message
                        + "\n  try again: atoll heal \(active.name)"
                )
            }
            results.append(active.json(now: self.loop.now))
        }
        return results
    }

    /// A killed node that is started by hand is no longer the fault's to start; a fault that has no
    /// node left is over.
    func forgetKills(of node: Int) { self.endByRestart(self.plan.forgetKills(of: node)) }

    func endByRestart(_ over: [Int]) {
        self.faults.removeAll { active in
            guard over.contains(active.id) else { return false }
            active.timer?.cancel()
            active.end = .restarted
            self.film(active)
            return true
        }
    }

    /// Makes the faults in force mean the nodes and regions that there are now.
    ///
    /// Who joins a region that is cut off is cut off, too. A fault that has nobody left is over.
    func rebaseFaults() {
        var plan = self.plan.rebased(on: self.topology)
        var over: [ActiveFault] = []
        for active in self.faults where self.plan.holds(fault: active.id) {
            let arguments = self.arguments(active.request)
            if let fault = try? FaultRegistry.fault(arguments) {
                active.fault = fault
                fault.enter(active.id, into: &plan)
            }
            if !plan.holds(fault: active.id) { over.append(active) }
        }
        self.plan = plan
        self.endAsRemoved(over)
    }

    /// The faults that have nobody left once this DAX node has gone are over.
    func forgetFaults(on node: DaxPlan.Node) {
        let over = self.plan.dax.forget(node.name)
        self.endAsRemoved(self.faults.filter { over.contains($0.id) })
    }

    private func endAsRemoved(_ over: [ActiveFault]) {
        for active in over {
            active.timer?.cancel()
            active.end = .removed
            self.faults.removeAll { $0 === active }
            self.film(active)
            self.note("\(active.name) ended: its target has left the cluster", .heal, of: active)
        }
    }

    /// Starts the nodes that ended although no fault killed them, but for those that were `tried`;
    /// each with how it had ended.
    func startEnded(_ tried: inout Set<Int>) async -> [String] {
        await self.faultTurn.enter()
        defer { self.faultTurn.leave() }
        let ended = self.ended(tried)
        guard !ended.isEmpty else { return [] }
        tried.formUnion(ended.map(\.index))
        let texts = ended.map { "\($0.name), which had exited: \($0.lastExit ?? "?")" }
        do throws(FaultError) {
            try await self.startAgain(ended.map(\.index))
            for text in texts { self.note("restarted \(text)", .node) }
            return texts
        } catch {
            // What does not run is left, and told as such.
            if !self.isStopping {
                self.note(self.style.red("cannot restart the nodes that exited: ") + error.message)
            }
            return []
        }
    }

    /// The nodes that do not run although no fault killed them, and were not `tried` yet.
    func ended(_ tried: Set<Int>) -> [NodeProcess] {
        guard !self.isStopping else { return [] }
        return self.members.filter {
            $0.isDown && self.plan.process(of: $0.index) != .killed
                && !tried.contains($0.index) && $0.agent?.trouble == nil
        }
    }

    /// What is not as the topology says although no fault is in force; nothing, after a good heal.
    func leftovers() async -> [String] {
        if let news = self.newsSinceHeal { return news }
        let left = await self.measureLeftovers()
        return self.newsSinceHeal ?? left
    }

    /// What makes it idle to measure, or to have measured.
    private var newsSinceHeal: [String]? {
        guard !self.isStopping else { return ["the cluster is stopping"] }
        // Injected since the heal gave up its turn: then nothing is as the topology says.
        return self.plan.inForce.map {
            ["\($0), injected during the heal; run again: atoll heal --all"]
        }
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
