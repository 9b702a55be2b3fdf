import JSON
import RequestFaults
import Testing

@testable import Explore

@Suite("Planning trials") struct PlannerTests {
    private static let write = putItem("cart", ["state": "open"])

    /// Plans the effects with these names, for tests that are named by their positions.
    private func planner(
        _ names: String,
        _ tests: [Baseline],
        named: Bool = false,
        seed: UInt64 = 1
    )
        -> Planner
    {
        let effects = Effect.all.filter { names.split(separator: " ").contains($0.name[...]) }
        var planner = Planner(
            effects: effects,
            isExplicit: named,
            includesTestCode: false,
            seed: seed
        )
        for (index, test) in tests.enumerated() { planner.add(test: "\(index)", test) }
        return planner
    }

    /// The positions of the requests that get a trial with an effect.
    private func targets(of name: String, _ steps: [Step]) -> [Int] {
        let run = Run(steps)
        return self.planner(name, [Baseline(run, run)]).trials
            .compactMap { run.index(of: $0.injections[0].target) }.sorted()
    }

    private static func indexQuery(_ state: JSONValue) -> Step {
        query("").with {
            ($0.parts[0].index, $0.parts[0].attributes) = ("gsi", item(["state": state]))
        }
    }

    /// Each request follows ``write``, and has the effects that apply to it.
    private static let requests: [(Step, String)] = [
        (getItem("cart"), "stale-read failover"),
        (getItem("cart").consistent, "failover"),
        (getItem("other"), ""),
        (getItem("cart").table("archive"), ""),
        (query("cart"), "stale-read short-page failover"),
        (query("cart").consistent, "short-page failover"),
        (query("other"), ""),
        (query("cart").table("archive"), ""),
        (indexQuery("open"), "stale-index short-page failover"),
        (indexQuery("paid"), ""),
        (Step("BatchGetItem", .get, ["cart", "other"]), "stale-read unprocessed failover"),
        (deleteItem("cart"), "lost-response late-write transaction-conflict failover"),
        (putItem("other"), "lost-response late-write transaction-conflict"),
        (batchWrite("a", "b"), "lost-response late-write unprocessed"),
        (batchWrite("a"), "lost-response late-write"),
        (
            Step("TransactWriteItems", .put, ["a", "b"]),
            "lost-response late-write transaction-conflict"
        ),
        (Step("GetRecords", .get, []), "expired-iterator"),
    ]

    @Test("a request gets the effects that apply to it", arguments: requests.indices)
    func effects(row: Int) {
        let (step, expected) = Self.requests[row]
        let names = [
            "lost-response", "late-write", "stale-read", "stale-index", "unprocessed", "short-page",
            "transaction-conflict", "expired-iterator", "failover",
        ]
        func applies(_ name: String) -> Bool {
            self.targets(of: name, [Self.write, step.line(2)]).contains(1)
        }
        check(names.filter(applies).joined(separator: " "), is: expected)
        check(["error", "throttle", "delay"].filter { !applies($0) }, is: [])
    }

    @Test("a write that changes nothing cannot be lost or missed") func writesWithoutChange() {
        check(self.targets(of: "lost-response", [Self.write.rejected]), is: [])
        check(self.targets(of: "stale-read", [deleteItem("cart"), getItem("cart")]), is: [])
    }

    @Test("a query can miss the write that removed an item from its result") func removedItem() {
        let steps = [
            Self.write.inSetup, putItem("cart", ["state": "paid"]), Self.indexQuery("open"),
        ]
        check(self.targets(of: "stale-index", steps), is: [2])
    }

    @Test("fixtures and test code get no faults, and their data count as replicated")
    func testCode() {
        let steps = [
            putItem("a").inSetup, putItem("b").byTest, getItem("a"), getItem("b"), putItem("c"),
            getItem("c").byTest, deleteItem("c").inTeardown,
        ]
        check(self.targets(of: "lost-response", steps), is: [4])
        check(self.targets(of: "stale-read failover", steps), is: [])
        let baseline = Baseline(Run(steps), Run(steps))
        check(self.planner("error", [baseline]).testCodeRequests, is: 4)
        let lost = Effect.request(.lostResponse)
        var all = Planner(effects: [lost], isExplicit: false, includesTestCode: true, seed: 1)
        all.add(test: nil, Baseline(putItem("b").byTest, deleteItem("b")))
        check(all.trials.count, is: 2)
    }

    @Test("a failover holds back the latest write to the request's item") func heldWrite() {
        let test = Baseline(putItem("cart"), Self.write, putItem("other"), getItem("cart"))
        let ids = test.first.exchanges.map(\.id)
        let injections = self.planner("failover stale-read", [test]).trials.flatMap(\.injections)
        let expected: Set = [
            Injection(effect: .failover, target: ids[1], heldFrom: ids[0]),
            Injection(effect: .failover, target: ids[3], heldFrom: ids[1]),
            Injection(effect: .request(.staleRead), target: ids[3]),
        ]
        check(Set(injections), is: expected)
    }

    @Test("active-active diverts a later statement, or a write if there are no call sites")
    func activeActive() {
        let steps = [Self.write, getItem("cart"), getItem("cart").statement(2), deleteItem("cart")]
        check(self.targets(of: "active-active", steps), is: [2])
        check(self.targets(of: "active-active", steps.map(\.withoutSite)), is: [3])
    }

    @Test("a late write waits for the next write only if the user names the effect")
    func lateWrite() {
        for named in [false, true] {
            let planner = self.planner(
                "late-write",
                [Baseline(Self.write, deleteItem("cart"))],
                named: named
            )
            check(planner.trials.map { $0.injections[0].isOvertaken }, is: [named, named])
            check(planner.overtakableWrites, is: named ? 0 : 1)
        }
    }

    @Test("duplicate delivery is tried once, in a test that has a trigger and writes")
    func duplicateDelivery() {
        func trials(_ steps: Step..., hasTriggers: Bool) -> Int {
            var run = Run(steps)
            run.hasTriggers = hasTriggers
            return self.planner("duplicate-delivery", [Baseline(run, run)]).trials.count
        }
        check(trials(Self.write, deleteItem("cart"), hasTriggers: true), is: 1)
        check(trials(Self.write, hasTriggers: false), is: 0)
        check(trials(getItem("cart"), hasTriggers: true), is: 0)
    }

    @Test("a request that only one baseline run sent is left out") func unstableRequest() {
        let test = Baseline(Self.write, deleteItem("cart"), second: [putItem("other")])
        let planner = self.planner("lost-response", [test])
        check(planner.trials.map { $0.injections[0].target.operation }, is: ["PutItem"])
        check(planner.unstableRequests, is: 1)
    }

    @Test("of a loop's requests, only the first and the last are tried") func loop() {
        let loop = (0..<5).map { putItem("line#\($0)") }
        check(self.targets(of: "lost-response", loop), is: [0, 4])
        let planner = self.planner("lost-response", [Baseline(Run(loop), Run(loop))])
        check(planner.duplicateTrials, is: 3)
        let lines = (0..<3).map { loop[$0].line($0) }
        check(self.targets(of: "lost-response", lines), is: [0, 1, 2])
        let statements = (0..<3).map { loop[$0].statement($0) }
        check(self.targets(of: "lost-response", statements), is: [0, 1, 2])
    }

    @Test("without call sites, key patterns tell loops apart") func loopWithoutSites() {
        let keys = ["a#1", "a#2", "a#3", "b#1", "a#4", "a#5", "a#6"]
        let targets = self.targets(of: "lost-response", keys.map { putItem($0).withoutSite })
        check(targets.filter { (2...4).contains($0) }, is: [3])
    }

    @Test("a routine effect is tried once per call site, unless the user names it")
    func routineEffects() {
        let tests = [Baseline(Self.write), Baseline(Self.write), Baseline(Self.write.line(2))]
        check(self.planner("throttle", tests).trials.count, is: 2)
        check(self.planner("throttle", tests).duplicateTrials, is: 1)
        check(self.planner("throttle", tests, named: true).trials.count, is: 3)
    }

    @Test("every call site gets the productive effects before repeats and routine effects")
    func order() {
        let tests = [Baseline(Self.write, query("cart")), Baseline(Self.write)]
        for seed: UInt64 in 1...8 {
            let names = "throttle short-page stale-read lost-response"
            let trials = self.planner(names, tests, seed: seed).trials
            check(
                trials.map { $0.injections[0].effect.name }.joined(separator: " "),
                is: "lost-response stale-read short-page lost-response throttle throttle"
            )
        }
    }

    @Test("the seed decides the order of equal trials") func seeds() {
        let tests = Array(repeating: Baseline(Self.write), count: 12)
        let orders = [1, 1, 2].map { self.planner("lost-response", tests, seed: $0).trials }
        check([orders[0] == orders[1], orders[0] == orders[2]], is: [true, false])
    }

    @Test("a pair has single-region faults on two requests of one test") func pairs() {
        let tests = [Baseline(Self.write, getItem("cart")), Baseline(deleteItem("cart"))]
        var planner = self.planner("lost-response stale-read throttle delay failover", tests)
        let pairs = planner.pairs(of: planner.trials, perTest: 100).map { pair in
            "\(pair.test ?? ""): "
                + pair.injections.map(\.effect.name).sorted().joined(separator: " ")
        }
        let expected = [
            "0: lost-response stale-read", "0: lost-response throttle", "0: stale-read throttle",
            "0: throttle throttle",
        ]
        check(pairs.sorted(), is: expected)
        let long = Run((0..<6).map { putItem("cart").line($0) })
        planner = self.planner("lost-response", [Baseline(long, long), Baseline(long, long)])
        check(planner.pairs(of: planner.trials, perTest: 4).count, is: 8)
    }
}
