import Checkers
import History
import Testing

@Suite("Transactions of an honest cluster") struct TransactionWorldTests {
    private static func settings(_ seed: UInt64) -> TransactionWorld.Settings {
        var settings = TransactionWorld.Settings()
        settings.regions = 1 + Int(seed % 3)
        settings.keys = 2 + Int(seed % 5)
        return settings
    }

    @Test(
        "valid transaction histories pass every check, in one region and in several",
        arguments: 0..<400 as Range<UInt64>
    )
    func honest(seed: UInt64) {
        let history = TransactionWorld.history(seed: seed, Self.settings(seed))
        let report = HistoryChecker.runChecks(on: history)
        for result in report.results where result.verdict != .valid {
            Issue.record("seed \(seed): \(result.check.rawValue): \(result.verdict)")
        }
        #expect(report[.transactions]?.checkedCount ?? 0 > 0)
    }

    @Test("valid histories without apply logs never fail, and under a quarter are unknown")
    func withoutLines() {
        var unknown = 0
        for seed in 0..<400 as Range<UInt64> {
            var settings = Self.settings(seed)
            settings.hasLines = false
            settings.hasDoubts = seed % 2 == 0
            let history = TransactionWorld.history(seed: seed, settings)
            for result in HistoryChecker.runChecks(on: history).results
            where result.verdict != .valid {
                guard result.check == .transactions, settings.hasDoubts,
                    case .unknown = result.verdict
                else {
                    Issue.record("seed \(seed): \(result.check.rawValue): \(result.verdict)")
                    continue
                }
                unknown += 1
            }
        }
        #expect(unknown < 100)
    }

    // MARK: Corruption

    /// One answer that is corrupted, and must be found wherever it fits.
    struct Mutation: CustomTestStringConvertible, Sendable {
        var testDescription: String
        var corrupt: @Sendable (inout History) -> Bool
    }

    private static let mutations = [
        Mutation(testDescription: "a transaction reads what was replaced before it began") {
            history in
            let (staler, timestamps) = (history.stalerValues(), history.timestamps())
            return history.editRead { read, completion in
                guard read.transaction != nil, let older = staler[read.id],
                    let timestamp = timestamps[older]
                else { return false }
                completion.write = .write(older)
                completion.timestamp = timestamp
                return true
            }
        },
        Mutation(testDescription: "a transaction that was seen is cancelled") { history in
            let seen = history.valuesRead()
            var chosen: UInt64?
            let error = history.names.internString("TransactionCanceledException")
            var open: [UInt64: OperationInvocation] = [:]
            // All its parts.
            let first = history.edit { _, _, invocation in
                guard let invocation, let write = invocation.write, seen.contains(write) else {
                    return false
                }
                chosen = chosen ?? invocation.transaction
                return false
            }
            precondition(!first)
            for (index, event) in history.events.enumerated() {
                if case .invoke(let invocation) = event { open[invocation.id] = invocation }
                guard case .ok(let completion) = event, let chosen,
                    open[completion.id]?.transaction == chosen
                else { continue }
                let rejection = FailedOperation(
                    id: completion.id,
                    error: error,
                    time: completion.time
                )
                history.events[index] = .fail(rejection)
            }
            return chosen != nil
        },
        Mutation(testDescription: "a write's stamp is older than what it replaced") { history in
            let timestamps = history.timestamps()
            return history.editCompletion { invocation, completion in
                guard invocation.transaction != nil, invocation.write != nil,
                    let previous = completion.previous.name, let timestamp = timestamps[previous],
                    timestamp.time > 1
                else { return false }
                completion.timestamp = HistoryTimestamp(0, timestamp.region)
                return true
            }
        },
    ]

    @Test("each corruption is found wherever it fits", arguments: mutations)
    func mutation(_ mutation: Mutation) {
        var fits = 0
        for seed in 0..<60 as Range<UInt64> {
            var settings = Self.settings(seed)
            settings.regions = 1
            settings.hasDoubts = false
            settings.hasLines = false
            var history = TransactionWorld.history(seed: seed, settings)
            guard mutation.corrupt(&history) else { continue }
            fits += 1
            let verdict = HistoryChecker.runChecks(
                on: history,
                plan: ConsistencyCheckOptions(checks: [.transactions])
            ).verdict
            #expect(verdict.isInvalid, "seed \(seed): \(mutation.testDescription): \(verdict)")
        }
        #expect(fits >= 20, "\(mutation.testDescription) fits \(fits) of 60 histories")
    }

    // MARK: Cost

    @Test("ten times as many operations take about ten times as many steps")
    func nearlyLinear() throws {
        var steps: [Double] = []
        for operations in [20_000, 200_000] {
            var settings = TransactionWorld.Settings()
            settings.operations = operations
            settings.keys = 1_000
            settings.clients = 32
            let history = TransactionWorld.history(seed: 1, settings)
            let report = HistoryChecker.runChecks(
                on: history,
                plan: ConsistencyCheckOptions(checks: [.transactions])
            )
            let result = try #require(report[.transactions])
            #expect(result.verdict == .valid)
            steps.append(Double(result.metric(named: "steps") ?? 0))
        }
        // Twice that where an order has to be looked for: what is quadratic takes a hundred times.
        #expect(steps[1] < steps[0] * 20, "\(steps)")
    }
}
