import IAMPolicy
import JSON
import Testing

@Suite("The budget of work") struct BudgetTests {
    final class Counting: RequestContext {
        var asked = 0

        func contextValues(of key: ContextKey) -> [String]? {
            self.asked += 1
            return [key.tag ?? "a"]
        }
    }

    @Test(
        "a request is not allowed if a Deny exceeds the evaluation budget",
        arguments: [
            ["StringLike", "*b"], ["StringEqualsIgnoreCase", "b"], ["NumericEquals", "2"],
            ["ArnLike", "arn:b"],
        ]
    )
    func failsClosed(_ pair: [String]) throws {
        let listed = JSONValue.array(Array(repeating: .string(pair[1]), count: 1_000))
        let condition = JSONValue.object([JSONValue.Member(pair[0], ["k": listed])])
        let trial = try Trial([:], ["Effect": "Deny", "Condition": condition])
        #expect(trial.decide(StaticRequestContext([("k", ["1"])])).isAllowed)
        let large = Array(repeating: String(repeating: "1", count: 1_000), count: 1_000)
        #expect(trial.decide(StaticRequestContext([("k", large)])).outcome == .overBudget)
    }

    @Test("a single pattern match stops at the step limit") func onePattern() throws {
        let pattern = "*" + String(repeating: "a", count: 10_000) + "b"
        let trial = try Trial(["Condition": ["StringNotLike": ["k": .string(pattern)]]])
        let decision = trial.decide(
            StaticRequestContext([("k", [String(repeating: "a", count: 400_000)])])
        )
        let text = decision.rejectionMessage(of: Trial.alice, Trial.query)
        #expect(text?.contains("more than 10000000 steps") == true)
    }

    @Test("conditions reuse the value of a context key") func asksSeldom() throws {
        let conditions = (0..<100).flatMap { number in
            ["x", "y"].map { tag in
                JSONValue.Member("aws:RequestTag/\(tag)", [.string(tag), .string("\(number)")])
            }
        }
        let statements = conditions.map { member -> JSONValue in
            Trial.allowAll.addingMembers(["Condition": ["StringNotEquals": .object([member])]])
        }
        let policy = try Policy(["Statement": .array(statements)], name: "own", kind: .identity)
        let context = Counting()
        let decision = PolicyEvaluator.authorize(
            Trial.query,
            for: Trial.alice,
            PrincipalPolicies(identity: [policy]),
            resourcePolicy: nil,
            context: context
        )
        #expect(decision.outcome == .notAllowed(in: .identity))
        #expect(context.asked < 10)
    }
}
