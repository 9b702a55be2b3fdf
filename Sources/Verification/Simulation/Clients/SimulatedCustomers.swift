import JSON
public import Overload
public import Primitives

/// A load with queues, retries or surges, which replaces the clients' own during the faults.
public struct CustomerPlan: Codable, Equatable, Sendable {
    public var policy: CustomerPolicy
    /// The requests per second of each region's customers, by rank.
    public var rates: [Int]
    /// All times count from the start of the clients.
    public var surges: [ArrivalSchedule.Surge] = []
    /// The time from the first step to the last heal, after which the run awaits the recovery.
    public var steps: Range<Nanoseconds>?
    public var failbackTime: Nanoseconds = 0

    public init(_ policy: CustomerPolicy, rates: [Int]) {
        (self.policy, self.rates) = (policy, rates)
    }

    static func read(_ json: JSONValue?, regions: Int) throws(ScenarioError) -> CustomerPlan? {
        guard let json else { return nil }
        guard let plan: CustomerPlan = try? json.decoded(), plan.isValid(regions: regions) else {
            throw ScenarioError("\"customers\" needs a rate for each region, and valid limits")
        }
        return plan
    }

    private func isValid(regions: Int) -> Bool {
        self.rates.count == regions && self.rates.allSatisfy((0...100_000).contains)
            && self.rates.contains { $0 > 0 } && (1...1e7).contains(self.policy.weight)
            && self.surges.allSatisfy { (1...100).contains($0.factor) }
            && self.policy.limits.values.allSatisfy { $0.capacity > 0 }
            && self.failbackTime < .seconds(86_400) && self.policy.retryBudget ?? 0 >= 0
            && (self.surges.map(\.period) + [self.steps ?? 0..<0]).allSatisfy {
                $0.upperBound < .max / 4
            }
    }
}

/// What the customers of a ``CustomerPlan`` observed.
public struct CustomerReport: Sendable {
    public struct Attempt: Sendable {
        public var start, end: Nanoseconds
        public var region: Int
        public var isWrite: Bool
        public var result: GeneratedCustomers.AttemptResult
    }

    public var log: LoadLog
    public var attempts: [Attempt]
}

/// Hosts ``GeneratedCustomers`` in virtual time.
final class SimulatedCustomers {
    private let plan: CustomerPlan
    private unowned let clients: SimulatedClients
    private let customers: GeneratedCustomers
    private let began: Nanoseconds
    private var attempts: [CustomerReport.Attempt] = []
    private(set) var isStopped = false

    /// A region without keys of its own never gets a write, so the draws need a limit.
    private static let drawsMax = 1_000

    /// Creates the customers, and starts their requests.
    init(_ plan: CustomerPlan, _ clients: SimulatedClients, seed: UInt64) {
        unowned let world = clients.world
        (self.plan, self.clients, self.began) = (plan, clients, world.now.nanoseconds)
        self.customers = GeneratedCustomers(
            plan.policy,
            regions: world.plan.regions.map(\.name),
            rate: plan.rates.reduce(0, +),
            seed: seed,
            now: { world.now.nanoseconds },
            schedule: { world.schedule(after: $0, $1) }
        )
        for surge in plan.surges {
            self.customers.add(.init(self.shift(surge.period), factor: surge.factor))
        }
        for (home, rate) in plan.rates.enumerated() where rate > 0 {
            let schedule = ArrivalSchedule(rate: rate, surges: plan.surges)
            self.scheduleArrival(in: home, at: 0, schedule: schedule)
        }
    }

    private func shift(_ period: Range<Nanoseconds>) -> Range<Nanoseconds> {
        self.began + period.lowerBound..<self.began + period.upperBound
    }

    var report: CustomerReport {
        var log = self.customers.log
        log.failbackTime = self.plan.failbackTime
        return CustomerReport(log: log, attempts: self.attempts)
    }

    /// Whether the customers must go on, to show whether the load recovers.
    var needsWatching: Bool {
        guard let steps = self.plan.steps.map(self.shift) else { return false }
        let disturbance = Disturbance(start: steps.lowerBound, end: steps.upperBound)
        return LoadAnalysis(self.report.log, disturbances: [disturbance]).needsWatching
    }

    func stop() {
        self.isStopped = true
        self.customers.stop()
    }

    private func scheduleArrival(in home: Int, at time: Nanoseconds, schedule: ArrivalSchedule) {
        let delay = self.began + time - min(self.began + time, self.clients.world.now.nanoseconds)
        self.clients.world.schedule(after: delay) { [unowned self] in
            guard !self.isStopped else { return }
            if let operation = self.drawOperation(in: home) { self.beginRequest(operation) }
            self.scheduleArrival(in: home, at: schedule.arrival(after: time), schedule: schedule)
        }
    }

    private func drawOperation(in home: Int) -> GeneratedOperation? {
        (0..<Self.drawsMax).lazy.map { _ in self.clients.generator.next() }
            .first { $0?.region == home } ?? nil
    }

    private func beginRequest(_ operation: GeneratedOperation) {
        var hasAddress = true
        let transport = GeneratedCustomers.Transport { [unowned self] in
            guard let endpoint = self.clients.globalEndpoint else {
                let time = self.clients.world.now.nanoseconds - self.began
                return self.clients.plan.targetRegion(for: operation.region, after: time)
            }
            let region = endpoint.resolveRegion(for: operation)
            hasAddress = region != nil
            return region ?? operation.region
        } send: { [unowned self] _, region, done in
            guard hasAddress else { return done(.failed) }
            var operation = operation
            operation.region = region
            self.clients.sendForCustomer(operation) { done(Self.classify($0)) }
        } record: { [unowned self] start, region, result in
            let (end, isWrite) = (self.clients.world.now.nanoseconds, !operation.kind.isGet)
            // A real load knows only the home region of a request to a global endpoint.
            let region = self.clients.globalEndpoint == nil ? region : operation.region
            self.attempts.append(
                .init(start: start, end: end, region: region, isWrite: isWrite, result: result)
            )
        }
        self.customers.beginRequest(transport)
    }

    private static func classify(_ outcome: SimulatedClients.RequestOutcome?)
        -> GeneratedCustomers.AttemptResult
    {
        switch outcome {
        case .success, .conditionFailed, .cancelled, .refused(SimulatedClients.conflict): .served
        case .refused("ThrottlingException"): .throttled
        case .refused("ConnectionRefused"): .unreachable
        case .unknown("Timeout"): .timedOut
        case .refused, .unknown, nil: .failed
        }
    }
}
