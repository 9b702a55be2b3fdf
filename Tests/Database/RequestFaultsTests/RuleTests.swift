import RequestFaults
import Testing

@Suite("Validating rules") struct RuleTests {
    private func rejection(_ make: () throws -> RequestFaultRule) -> String {
        do { _ = try make() } catch {
            return (error as? RequestFaultRule.ValidationError)?.message ?? ""
        }
        return "accepted"
    }

    @Test(arguments: [
        ("stale-read", "PutItem", "only to reads"),
        ("stale-read", "TransactGetItems", "strongly consistent"),
        ("stale-index", "GetItem", "global secondary index"),
        ("unprocessed", "GetItem", "only to BatchGetItem"),
        ("lost-response", "Query", "only to writes"), ("short-page", "GetItem", "only to Query"),
        ("transaction-conflict", "BatchWriteItem", "single writes"),
        ("expired-iterator", "Scan", "only to GetRecords"),
        ("error", "PutThing", "unknown operation"), ("explode", "PutItem", "unknown effect"),
        ("lost-response", "ExecuteStatement", "accepted"), ("silent", "ListTables", "accepted"),
        ("stale-read", "writes", "only to reads"), ("unprocessed", "writes", "accepted"),
        ("stale-index", "ExecuteStatement", "accepted"),
        ("transaction-conflict", "TransactGetItems", "accepted"),
    ])
    func effectsAreValidatedAgainstTheSelectedOperations(
        effect: String,
        operation: String,
        expected: String
    ) {
        let message = self.rejection {
            try RequestFaultRule(effect: effect, operations: [operation])
        }
        #expect(message.contains(expected))
    }

    @Test(arguments: RequestFaultEffect.allCases) func everyEffectIsValidWithoutOptions(
        effect: RequestFaultEffect
    ) throws {
        #expect(try RequestFaultRule(effect: effect.rawValue).effect == effect)
    }

    @Test func invalidSelectorsAndOptionsAreRejectedWithTheCause() {
        let cases: [(String, () throws -> RequestFaultRule)] = [
            ("selected by an index", { try RequestFaultRule(effect: "lost-response", index: "i") }),
            (
                "read an index",
                { try RequestFaultRule(effect: "error", operations: ["PutItem"], index: "i") }
            ),
            (
                "contain no key",
                { try RequestFaultRule(effect: "error", operations: ["Scan"], key: "k=v") }
            ),
            ("selected by a key", { try RequestFaultRule(effect: "expired-iterator", key: "k=v") }),
            ("NAME=VALUE", { try RequestFaultRule(effect: "error", key: "k") }),
            ("from 1", { try RequestFaultRule(effect: "error", nth: 0) }),
            ("at least 1", { try RequestFaultRule(effect: "error", times: 0) }),
            ("100%", { try RequestFaultRule(effect: "error", sharePpm: 1_000_001) }),
            ("10 minutes", { try RequestFaultRule(effect: "delay", latencyUs: .max) }),
            ("no latency", { try RequestFaultRule(effect: "throttle", latencyUs: 1) }),
            ("no error", { try RequestFaultRule(effect: "stale-read", error: "500") }),
            ("unknown error", { try RequestFaultRule(effect: "error", error: "Oops") }),
            (
                "unknown error",
                { try RequestFaultRule(effect: "lost-response", error: "Throttling") }
            ),
            ("unknown error", { try RequestFaultRule(effect: "throttle", error: "500") }),
            (
                "only for write transactions",
                {
                    try RequestFaultRule(
                        effect: "error",
                        operations: ["Scan"],
                        error: "TransactionInProgress"
                    )
                }
            ),
        ]
        for (expected, make) in cases { #expect(self.rejection(make).contains(expected)) }
    }

    @Test func eachEffectHasItsDefaultFailure() throws {
        let internalError = try #require(InjectedErrorResponse.find(named: "500"))
        #expect(try RequestFaultRule(effect: "lost-response").failure == .error(internalError))
        #expect(try RequestFaultRule(effect: "late-write").failure == .timeout)
        #expect(try RequestFaultRule(effect: "refuse").failure == .reset)
        #expect(try RequestFaultRule(effect: "throttle").failure == nil)
    }

    @Test("a stale read needs an eventually consistent read among the selected parts")
    func consistentParts() throws {
        let request = try summary(
            "BatchGetItem",
            "{'RequestItems': {'a': {'Keys': [{}], 'ConsistentRead': true}, 'b': {'Keys': [{}]}}}"
        )
        let rule = try RequestFaultRule(effect: "stale-read")
        #expect(rule.inapplicableReason(for: request, at: [0]) != nil)
        #expect(rule.inapplicableReason(for: request, at: [1]) == nil)
    }
}
