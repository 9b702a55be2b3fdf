import CommandKit
import HTTP

/// What the faults on processes share: all of them change the plan, bring the processes into that
/// state and ask them.
extension Supervisor {
    func inject(
        _ id: Int,
        _ effect: ProcessEffect,
        _ nodes: [Int]
    ) async throws(FaultError) -> [Measurement] {
        let before = await self.liveness(of: nodes)
        self.plan.add(fault: id, effect, nodes: nodes)
        try await self.settleProcesses(nodes, startsDead: false)
        return try await self.measureProcesses(nodes, before, besides: id).proven()
    }

    /// Undoes what a fault did to processes; `startsDead` is for those that kill.
    func healProcesses(
        _ id: Int,
        _ nodes: [Int],
        startsDead: Bool
    ) async throws(FaultError) -> [Measurement] {
        let before = await self.liveness(of: nodes)
        self.plan.remove(fault: id)
        try await self.settleProcesses(nodes, startsDead: startsDead)
        return try await self.measureProcesses(nodes, before, besides: id).proven()
    }

    /// Brings processes into the state that the plan says, all signals at the same instant.
    ///
    /// What ended by itself stays down, unless `startsDead`.
    func settleProcesses(_ nodes: [Int], startsDead: Bool) async throws(FaultError) {
        let killed = nodes.filter { self.plan.process(of: $0) == .killed }
        let alive = nodes.filter { !killed.contains($0) }
        let freed = alive.filter { self.plan.process(of: $0) == nil && self.nodes[$0].isStopped }
        for index in killed { self.nodes[index].sendKill() }
        for index in alive { self.nodes[index].setStopped(self.plan.process(of: index) != nil) }
        if let hosts = self.hosts {
            // What fails shows in the proof.
            await hosts.tell(nodes)
        } else {
            for index in killed { await self.nodes[index].exited() }
        }
        self.saveState()
        if startsDead {
            try await self.startAgain(
                alive.filter { self.nodes[$0].isDown && !self.nodes[$0].isGone }
            )
        }
        // An agent that was started anew has frozen its node before that listened.
        let unborn = freed.filter { self.hosts != nil && self.nodes[$0].condition == .starting }
        if !unborn.isEmpty { try await self.startAgain(unborn) }
        // What changed while they could not listen.
        try await self.enforce(nodes: Set(freed))
    }

    /// Holds what processes answer against what the plan says; `id` is the fault in question.
    func measureProcesses(
        _ nodes: [Int],
        _ before: [HTTPResult],
        besides id: Int
    ) async -> [Measurement] {
        let after = await self.liveness(of: nodes)
        return nodes.indices.compactMap { index in
            let effect = self.plan.process(of: nodes[index])
            let process = self.nodes[nodes[index]]
            // Ended by itself, which is none of the fault's business.
            guard process.pid != nil || effect == .killed else { return nil }
            let others = effect.map { self.plan.faults(keeping: nodes[index], $0) } ?? []
            let names = others.filter { $0 != id }.map { "f\($0)" }.joined(separator: ", ")
            return Measurement(
                process.name,
                before: Self.text(before[index]),
                after: Self.text(after[index]) + (names.isEmpty ? "" : " (by \(names))"),
                expected: Self.expectation(effect),
                isAsExpected: Self.matches(after[index], effect),
                unproved: Self.matches(before[index], effect)
                    ? self.sameAsBefore(nodes[index], others.filter { $0 != id }, id) : nil
            )
        }
    }

    /// Why a process is as it was, although a fault came or went.
    private func sameAsBefore(_ node: Int, _ others: [Int], _ id: Int) -> String {
        guard self.plan.process(of: node) == .killed else {
            return Measurement.sameAsBefore(others)
        }
        if self.plan.faults(keeping: node, .stopped).contains(id) {
            return "the node is down and will be frozen when it starts"
        }
        // What heals may have frozen it.
        return self.plan.holds(fault: id) ? Measurement.sameAsBefore(others) : "the node stays down"
    }

    private static func matches(_ result: HTTPResult, _ effect: ProcessEffect?) -> Bool {
        switch effect {
        case .killed: result == .failure(.refused)
        case .stopped: result == .failure(.timedOut)
        case nil: self.isAnswer(result)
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
        case .success(let answer):
            let pid = answer.json?["pid"]?.int.map { "process \($0) " } ?? ""
            return "\(pid)responds in \(Figures.duration(answer.elapsed))"
        case .failure(let failure): return failure.description
        }
    }
}
