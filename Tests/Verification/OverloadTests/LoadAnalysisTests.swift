import Overload
import Primitives
import Testing

/// Two regions with generated customers; the first is down from 5 s on, and they move at once.
private final class Failover {
    private var now: Nanoseconds = 0
    /// The timers, with the next one last.
    private var timers: [(at: Nanoseconds, task: () -> Void)] = []
    private let outage: Range<Nanoseconds>
    private(set) var analysis = LoadAnalysis(LoadLog(servers: []), disturbances: [])

    private static let rate = 20

    init(production: Int, outage: UInt64 = 20, configure: (inout CustomerPolicy) -> Void) {
        self.outage = .seconds(5)..<Nanoseconds.seconds(5 + outage)
        var policy = CustomerPolicy()
        policy.retries = .count(3)
        policy.limits = ["a": .init(capacity: 1_000), "b": .init(capacity: 1_000)]
        policy.weight = Double(production) / Double(Self.rate)
        configure(&policy)
        let customers = GeneratedCustomers(policy, regions: ["a", "b"], rate: Self.rate, seed: 1) {
            [unowned self] in
            self.now
        } schedule: { [unowned self] delay, task in
            let time = self.now + delay
            let index = self.timers.indices.binarySearchFirst { self.timers[$0].at <= time }
            self.timers.insert((time, task), at: index)
        }
        let fault = Disturbance(start: self.outage.lowerBound, end: self.outage.upperBound)
        for number in 0... {
            self.advance(to: .seconds(UInt64(number)) / UInt64(Self.rate))
            customers.beginRequest(self.makeTransport(home: number % 2))
            guard number.isMultiple(of: 5 * Self.rate), self.now > self.outage.upperBound else {
                continue
            }
            self.analysis = LoadAnalysis(customers.log, disturbances: [fault])
            if !self.analysis.needsWatching { break }
        }
        self.timers = []
    }

    private func advance(to time: Nanoseconds) {
        while let next = self.timers.last, next.at <= time {
            self.timers.removeLast()
            self.now = next.at
            next.task()
        }
        self.now = time
    }

    private func makeTransport(home: Int) -> GeneratedCustomers.Transport {
        .init { [unowned self] in
            self.outage.contains(self.now) ? 1 : home
        } send: { _, _, done in
            done(.served)
        } record: { _, _, _ in
        }
    }

    var recoverySeconds: Double? {
        if case .recovered(let time) = self.analysis.recovery { Double(time) / 1e9 } else { nil }
    }
}

struct LoadAnalysisTests {
    @Test func aLoadBelowTheCapacityIsServed() {
        let run = Failover(production: 950) { _ in }
        #expect(run.analysis.goodput == 1 && run.analysis.attempts == 1)
        #expect(run.recoverySeconds == 0 && run.analysis.overload == nil)
        #expect(run.analysis.demand(in: "b").overall == 950)
        #expect(run.analysis.demand(in: "b").beforeDisturbances == 475)
    }

    @Test func retriesSustainAStorm() throws {
        let analysis = Failover(production: 1_200) { _ in }.analysis
        guard case .never = analysis.recovery else {
            Issue.record("recovery is \(String(describing: analysis.recovery))")
            return
        }
        let overload = try #require(analysis.overload)
        let storm = try #require(overload.storm)
        #expect(overload.region == "b" && overload.trigger == .failover && overload.demand == 1_200)
        #expect(abs(storm.firstAttempts - 600) < 30 && storm.attempts > 2_300)
    }

    /// The backlog grows by 0.2 s a second, falls by 0.4 s, and fails calls while it is above 1 s.
    @Test(arguments: [20, 100] as [UInt64]) func aBacklogThatDrainsIsNoStorm(outage: UInt64) throws
    {
        let run = Failover(production: 1_200, outage: outage) { $0.retries = .count(0) }
        let expected = (0.2 * Double(outage) - 1) / 0.4
        #expect(abs(try #require(run.recoverySeconds) - expected) < 0.5)
        #expect(try #require(run.analysis.overload).storm == nil)
    }

    @Test func sheddingServesTheCapacity() throws {
        let run = Failover(production: 1_200) { $0.limits["b"]?.shedAfter = .milliseconds(500) }
        #expect(abs(try #require(run.analysis.goodput) - 0.89) < 0.06)
        let overload = try #require(run.analysis.overload)
        #expect(overload.shedCalls > 0 && overload.lateCalls == 0 && overload.storm == nil)
    }

    @Test func aBudgetEndsTheStorm() throws {
        let run = Failover(production: 1_200) { $0.retryBudget = 0.1 }
        #expect(try #require(run.recoverySeconds) < 15)
    }

    @Test func theQuotaOfAnSDKEndsTheStormLate() throws {
        let run = Failover(production: 1_200) { $0.retries = .sdk }
        #expect(try #require(run.recoverySeconds) > 60)
        #expect(try #require(run.analysis.overload).storm != nil)
    }

    @Test func aLoadAboveBothRegionsIsNotBlamedOnTheFault() throws {
        let analysis = Failover(production: 2_400) { _ in }.analysis
        let overload = try #require(analysis.overload)
        #expect(overload.trigger == .usualLoad && overload.storm == nil)
    }

    /// A service whose responses all take two seconds during the outage has no queue.
    @Test func aSlowServiceIsNotOverloaded() {
        var log = LoadLog(servers: [.init(service: "api", region: "b", limits: nil)])
        log.schedule = ArrivalSchedule(rate: 10)
        for number in 0..<300 {
            let start = Nanoseconds.milliseconds(100 * UInt64(number))
            let isSlow = (50..<250).contains(number)
            var (work, call) = (
                LoadLog.Work(start: start), LoadLog.Call(start: start, work: number, server: 0)
            )
            work.outcome = isSlow ? .failed(at: start) : .served
            (call.outcome, call.isAnsweredLate) = (isSlow ? .abandoned : .served, isSlow)
            call.end = start + .milliseconds(isSlow ? 2_000 : 10)
            log.works.append(work)
            log.calls.append(call)
        }
        let fault = Disturbance(start: .seconds(5), end: .seconds(25), regions: ["a"])
        let analysis = LoadAnalysis(log, disturbances: [fault])
        #expect(analysis.overload == nil && analysis.goodput == 0)
    }
}
