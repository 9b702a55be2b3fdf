public import Primitives

/// The keys that make generated load behave like customers in front of a fleet.
public struct CustomerPolicy: Codable, Equatable, Sendable {
    public enum Retries: Codable, Equatable, RawRepresentable, Sendable {
        /// So many retries with ``CustomerBackoff``.
        case count(Int)
        /// The AWS SDKs' standard mode, with one client for each request in flight.
        case sdk

        /// Reads `sdk`, or a number of retries.
        public init?(rawValue text: String) {
            if text == "sdk" {
                self = .sdk
            } else if let count = Int(text), (0...CustomerBackoff.retriesMax).contains(count) {
                self = .count(count)
            } else {
                return nil
            }
        }

        public var rawValue: String {
            if case .count(let count) = self { "\(count)" } else { "sdk" }
        }

        public init(from decoder: any Decoder) throws {
            guard let value = Self(rawValue: try String(from: decoder)) else {
                let reason = "retries are sdk or a number"
                throw Swift.DecodingError.dataCorrupted(
                    .init(codingPath: [], debugDescription: reason)
                )
            }
            self = value
        }

        public func encode(to encoder: any Encoder) throws { try self.rawValue.encode(to: encoder) }

        public var attemptsMax: Int {
            if case .count(let retries) = self { retries + 1 } else { SDKRetryQuota.attemptsMax }
        }
    }

    public var retries = Retries.count(0)
    /// The share of a ``RetryBudget``; nil without one.
    public var retryBudget: Double?
    /// The queues, by region.
    public var limits: [String: ServiceQueue.Limits] = [:]
    /// The number of production's requests that each request stands for.
    public var weight = 1.0

    public init() {}
}

/// Decides when generated requests wait, fail and are repeated, in real runs and in simulation.
///
/// The host supplies the clock and the timers, and sends each attempt to DynamoDB.
public final class GeneratedCustomers {
    public enum AttemptResult: Equatable, Sendable {
        /// DynamoDB did the work, or rejected it for a reason that no retry changes.
        case served
        case throttled, failed, shed, timedOut
        /// The region refused the connection, so its fleet is gone too.
        case unreachable
    }

    /// The host's part of one request.
    public struct Transport {
        public typealias Completion = (AttemptResult) -> Void

        /// Returns the index of the region that gets the next attempt.
        let chooseRegion: () -> Int
        /// Sends an attempt that began at some time; it may omit the completion after a timeout.
        let send: (_ start: Nanoseconds, _ region: Int, @escaping Completion) -> Void
        /// Receives every attempt when it has ended, also one that was never sent.
        let record: (_ start: Nanoseconds, _ region: Int, AttemptResult) -> Void

        public init(
            chooseRegion: @escaping () -> Int,
            send: @escaping (Nanoseconds, Int, @escaping Completion) -> Void,
            record: @escaping (Nanoseconds, Int, AttemptResult) -> Void
        ) {
            (self.chooseRegion, self.send, self.record) = (chooseRegion, send, record)
        }
    }

    /// One request, through all its attempts.
    private final class Request {
        let transport: Transport
        let work: Int
        var quota: SDKRetryQuota
        var attempts = 0
        /// The attempt in flight, and its index in the log.
        var call: (value: LoadLog.Call, index: Int)?

        init(_ transport: Transport, work: Int, quota: SDKRetryQuota) {
            (self.transport, self.work, self.quota) = (transport, work, quota)
        }
    }

    /// How long a customer waits for each attempt.
    public static let timeout: Nanoseconds = .seconds(1)

    public private(set) var log: LoadLog
    /// Without the log, the customers can run for ever.
    public var keepsLog = true
    private let policy: CustomerPolicy
    private let readClock: () -> Nanoseconds
    private let schedule: (_ delay: Nanoseconds, @escaping () -> Void) -> Void
    private var queues: [ServiceQueue?]
    private var budget: RetryBudget?
    /// The SDK clients without a request; the most recently used is last.
    private var idleQuotas: [SDKRetryQuota] = []
    private var random: SplitMix64
    private var isStopped = false

    /// Creates the customers of all regions, who together send `rate` requests per second.
    public init(
        _ policy: CustomerPolicy,
        regions: [String],
        rate: Int,
        seed: UInt64,
        now: @escaping () -> Nanoseconds,
        schedule: @escaping (Nanoseconds, @escaping () -> Void) -> Void
    ) {
        self.log = LoadLog(
            servers: regions.map { .init(service: nil, region: $0, limits: policy.limits[$0]) }
        )
        self.log.schedule = ArrivalSchedule(rate: rate)
        self.log.weight = policy.weight
        if policy.retries == .sdk { self.log.retryExhaustionTime = SDKRetryQuota.exhaustionTime }
        (self.policy, self.readClock, self.schedule) = (policy, now, schedule)
        // The customers of all regions can arrive at the same instant.
        let burst = policy.weight * Double(regions.count - 1)
        self.queues = regions.map { policy.limits[$0].map { ServiceQueue($0, burst: burst) } }
        self.budget = policy.retryBudget.map { RetryBudget(share: $0, rate: rate) }
        self.random = SplitMix64(seed: seed)
    }

    /// Records a surge; the host begins the additional requests.
    public func add(_ surge: ArrivalSchedule.Surge) { self.log.schedule?.surges.append(surge) }

    /// Begins no more attempts; a request that would have been repeated stays open in the log.
    public func stop() { self.isStopped = true }

    public func beginRequest(_ transport: Transport) {
        var quota = self.idleQuotas.popLast() ?? SDKRetryQuota()
        quota.beginRequest()
        if self.keepsLog { self.log.works.append(.init(start: self.readClock())) }
        self.beginAttempt(of: Request(transport, work: self.log.works.count - 1, quota: quota))
    }

    private func beginAttempt(of request: Request) {
        guard !self.isStopped else { return }
        let (start, region) = (self.readClock(), request.transport.chooseRegion())
        var call = LoadLog.Call(start: start, work: request.work, server: region)
        call.isRetry = request.attempts > 0
        call.wait = self.queues[region]?.admit(weight: self.policy.weight, at: start)
        request.attempts += 1
        request.call = (call, self.log.calls.count)
        if self.keepsLog { self.log.calls.append(call) }
        let attempt = request.attempts
        let finish = { (result: AttemptResult) in
            if request.attempts == attempt { self.finishAttempt(of: request, result: result) }
        }
        guard let wait = self.queues[region] == nil ? 0 : call.wait else { return finish(.shed) }
        self.schedule(Self.timeout) { finish(.timedOut) }
        if wait == 0 {
            request.transport.send(start, region, finish)
        } else if wait < Self.timeout {
            self.schedule(wait) { request.transport.send(start, region, finish) }
        }
    }

    private func finishAttempt(of request: Request, result: AttemptResult) {
        guard let (call, index) = request.call.take() else { return }
        request.transport.record(call.start, call.server, result)
        // A region that does not respond at all has no fleet whose queue could grow.
        if result == .unreachable || result == .timedOut && call.wait ?? 0 < Self.timeout / 2 {
            self.queues[call.server]?.clear()
        }
        if result == .served {
            self.budget?.recordSuccess()
            request.quota.recordSuccess()
        }
        let pause = result == .served ? nil : self.spendRetry(of: request, after: result)
        if let pause {
            self.schedule(pause) { self.beginAttempt(of: request) }
        } else {
            self.idleQuotas.append(request.quota)
        }
        guard self.keepsLog else { return }
        self.log.calls[index].outcome =
            switch result {
            case .served: .served
            case .shed: .shed
            case .timedOut: .abandoned
            case .throttled, .failed, .unreachable: .failed
            }
        guard pause == nil else { return }
        let start = self.log.works[request.work].start
        self.log.works[request.work].outcome = result == .served ? .served : .failed(at: start)
    }

    /// Returns the pause before the next attempt; nil if none follows.
    private func spendRetry(of request: Request, after result: AttemptResult) -> Nanoseconds? {
        switch self.policy.retries {
        case .count(let retries):
            guard request.attempts <= retries, self.budget?.spendRetry() ?? true else { return nil }
            return CustomerBackoff.pause(afterAttempts: request.attempts)
        case .sdk:
            var quota = request.quota
            let longest =
                quota.spendRetry(afterAttempts: request.attempts, isThrottled: result == .throttled)
            guard let longest, self.budget?.spendRetry() ?? true else { return nil }
            request.quota = quota
            return self.random.next(below: longest)
        }
    }
}
