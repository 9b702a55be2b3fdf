/// One call of a script.
public struct PlannedCall: Hashable, Sendable {
    /// Another call, which runs while one of this call's requests waits.
    public struct Rival: Hashable, Sendable {
        /// The position of the request that waits, counted from 1.
        public var request: Int
        public var customer: Int
        public var step: Int
        public var region: Int
    }

    /// The number of a ``Caller``.
    public var customer: Int
    public var step: Int
    public var region: Int
    /// Whether the customer never sees the response.
    public var isHidden = false
    /// The position of the write that fails, counted from 1.
    public var failingWrite: Int?
    /// Whether the copy is killed before it learns that ``failingWrite`` has failed.
    public var killsCopy = false
    public var rival: Rival?

    public init(customer: Int, step: Int, region: Int) {
        self.customer = customer
        self.step = step
        self.region = region
    }
}

/// The calls and faults of one play, which uses new values for all placeholders.
///
/// Replication is delivered after each call until the script holds it, and again at the end.
public struct Script: Hashable, Sendable {
    public enum Action: Hashable, Sendable {
        case call(PlannedCall)
        case holdReplication
        case holdIndexes
        /// Keeps each copy from reaching the other regions, until the calls have ended.
        case cutCopies
        /// Delivers the held changes to a region, except those of one item.
        ///
        /// The items count from 0, in the order of their tables and keys.
        case deliver(region: Int, exceptItem: Int)
    }

    /// The time that a play waits for the application's background work.
    public enum Wait: Sendable {
        case usual
        /// Several times as long, to confirm a finding.
        case long
        /// As ``long``, and the final reads wait until caches may have expired.
        case untilExpiry
        /// The final reads happen twice: at once, and as with ``untilExpiry``.
        case drift
    }

    public var actions: [Action]
    /// The number of customers whose final reads are made.
    public var customerCount: Int
    /// The region of a reference, which also makes the final reads before anything replicates.
    public var onlyRegion: Int?
    public var wait = Wait.usual
    /// Whether each region's functions and workers finish before the others' changes arrive.
    public var hasSimultaneousWork = false
    /// The seconds that pass after the calls, and before the held changes are delivered.
    public var idleSeconds: Int?
    /// The ``Play/number`` of an earlier play, whose final reads are all that this one makes.
    public var recheckedPlay: Int?

    init(_ actions: [Action], customerCount: Int = 1) {
        self.actions = actions
        self.customerCount = customerCount
    }

    /// Plays calls in their order on one region's copy.
    init(reference calls: [PlannedCall], in region: Int, customerCount: Int) {
        let moved = calls.map { call in
            var moved = PlannedCall(customer: call.customer, step: call.step, region: region)
            moved.isHidden = call.isHidden
            return Action.call(moved)
        }
        self.init([.holdReplication] + moved, customerCount: customerCount)
        self.onlyRegion = region
    }

    /// Makes the final reads of an earlier play again.
    init(rechecking play: Play) {
        self.init([], customerCount: play.script?.customerCount ?? 1)
        self.recheckedPlay = play.number
    }

    /// Plays a whole journey in one region, with replication running.
    public init(journeyOf stepCount: Int, in region: Int) {
        self.init((0..<stepCount).map { .call(PlannedCall(customer: 0, step: $0, region: region)) })
    }

    var calls: [PlannedCall] {
        self.actions.compactMap { if case .call(let call) = $0 { call } else { nil } }
    }

    /// Whether a rival, a second device or one of the others calls too.
    var hasSecondCaller: Bool {
        self.calls.contains { $0.customer != Caller.customer || $0.rival?.customer ?? 0 != 0 }
    }

    var hasRetry: Bool { self.calls.contains(where: \.isHidden) }

    var deliversPart: Bool {
        self.actions.contains { if case .deliver = $0 { true } else { false } }
    }

    func waiting(_ wait: Wait) -> Script {
        var script = self
        script.wait = wait
        return script
    }
}

/// Returns the first `limit` merges of two lists that keep the order within each.
func interleavings<Element>(_ left: ArraySlice<Element>, _ right: ArraySlice<Element>, limit: Int)
    -> [[Element]]
{
    guard limit > 0 else { return [] }
    guard let first = left.first, let second = right.first else { return [Array(left + right)] }
    let leftFirst = interleavings(left.dropFirst(), right, limit: limit).map { [first] + $0 }
    let rightFirst = interleavings(left, right.dropFirst(), limit: limit - leftFirst.count)
    return leftFirst + rightFirst.map { [second] + $0 }
}

extension JourneyProfile {
    /// Groups one customer's calls, so that each read which nothing depends on follows its call.
    ///
    /// Such a read cannot change a lasting outcome, so its place in an order does not matter.
    func units(of calls: [PlannedCall]) -> [[PlannedCall]] {
        var units: [[PlannedCall]] = []
        for call in calls {
            let step = self.steps[call.step]
            if units.isEmpty || step.isChange || step.savesValues { units.append([]) }
            units[units.count - 1].append(call)
        }
        return units
    }
}
