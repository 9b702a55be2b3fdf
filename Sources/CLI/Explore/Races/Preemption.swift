import CommandKit
import RequestFaults

/// A switch to another thread or task of the test, although the current one could go on.
struct Preemption: Codable, Hashable, Sendable {
    /// The number of requests that have had their turn before it.
    var step: Int
    /// The client that goes next.
    var client: Int
}

/// When a request was admitted; clients are numbered as they appear, older ones first.
struct Turn: Sendable {
    var step: Int
    var client: Int
    /// The other clients whose requests were waiting.
    var waiting: [Int]
    /// The client that would have gone on without a preemption.
    var preempted: Int?
}

extension Run {
    /// The most requests of a preempting client before which it is preempted in turn.
    private static let positionsMax = 4
    private static let clientsMax = 8
    private static let lookahead = 200

    /// Whether several threads or tasks use an item that one of them writes.
    var hasConflictingClients: Bool {
        let requests = self.exchanges.filter { $0.phase == .call && $0.site?.client != nil }
        guard requests.contains(where: { $0.site?.client != requests[0].site?.client }) else {
            return false
        }
        return requests.indices.contains { index in
            requests[index...].prefix(Self.lookahead).contains {
                $0.site?.client != requests[index].site?.client
                    && $0.conflicts(with: requests[index])
            }
        }
    }

    /// The orders of conflicting requests that take at most two preemptions.
    func interleavings(of test: String?, level: Int?) -> [Candidate] {
        var (result, seen) = ([Candidate](), Set<String>())
        let byClient = Dictionary(grouping: self.exchanges.filter { $0.turn != nil }) {
            $0.turn?.client
        }
        for request in self.exchanges where request.isOfProgram(at: level) {
            guard let turn = request.turn else { continue }
            func rest(of client: Int) -> [Exchange] {
                Array(
                    (byClient[client] ?? []).drop { $0.turn?.step ?? 0 < turn.step }.prefix(
                        Self.lookahead
                    )
                )
            }
            let (all, own) = (byClient[turn.client] ?? [], rest(of: turn.client))
            for client in turn.waiting.prefix(Self.clientsMax) {
                let others = rest(of: client)
                let pair = "\(test ?? "") \(request.stackPlace) \(others.first?.stackPlace ?? "")"
                guard !seen.contains(pair),
                    others.contains(where: { own.contains(where: $0.conflicts) })
                else { continue }
                seen.insert(pair)
                // A client that has lost sends fewer requests than it would as the first.
                let isAlike = all[0].stackPlace == others[0].stackPlace
                let length = max(others.count, isAlike ? all.count : 0)
                // The choice of the first client is no preemption, so two more can follow.
                let isStart = all[0].turn?.step == turn.step && !isAlike
                for switches in Self.switches(
                    from: turn,
                    to: client,
                    lengths: (isStart ? own.count : 0, length)
                ) {
                    let injection = Injection(
                        effect: .interleaving,
                        target: request.id,
                        preemptions: switches
                    )
                    let goal = Goal(
                        site: request.place,
                        effect: .interleaving,
                        detail: "\(pair) \(switches.map(\.step))"
                    )
                    result.append(
                        Candidate(trial: Trial(test: test, injections: [injection]), goal: goal)
                    )
                }
            }
        }
        // The simplest order that fails is the one to report.
        return (1...3).flatMap { count in
            result.filter { $0.trial.injections[0].preemptions?.count == count }
        }
    }

    /// The ways to switch to another client, back within its requests, and to it again.
    private static func switches(from turn: Turn, to client: Int, lengths: (own: Int, other: Int))
        -> [[Preemption]]
    {
        let first = Preemption(step: turn.step, client: client)
        return [[first]]
            + (0..<lengths.other).dropFirst().prefix(Self.positionsMax).flatMap { count in
                let back = Preemption(step: turn.step + count, client: turn.client)
                return [[first, back]]
                    + (0..<lengths.own).dropFirst().prefix(Self.positionsMax).map {
                        [first, back, Preemption(step: back.step + $0, client: client)]
                    }
            }
    }
}

extension Exchange {
    fileprivate func conflicts(with other: Exchange) -> Bool {
        self.changes.contains(where: other.concerns) || other.changes.contains(where: self.concerns)
    }
}

extension TrialRunner {
    /// Judges an order of the test's own threads by the test's result.
    func finding(inInterleaved run: Run, of trial: Trial) async throws(ClusterError) -> Finding? {
        let (injection, usual) = (trial.injections[0], self.baseline.first)
        guard run.hasFailed, run.hits.contains(injection), let preemptions = injection.preemptions,
            let target = usual.index(of: injection.target).map({ usual.exchanges[$0] }),
            let start = usual.exchanges.compactMap(\.turn).first(where: {
                $0.client == target.turn?.client && $0.waiting.contains(preemptions[0].client)
            })
        else { return nil }
        var verdict = Verdict(
            kind: .wrongResult,
            injection: injection,
            target: target,
            exchange: target,
            outcome: run.outcome
        )
        var swapped = trial
        swapped.injections[0].preemptions = [
            Preemption(step: start.step, client: preemptions[0].client)
        ]
        if case .failed(let failure) = run.outcome, failure.isRaisedByProgram {
            verdict.kind = .errorSurfaced
        } else if try await self.run(swapped).hasFailed {
            // The test fails even if the callers only swap places, so it expects one to be first.
            verdict.kind = .resultOrder
        }
        // Many orders show one bug. Its mark is the write of a client that was interrupted.
        let latest = run.exchanges.last { $0.turn?.preempted != nil }?.turn
        let resumed = run.exchanges.filter {
            $0.turn?.step ?? 0 >= latest?.step ?? 0 && $0.request.isWrite
        }
        verdict.exchange =
            resumed.first { $0.turn?.client == latest?.preempted } ?? resumed.first ?? target
        var finding = Finding(verdict, of: trial, self.baseline)
        finding.interleaving = Interleaving(run, preemptions)
        return finding
    }
}
