import Primitives

/// A server that got more calls than it can serve, and the reason.
///
/// Rates are calls per second: production's for a server with a `capacity`, or else the run's.
public struct OverloadFinding: Codable, Equatable, Sendable {
    public enum Trigger: String, Codable, Sendable {
        /// The load exceeded the capacity before anything failed.
        case usualLoad = "usual-load"
        case failover, surge
        /// First attempts never exceeded the capacity.
        case retries
    }

    /// The rates at a server that only retries kept overloaded after the heal.
    public struct Storm: Codable, Equatable, Sendable {
        public var region: String
        public var capacity, firstAttempts, attempts: Double
    }

    public var service: String?
    public var region: String
    public var trigger: Trigger
    public var capacity: Double
    /// Whether the capacity is the service's own limit, as its responses showed it.
    public var isMeasured: Bool
    public var sheds: Bool
    /// The highest rate of calls without retries.
    public var demand: Double
    public var storm: Storm?
    /// The longest wait for a turn, or for a response if the capacity is measured.
    public var longestWaitSeconds: Double
    /// The calls whose customers had left before their answer, and those that were shed.
    public var lateCalls, shedCalls: Int
    /// The calls that failed on all servers: because of a queue, and for any reason.
    public var harmedCalls, failedCalls: Int

    /// The retries of the calls that fail until customers have moved arrive on top of the demand.
    public static let reserve = 1.1

    /// A capacity that would have been enough.
    public var sufficientCapacity: Double {
        guard self.trigger == .retries, let storm = self.storm else {
            return self.demand * Self.reserve
        }
        return self.demand * storm.attempts / max(1, storm.firstAttempts)
    }
}

extension LoadAnalysis {
    /// A shorter period after the failback shows only the last retries of the outage.
    private static let stormLengthMin: Nanoseconds = .seconds(5)
    /// The measured capacity of a service is uncertain by about this factor.
    private static let measurementError = 1.05
    /// The fewest responses of a busy service from which its capacity is measured.
    private static let busyResponsesMin = 20
    /// A shorter wait can come from the machine.
    private static let waitMin: Nanoseconds = .milliseconds(100)

    /// The server that was overloaded first; nil if the records show no overload.
    public var overload: OverloadFinding? {
        let capacities = self.log.servers.indices.map(self.capacity)
        let storm = self.log.servers.indices.compactMap { index in
            capacities[index].flatMap { self.findStorm(on: index, capacity: $0) }
                .map { (server: index, rates: $0) }
        }.max { $0.rates.attempts / $0.rates.capacity < $1.rates.attempts / $1.rates.capacity }
        let findings = self.log.servers.indices.compactMap { index in
            capacities[index].map { self.describeServer(index, capacity: $0) }
        }
        // Health checks can move a storm to the other regions, which are then overloaded too.
        var first = findings.filter { $0.finding.trigger != .retries }.min { $0.onset < $1.onset }
        if first == nil, let storm { first = findings.first { $0.server == storm.server } }
        if first?.finding.trigger != .usualLoad { first?.finding.storm = storm?.rates }
        return first?.finding
    }

    /// A limit of the service's own applies to the run's calls, whatever they stand for.
    private func unit(of server: Int) -> Double {
        self.log.servers[server].limits == nil ? 1 : self.log.weight
    }

    private func capacity(of server: Int) -> Double? {
        self.log.servers[server].limits.map { Double($0.capacity) }
            ?? self.measureCapacity(of: server)
    }

    private func describeServer(_ index: Int, capacity: Double)
        -> (server: Int, onset: Nanoseconds, finding: OverloadFinding)
    {
        let server = self.log.servers[index]
        let (demand, isMeasured) = (self.demand(on: server), server.limits == nil)
        let toUnit = self.unit(of: index) / self.log.weight
        let limit = capacity * (isMeasured ? Self.measurementError : 1) / toUnit
        let trigger: OverloadFinding.Trigger =
            demand.beforeDisturbances > limit
            ? .usualLoad
            : demand.outsideSurges > limit ? .failover : demand.overall > limit ? .surge : .retries
        let calls = self.log.calls.filter { $0.server == index && $0.start < self.until }
        let isLate = { (call: LoadLog.Call) in
            call.outcome == .abandoned && call.wait.map { $0 > Self.waitMin } ?? call.isAnsweredLate
        }
        let late = calls.filter(isLate)
        let shed = calls.filter { $0.outcome == .shed }
        let waits = calls.compactMap { isMeasured ? $0.responseTime : $0.wait }
        let finding = OverloadFinding(
            service: server.service,
            region: server.region,
            trigger: trigger,
            capacity: capacity,
            isMeasured: isMeasured,
            sheds: server.limits?.shedAfter != nil,
            demand: demand.overall * toUnit,
            longestWaitSeconds: Double(waits.max() ?? 0) / 1e9,
            lateCalls: late.count,
            shedCalls: shed.count,
            harmedCalls: self.log.calls.count { isLate($0) || $0.outcome == .shed },
            failedCalls: self.log.calls.count {
                $0.start < self.until && ![.open, .served].contains($0.outcome)
            }
        )
        return (index, min(late.first?.start ?? .max, shed.first?.start ?? .max), finding)
    }

    /// Returns the rates after the failback if only the retries exceeded the capacity.
    private func findStorm(on index: Int, capacity: Double) -> OverloadFinding.Storm? {
        guard let healedAt = self.healedAt, let recovery = self.recovery else { return nil }
        let start = healedAt + self.log.failbackTime
        var end = self.until
        if case .recovered(let time) = recovery { end = healedAt + time }
        // Customers who stop retrying by themselves leave a backlog that drains for much longer.
        if self.log.retryExhaustionTime > 0 { end = min(end, start + 2 * Self.stormLengthMin) }
        guard end >= start + Self.stormLengthMin else { return nil }
        let server = self.log.servers[index]
        let perSecond = self.unit(of: index) * 1e9 / Double(end - start)
        let calls = self.log.calls.filter { $0.server == index && (start..<end).contains($0.start) }
        let firstAttempts = Double(calls.count { !$0.isRetry }) * perSecond
        let attempts = Double(calls.count) * perSecond
        // Retries that only just fill the capacity keep a backlog from draining too.
        let isFull = attempts * Self.measurementError > capacity
        guard firstAttempts * Self.measurementError < capacity, isFull,
            attempts > 1.1 * firstAttempts
        else { return nil }
        return .init(
            region: server.region,
            capacity: capacity,
            firstAttempts: firstAttempts,
            attempts: attempts
        )
    }

    /// Returns the rate at which a server answered while calls waited inside it.
    ///
    /// It is nil without evidence of a queue. A service that is merely slow has long responses too,
    /// but they neither grow nor come with rejections.
    private func measureCapacity(of index: Int) -> Double? {
        let server = self.log.servers[index]
        let usual = self.log.calls.filter {
            $0.start < self.firstDisturbance
                && self.log.servers[$0.server].service == server.service
        }.compactMap(\.responseTime).sorted()
        guard !usual.isEmpty else { return nil }
        let slow = usual[usual.count / 4] * 3 / 2 + Self.waitMin
        let faults = self.disturbances.filter { $0.regions.contains(server.region) }
        let calls = self.log.calls.filter { call in
            call.server == index
                && !faults.contains { call.start <= $0.end ?? .max && $0.start <= call.end ?? .max }
        }
        let answers = calls.compactMap { call in
            call.responseTime.map { (start: call.start, end: call.start + $0) }
        }.sorted { $0.end < $1.end }
        let busy = zip(answers, answers.dropFirst()).filter { previous, answer in
            answer.end - answer.start > slow && answer.start < previous.end
        }
        guard busy.count >= Self.busyResponsesMin else { return nil }
        let times = busy.map { $1.end - $1.start }.sorted()
        let hasGrown = times[times.count - 1] >= 2 * times[0] && times[0] < 2 * slow
        let period = busy[0].0.end...busy[busy.count - 1].1.end
        let rejections = calls.count { $0.outcome == .failed && period.contains($0.start) }
        guard hasGrown || 10 * rejections >= busy.count else { return nil }
        return Double(busy.count) * 1e9 / Double(max(1, busy.map { $1.end - $0.end }.reduce(0, +)))
    }
}

extension LoadLog.Call {
    /// The time until the server reported success, in time or too late.
    fileprivate var responseTime: Nanoseconds? {
        guard self.outcome == .served || self.isAnsweredLate, let end = self.end else { return nil }
        return end - min(end, self.start)
    }
}
