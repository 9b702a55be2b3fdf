import Primitives

/// A service with a copy in each region, behind a router.
///
/// Each flow of customers uses one route.
public struct Deployment: Sendable {
    enum Identifiers { case none, numbers, hashes, words }

    var identifiers: Identifiers
    /// Whether the query names the operation, so that all flows share a path.
    var namesOperationInQuery: Bool
    var successStatus: Int
    /// The status after a DynamoDB error.
    ///
    /// A service that hides errors returns ``successStatus``.
    var errorStatus: Int
    /// The share of the calls for the static page that rightly get 404.
    var missingShare: Double
    /// The time that health checks and cached records need to move customers.
    var routingDelay: Seconds
    /// Whether the health check fails while DynamoDB does.
    var checksDatabase: Bool
    var startupTime: Seconds
    /// For this long after the first fault, a copy rejects the other region's customers' writes.
    var promotionTime: Seconds
    /// Whether every call is a POST to one path, as with GraphQL.
    var hasOnePath: Bool
    /// The number of customers of each flow in each location.
    var customerCount: Int
    /// The time over which the customers' DNS caches expire.
    var ttl: Seconds
    /// The time for which a connection stays with its region.
    var keepAlive: Seconds
    var roundTrip: Seconds
    /// Whether an operator moves the customers, and never moves them back.
    var hasOperator: Bool
    /// Whether the standby's copy forwards writes to the primary's.
    var forwardsWrites: Bool
    /// The number of logins and event streams, which customers open once at the start.
    var sessionCount: Int
    /// Whether Atoll plays the first flow as a journey, if that flow has a schedule.
    var playsJourneys: Bool

    init(using random: inout SplitMix64) {
        self.identifiers = random.pick(.none, .numbers, .hashes, .words)
        self.namesOperationInQuery = random.chance(0.1)
        self.successStatus = random.pick(200, 200, 201, 303)
        self.errorStatus = random.pick(500, 500, 503, 503, 302, 403, 404, self.successStatus)
        self.missingShare = random.pick(0, 0, 0.1)
        self.routingDelay = random.between(0.3, 5)
        self.checksDatabase = random.chance(0.5)
        self.startupTime = random.between(0.1, 2)
        self.promotionTime = random.chance(0.6) ? 0 : random.between(1, 8)
        self.hasOnePath = random.chance(0.15)
        self.customerCount = random.pick(1, 4, 16)
        self.ttl = random.pick(0, 1, 3)
        self.keepAlive = random.pick(0, 0, 0, 2, 3_600)
        self.roundTrip = random.pick(0, 0.07)
        self.hasOperator = random.chance(0.2)
        self.forwardsWrites = random.chance(0.1)
        self.sessionCount = random.pick(0, 0, 1, 10)
        self.playsJourneys = random.chance(0.6)
    }
}

extension Scenario {
    /// Draws an application behind a router.
    ///
    /// Its background flows are the services' own requests.
    public init(routedSeed seed: UInt64) {
        self.init(seed: seed, rateMax: 200)
        var random = SplitMix64(seed: seed &* 977)
        self.deployment = Deployment(using: &random)
        let page = Flow.Step(kind: .get, table: 0)
        for index in self.flows.indices {
            guard self.flows[index].role == .customers else {
                self.flows[index].policy = .givesUp
                continue
            }
            // The router fails over for the customers, who at most pause after an error.
            self.flows[index].policy = random.pick(.givesUp, .givesUp, .givesUp, .opensBreaker)
            self.flows[index].failsBack = true
            self.flows[index].timeout = random.pick(0.5, 1, 2, 5, 60)
            let write = Array(self.flows[index].steps.suffix(1))
            self.flows[index].steps =
                index == 0 ? write : random.pick(write, [page], [page] + write)
        }
        // A probe that checks the body sees the errors that a status hides.
        if self.probe != .none {
            (self.probe, self.flows[0].policy, self.flows[0].timeout) = (.honest, .givesUp, 1)
        }
        if self.probe == .none { self.deployment?.playsJourneys = false }
        if self.deployment?.playsJourneys == true {
            self.probe = .none
            if random.chance(0.7) { self.flows[0].steps.append(page) }
        }
        if random.chance(0.15), self.deployment?.hasOnePath == false,
            self.deployment?.namesOperationInQuery == false
        {
            self.addSlowFlow(using: &random)
        }
        for index in self.faults.indices where self.faults[index].until != nil && random.chance(0.3)
        {
            let kinds: [Fault.Kind] = [.copy("kill"), .copy("freeze"), .evacuation]
            self.faults[index].kind = kinds[random.index(index == 0 ? 3 : 2)]
        }
    }

    /// Adds a long poll, or a write that always takes 1.5 s.
    private mutating func addSlowFlow(using random: inout SplitMix64) {
        var flow = self.flows[0]
        let isPoll = random.chance(0.5)
        flow.steps = [Flow.Step(kind: isPoll ? .get : .put, table: 0)]
        flow.usualWait = isPoll ? random.between(1, 5) : 1.5
        flow.workers = isPoll ? 3 : nil
        flow.policy = .givesUp
        flow.timeout += flow.usualWait
        self.flows.append(flow)
    }
}
