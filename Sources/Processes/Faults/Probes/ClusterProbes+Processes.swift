import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import HTTPClient

/// Verifies faults on processes by sending each node a request.
extension ClusterProbes {
    func processProbe(_ nodes: [Int], _ change: PlanChange) -> Probe {
        let before = nodes.map { self.processes.nodes[$0] }.map {
            (effect: $0.effect, text: $0.stateText)
        }
        return Probe(NameList.text(nodes.map { self.processes.nodes[$0].name }, max: 3)) {
            let after = await self.processes.probeLiveness(of: nodes)
            return nodes.indices.compactMap { index in
                self.measure(nodes[index], before[index], after[index], besides: change.fault)
            }
        }
    }

    /// Verifies that each node is a new process, and after a wipe a new incarnation.
    func restartProbe(_ nodes: [Int], wipes: Bool, _ change: PlanChange) -> Probe {
        let before = nodes.map {
            (pid: self.processes.nodes[$0].pid, text: self.processes.nodes[$0].stateText)
        }
        return Probe("processes") {
            let elapsed = DisplayFormat.duration(self.cluster.loop.now - change.at)
            let after = await self.processes.probeLiveness(of: nodes).map(Self.processIdentity)
            return nodes.indices.map { index in
                let (process, new) = (self.processes.nodes[nodes[index]], after[index])
                // Peers recognize a wiped node as a new replica by its incarnation.
                let former = change.preparation.incarnations[process.index] ?? 0
                let isNew = new.pid != before[index].pid.map(Int.init)
                // A node without a majority in its region runs, but cannot serve.
                let readiness = process.condition == .ready ? "ready" : "not ready, up"
                return Measurement(
                    process.name,
                    before: before[index].text + (former == 0 ? "" : ", incarnation \(former)"),
                    after: "\(new.text), \(wipes ? "up and empty" : readiness) in \(elapsed)",
                    expected: wipes ? "a new process and incarnation" : "a new process",
                    ok: new.pid != nil && isNew
                        && (former == 0 || former != new.incarnation)
                )
            }
        }
    }

    private static func processIdentity(_ result: HTTPResult) -> (pid: Int?, incarnation: Int?, text: String)
    {
        guard let status = NodeAPI.status.response(result) else { return (nil, nil, "not running") }
        let (pid, incarnation) = (Int(status.pid), Int(status.incarnation))
        // A wiped node has no incarnation until a majority of the catalog admits it.
        let suffix = incarnation == 0 ? ", not rejoined yet" : ", incarnation \(incarnation)"
        return (pid, incarnation, "process \(pid)\(suffix)")
    }

    private func measure(
        _ node: Int,
        _ before: (effect: ProcessEffect?, text: String),
        _ after: HTTPResult,
        besides id: Int
    ) -> Measurement? {
        let (process, effect) = (self.processes.nodes[node], self.processes.plan.process(of: node))
        // A process that crashed says nothing about the fault.
        guard process.pid != nil || effect == .killed else { return nil }
        let others =
            effect.map { self.processes.plan.faults(keeping: node, $0) }?.filter { $0 != id } ?? []
        let names = others.map { "f\($0)" }.joined(separator: ", ")
        // A process that was frozen before it opened its port refuses connections.
        let isFrozenEarly = effect == .stopped && process.condition == .starting
        return Measurement(
            process.name,
            before: before.text,
            after: Self.text(after) + (names.isEmpty ? "" : " (by \(names))"),
            expected: Self.expectation(effect),
            ok: Self.matches(after, effect)
                || isFrozenEarly && after == .failure(.refused),
            unproved: before.effect == effect ? self.noChangeReason(node: node, others: others, fault: id) : nil
        )
    }

    /// Explains why the start or end of a fault did not change a process.
    private func noChangeReason(node: Int, others: [Int], fault id: Int) -> String {
        guard self.processes.plan.process(of: node) == .killed else {
            return Measurement.noChangeReason(others)
        }
        if self.processes.plan.faults(keeping: node, .stopped).contains(id) {
            return "the node is down and will be frozen when it starts"
        }
        // The healed fault may be a freeze of a node that another fault has killed.
        return self.processes.plan.contains(fault: id)
            ? Measurement.noChangeReason(others) : "the node stays down"
    }

    private static func matches(_ result: HTTPResult, _ effect: ProcessEffect?) -> Bool {
        switch effect {
        case .killed: result == .failure(.refused)
        case .stopped: result == .failure(.timedOut)
        case nil: Processes.isResponse(result)
        }
    }

    private static func expectation(_ effect: ProcessEffect?) -> String {
        switch effect {
        case .killed: HTTPFailure.refused.description
        case .stopped: HTTPFailure.timedOut.description
        case nil: "responds"
        }
    }

    private static func text(_ result: HTTPResult) -> String {
        switch result {
        case .success(let response):
            let pid = NodeAPI.status.response(result).map { "process \($0.pid) " } ?? ""
            return "\(pid)responds in \(DisplayFormat.duration(response.elapsed))"
        case .failure(let failure): return failure.description
        }
    }
}

extension NodeProcess {
    /// The state of the process, in the terms of the fault plan.
    fileprivate var effect: ProcessEffect? {
        self.isDown || self.condition == .stopping ? .killed : self.isStopped ? .stopped : nil
    }

    var stateText: String {
        ProcessEffect.stateText(pid: self.effect == .killed ? nil : self.pid, self.isStopped)
    }
}

extension ProcessEffect {
    /// Describes a process before a fault changes it.
    static func stateText(pid: Int32?, _ isStopped: Bool) -> String {
        pid.map { "process \($0) \(isStopped ? "frozen" : "running")" } ?? "not running"
    }
}
