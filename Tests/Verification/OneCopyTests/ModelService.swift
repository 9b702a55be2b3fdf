import JSON
import RunReports

/// A service in memory, whose regions replicate by last writer wins.
///
/// Each call is atomic. Its response has the noise of a real one: an ID, a time and its region.
final class ModelService {
    enum Operation: CaseIterable { case put, claim, increment, delete, updateIfPresent, read }

    struct Step {
        var operation: Operation
        var isShared = true
    }

    /// The results of a play without any noise, by the customer and the step.
    struct Results: Hashable {
        var changes: [[Int]: Int] = [:]
        var finals: [[Int?]] = []
    }

    private typealias Store = [Int: (value: Int?, time: Int)]

    let steps: [Step]
    /// Changes a response before the check sees it.
    var distort: (inout Play.Call, Script) -> Void = { _, _ in }
    private var serial = 0
    private var plays: [Int: Play] = [:]

    static let regions = ["us-east-1", "eu-west-1"]
    static let now = 1.8e9

    /// Adds a final read of the shared item and of the customer's own.
    init(_ steps: [Step]) {
        self.steps = steps + [Step(operation: .read), Step(operation: .read, isShared: false)]
    }

    var profile: JourneyProfile {
        var profile = JourneyProfile(
            steps: self.steps.enumerated().map { index, step in
                var result = JourneyProfile.Step(name: "step \(index + 1)")
                result.isChange = step.operation != .read
                result.isFinal = index >= self.steps.count - 2
                return result
            },
            regions: Self.regions
        )
        (profile.hasRivals, profile.placeNames) = (true, Self.regions)
        return profile
    }

    func check(_ profile: JourneyProfile? = nil) -> OneCopyCheck.Results {
        OneCopyCheck(profile ?? self.profile, now: Self.now) { self.play($0).play }.run()
    }

    /// Returns the status, and the value that a read found.
    private func apply(_ call: PlannedCall, to store: inout Store) -> (status: Int, value: Int?) {
        let step = self.steps[call.step]
        let key = step.isShared ? -1 : call.customer == Caller.rival ? 1 : 0
        let (old, own) = (store[key]?.value, 100 * (call.customer + 1) + 10 * call.step)
        self.serial += 1
        switch step.operation {
        case .read: return (old == nil ? 404 : 200, old)
        case .claim where old != nil: return (409, nil)
        case .updateIfPresent where old == nil: return (404, nil)
        case .put, .claim, .updateIfPresent: store[key] = (own, self.serial)
        case .increment: store[key] = ((old ?? 0) + 1, self.serial)
        case .delete: store[key] = (nil, self.serial)
        }
        return (200, nil)
    }

    func play(_ script: Script) -> (play: Play, results: Results) {
        var (play, results) = (Play(), Results())
        var (stores, isHeld) = ([Store(), Store()], false)
        self.serial += 1
        let token = "\(700_000_000 + self.serial)"
        play.tokens = [(token, "shared")]
        play.number = self.serial
        if let earlier = script.recheckedPlay.flatMap({ self.plays[$0] }) {
            return (earlier, results)
        }
        func replicate() {
            let merged = stores[0].merging(stores[1]) { $0.time > $1.time ? $0 : $1 }
            stores = [merged, merged]
        }
        func perform(_ plan: PlannedCall) -> (call: Play.Call, value: Int?) {
            let (status, value) = self.apply(plan, to: &stores[plan.region])
            var call = Play.Call(plan)
            call.status = status
            call.body = [
                "id": .string("id-\(self.serial)"),
                "at": .integer(Int(Self.now) + self.serial / 50),
                "from": .string(Self.regions[plan.region]), "name": .string("name-\(token)"),
                "value": value.map { .integer($0) } ?? .null,
            ]
            if self.steps[plan.step].operation != .read, status == 200 {
                call.requests = [.init { $0.isWrite = true }]
            }
            self.distort(&call, script)
            return (call, value)
        }
        for action in script.actions {
            isHeld = isHeld || action == .holdReplication
            guard case .call(let plan) = action else { continue }
            let call = perform(plan).call
            play.calls.append(call)
            if self.steps[plan.step].operation != .read {
                results.changes[[plan.customer, plan.step]] = call.status
            }
            if !isHeld { replicate() }
        }
        replicate()
        for region in [0, 1] {
            let reads = (0..<script.customerCount).flatMap { customer in
                self.steps.indices.suffix(2).map {
                    perform(PlannedCall(customer: customer, step: $0, region: region))
                }
            }
            play.finals.append(reads.map(\.call))
            results.finals.append(reads.map(\.value))
        }
        play.earlyFinals = play.finals
        self.plays[play.number] = play
        return (play, results)
    }

    /// Returns the results of every order of two callers' calls on one copy, by exhaustive search.
    func serialResults(of calls: [PlannedCall], customerCount: Int) -> Set<Results> {
        func search(_ queues: [[PlannedCall]], _ store: Store, _ results: Results) -> Set<Results> {
            let open = queues.indices.filter { !queues[$0].isEmpty }
            guard !open.isEmpty else {
                let values = (0..<customerCount).flatMap { [store[-1]?.value, store[$0]?.value] }
                return [Results(changes: results.changes, finals: [values, values])]
            }
            return open.reduce(into: []) { all, index in
                var (queues, store, results) = (queues, store, results)
                let call = queues[index].removeFirst()
                results.changes[[call.customer, call.step]] = self.apply(call, to: &store).status
                all.formUnion(search(queues, store, results))
            }
        }
        let changes = calls.filter { self.steps[$0.step].operation != .read }
        return search(changes.groupedInOrder(by: \.customer), [:], Results())
    }
}
