import JSON
import RunReports
import Testing

/// A service whose one call stores an item and responds, as each test defines it.
private final class ItemService {
    struct Effect {
        var key: String
        var item: [String: JSONValue]
        var response: JSONValue
    }

    /// Gets the items that the call's region has, the region, and the caller's own number.
    let perform: ([String: [String: JSONValue]], Int, String) -> Effect
    let regions: [String]
    /// Whether items outlast their play, as they do for a service that issues its own IDs.
    var keepsItems = false
    private var store: [String: [String: JSONValue]] = [:]
    private var keys: [Int: [String]] = [:]
    private var serial = 700_000_000

    init(
        regions: [String] = ["a", "b"],
        perform: @escaping ([String: [String: JSONValue]], Int, String) -> Effect
    ) {
        (self.regions, self.perform) = (regions, perform)
    }

    func check() -> OneCopyCheck.Results {
        var (write, read) = (JourneyProfile.Step(name: "POST"), JourneyProfile.Step(name: "GET"))
        (write.isChange, read.isFinal) = (true, true)
        var profile = JourneyProfile(steps: [write, read], regions: self.regions)
        profile.hasRivals = true
        return OneCopyCheck(profile, now: ModelService.now, player: self.play).run()
    }

    private func read(_ plan: PlannedCall, key: String) -> Play.Call {
        var call = Play.Call(plan)
        (call.status, call.body) = (200, self.store[key]?["owner"] ?? .null)
        return call
    }

    private func play(_ script: Script) -> Play {
        var play = Play()
        self.serial += 2
        play.number = script.recheckedPlay ?? self.serial
        let names = (0...1).map { "\(play.number + $0)" }
        play.tokens = [(names[0], "n of A"), (names[1], "n of B")]
        if !self.keepsItems, script.recheckedPlay == nil {
            self.store = self.store.filter { $0.value["owner"] != nil }
        }
        let earlier = self.keepsItems ? self.store : [:]
        var views = self.regions.map { _ in earlier }
        var (keys, isHeld) = (self.keys[play.number] ?? ["", ""], false)
        for action in script.actions {
            isHeld = isHeld || action == .holdReplication
            guard case .call(let plan) = action else { continue }
            let customer = plan.customer == Caller.rival ? 1 : 0
            guard plan.step == 0 else {
                play.calls.append(self.read(plan, key: keys[customer]))
                continue
            }
            let effect = self.perform(views[plan.region], plan.region, names[customer])
            for region in views.indices where !isHeld || region == plan.region {
                views[region][effect.key] = effect.item
            }
            self.store[effect.key] = effect.item
            if plan.customer != Caller.secondDevice { keys[customer] = effect.key }
            let value = JSONValue.object(
                effect.item.sorted { $0.key < $1.key }.map { .init($0, $1) }
            )
            play.items[effect.key] =
                Play.Item(table: "t", source: self.regions[plan.region], timestamp: 1, value: value)
            var call = Play.Call(plan)
            (call.status, call.body) = (201, effect.response)
            call.requests = [
                .init { ($0.operation, $0.table) = ("Query", "t") },
                .init { ($0.table, $0.key, $0.isWrite) = ("t", effect.key, true) },
            ]
            play.calls.append(call)
        }
        self.keys[play.number] = keys
        play.finals = self.regions.indices.map { region in
            (0..<script.customerCount).map {
                self.read(PlannedCall(customer: $0, step: 1, region: region), key: keys[$0])
            }
        }
        play.earlyFinals = play.finals
        return play
    }
}

struct UntimelyEventTests {
    private func lasting(_ results: OneCopyCheck.Results) -> [String] {
        results.findings.filter { $0.class == .lasting }.map(\.anomaly)
    }

    @Test(arguments: [false, true])
    func aStaleCountFailsOnlyIfTheCallStoresIt(isStored: Bool) {
        let service = ItemService { items, _, name in
            let count = items.count + (items[name] == nil ? 1 : 0)
            let item: [String: JSONValue] = [
                "owner": ["S": .string(name)], "place": ["N": .string(isStored ? "\(count)" : "1")],
            ]
            return .init(key: name, item: item, response: ["count": .integer(count)])
        }
        let results = service.check()
        #expect(results.problem == nil)
        #expect(self.lasting(results) == (isStored ? ["write skew"] : []))
        #expect(isStored || results.findings.contains { $0.anomaly == "stale read" })
    }

    @Test(arguments: [[0, 1, 1], [0, 1, 2]])
    func theRecheckFindsIDsThatTwoRegionsIssueInDifferentPlays(offsets: [Int]) {
        var counts = [0, 0, 0]
        let service = ItemService(regions: ["a", "b", "c"]) { _, region, name in
            counts[region] += 1
            let key = "id-\(counts[region] * 10 + offsets[region])"
            return .init(key: key, item: ["owner": ["S": .string(name)]], response: [:])
        }
        service.keepsItems = true
        let results = service.check()
        #expect(results.problem == nil)
        #expect(self.lasting(results).contains("key collision") == (offsets[1] == offsets[2]))
        #expect(self.lasting(results).isEmpty == (offsets[1] != offsets[2]))
    }

    @Test func aSlotThatOneCopyReusesIsNoCollision() {
        var count = 0
        let service = ItemService { _, _, name in
            count += 1
            return .init(
                key: "slot-\(count % 7)",
                item: ["owner": ["S": .string(name)]],
                response: [:]
            )
        }
        service.keepsItems = true
        let results = service.check()
        #expect(self.lasting(results).isEmpty)
        #expect(results.trials.first { $0.kind == .recheck }?.result == .notApplicable)
    }

    @Test func eachTrialHasAtMostOneUntimelyEventAndEveryPairOfRegionsHasRivals() {
        var step = JourneyProfile.Step(name: "POST /")
        (step.isChange, step.requestCount, step.writeCount, step.lifetimes) = (true, 3, 2, [5])
        let other = JourneyProfile.Other(name: "warehouse", steps: 2..<3, earliestPosition: 1)
        var profile = JourneyProfile(
            steps: [step, step, step],
            others: [other],
            regions: ["a", "b", "c"]
        )
        (profile.hasRivals, profile.canCutCopies) = (true, true)
        var pairs: Set<Set<Int>> = []
        let trials = TrialPlanner(profile).ordered
        for trial in trials {
            let calls = trial.script.actions.compactMap { action -> PlannedCall? in
                if case .call(let call) = action { call } else { nil }
            }
            let events =
                calls.count { $0.rival != nil } + calls.count { $0.failingWrite != nil }
                + trial.script.actions.count { $0 == .cutCopies }
                + (trial.script.idleSeconds == nil ? 0 : 1)
            #expect(events <= 1, "\(trial.title)")
            if trial.kind == .rivals { pairs.insert(Set(calls.map(\.region))) }
            let firstOfOther = calls.firstIndex { $0.customer == Caller.firstOther }
            #expect(firstOfOther ?? 1 >= 1, "\(trial.title)")
        }
        #expect(pairs == [[0, 1], [0, 2], [1, 2]])
        let kinds = Set(RunReport.Trial.Kind.allCases).subtracting([.index, .retry])
        #expect(Set(trials.map(\.kind)) == kinds)
    }

    @Test(arguments: [Anomaly.twoWinners, .lostUpdate, .writeSkew, .deleteAgainstUpdate])
    func aFixDoesNotAdviseWhatTheRequestsAlreadyDo(anomaly: Anomaly) {
        for shape in [[], [.unguardedClaim], [.readThenWrite], [.counter], [.conditions]]
            as [Set<Anomaly.Circumstance>]
        {
            let strong = anomaly.fix(given: shape.union([.singleWriter, .strongTable]))
            #expect(!strong.contains("MRSC") && !strong.contains("one region"), "\(strong)")
            #expect(!anomaly.fix(given: shape.union([.transactions])).contains("MRSC"))
        }
        #expect(!anomaly.fix(given: [.counter]).contains("one request"))
    }
}
