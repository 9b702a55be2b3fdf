import Foundation
import Primitives

/// The operations of one flow that arrived in one region, as the application recorded them.
public struct Ledger: Sendable {
    struct Operation {
        var arrival: Seconds
        var usualWait: Seconds
        /// The time of the success or of giving up; nil while the operation is pending.
        var end: Seconds?
        var succeeded = false
        var hadError = false
        /// The longest wait in a queue, or for one request with its retries.
        var longestWait: Seconds = 0
        /// In a closed loop, the time at which the worker began its next operation.
        var nextArrival: Seconds?
    }

    var flow: Int
    var region: Int
    var operations: [Operation] = []
}

/// Runs one flow for the customers of one region, and keeps their ledger.
public final class Application {
    public private(set) var ledger: Ledger
    private let scenario: Scenario
    private let flow: Flow
    private unowned let environment: any Environment
    private var random: SplitMix64
    private let home: Int
    /// The region that gets new requests.
    private var region: Int
    private var isSwitching = false
    private var breakerClosesAt: Seconds = 0
    private var promotedAt: Seconds?
    private var queue: ArraySlice<Job> = []
    private var jobsInFlight = 0

    private struct Job {
        var number: Int
        var key: Int
        var step = 0
        var stepStart: Seconds
        var tries = 0
        var completion: () -> Void
    }

    /// Starts every flow of a scenario.
    public static func start(_ scenario: Scenario, in environment: any Environment) -> [Application]
    {
        scenario.flows.indices.flatMap { flow in
            [0, 1].filter { scenario.flows[flow].shares[$0] > 0 }.map {
                Application(scenario, Ledger(flow: flow, region: $0), environment)
            }
        }
    }

    private init(_ scenario: Scenario, _ ledger: Ledger, _ environment: any Environment) {
        (self.scenario, self.ledger, self.environment) = (scenario, ledger, environment)
        self.flow = scenario.flows[ledger.flow]
        // An application that needs a regional table sends all its requests to that region.
        let isRegional = self.flow.steps.contains { !scenario.isGlobal[$0.table] }
        self.home = isRegional ? 0 : ledger.region
        self.region = self.home
        self.random = SplitMix64(seed: scenario.seed << 8 | UInt64(ledger.flow * 2 + ledger.region))
        for _ in 0..<(self.flow.workers ?? 1) {
            environment.after(self.random.between(0, min(self.interval, 0.5))) { self.arrive(0) }
        }
    }

    // MARK: Arrivals

    /// The mean time between the operations of the open loop, or of one worker.
    private var interval: Seconds {
        Double(self.flow.workers ?? 1) / (self.flow.rate * self.flow.shares[self.ledger.region])
    }

    private func pause(after count: Int) -> Seconds {
        switch self.flow.arrivals {
        case .steady: return self.interval * self.random.between(0.93, 1.07)
        case .random: return -log(1 - self.random.between(0, 1)) * self.interval
        case .bursts:
            let size = max(1, Int(self.flow.burstInterval / self.interval))
            return self.interval * ((count + 1) % size == 0 ? 0.95 * Double(size) + 0.05 : 0.05)
        }
    }

    private func arrive(_ count: Int) {
        let (now, number) = (self.environment.now, self.ledger.operations.count)
        self.ledger.operations.append(
            Ledger.Operation(arrival: now, usualWait: self.flow.usualWait)
        )
        let pause = self.pause(after: count)
        let key =
            self.flow.keys == .new ? number : self.flow.keys == .few ? self.random.index(8) : 0
        let isClosed = self.flow.workers != nil
        if !isClosed { self.environment.after(pause) { self.arrive(count + 1) } }
        self.queue.append(
            Job(number: number, key: key, stepStart: now) { [unowned self] in
                guard isClosed else { return }
                self.ledger.operations[number].nextArrival = self.environment.now + pause
                self.environment.after(pause) { self.arrive(count + 1) }
            }
        )
        self.startQueuedJobs()
    }

    private func startQueuedJobs() {
        let limit = self.flow.policy == .queues ? 1 + Int(self.flow.rate / 20) : .max
        while self.jobsInFlight < limit, let job = self.queue.popFirst() {
            self.jobsInFlight += 1
            self.send(job, to: self.region)
        }
    }

    private func finish(_ job: Job, succeeded: Bool) {
        self.ledger.operations[job.number].end = self.environment.now
        self.ledger.operations[job.number].succeeded = succeeded
        self.jobsInFlight -= 1
        job.completion()
        self.startQueuedJobs()
    }

    // MARK: Requests

    private func send(_ job: Job, to region: Int) {
        let now = self.environment.now
        var region = region
        guard now >= self.breakerClosesAt else { return self.finish(job, succeeded: false) }
        if self.flow.policy == .diesWithRegion,
            let fault = self.scenario.faults.first(where: {
                $0.isolatesRegion && $0.region == self.home && $0.isActive(at: now)
            })
        {
            guard now >= fault.from + self.flow.delay else {
                return self.finish(job, succeeded: false)
            }
            region = 1 - self.home
        }
        self.environment.send(self.makeRequest(job, to: region)) { [region] succeeded in
            var job = job
            guard succeeded else { return self.handleError(of: job, in: region) }
            let now = self.environment.now
            let longest = self.ledger.operations[job.number].longestWait
            self.ledger.operations[job.number].longestWait = max(longest, now - job.stepStart)
            (job.step, job.stepStart, job.tries) = (job.step + 1, now, 0)
            guard job.step < self.flow.steps.count else { return self.finish(job, succeeded: true) }
            self.environment.after(0.0002) { [job] in self.send(job, to: region) }
        }
    }

    private func makeRequest(_ job: Job, to region: Int) -> Request {
        let (step, word) = (self.flow.steps[job.step], self.scenario.vocabulary[self.ledger.flow])
        // A get reads the item that the next step writes.
        let position = job.step + (step.kind == .get ? 1 : 0)
        let owner = self.flow.keys == .new ? self.ledger.region : 0
        let key =
            (self.flow.hasKeyPrefix ? word + "#" : "")
            + "\(self.ledger.flow)\(position)\(owner).\(job.key)"
        var items = [Item(table: step.table, key: key)]
        if step.kind == .transaction || step.kind == .batch {
            items.append(Item(table: self.flow.steps[0].table, key: key + ".1"))
        }
        var holds = step.kind == .conditionalPut ? self.flow.role != .lockContender : nil
        if self.flow.policy == .fencedInStandby, step.kind != .get, step.kind != .batch {
            holds = region == self.home || self.environment.now >= self.promotedAt ?? .infinity
        }
        return Request(
            kind: step.kind,
            region: region,
            items: items,
            attribute: self.flow.hasOwnAttributes ? word + "Value" : "payload",
            conditionHolds: holds,
            timeout: self.flow.timeout,
            flow: self.ledger.flow,
            location: self.ledger.region,
            operationNumber: job.number,
            step: job.step
        )
    }

    private func handleError(of failed: Job, in region: Int) {
        var job = failed
        job.tries += 1
        self.ledger.operations[job.number].hadError = true
        let now = self.environment.now
        var retry: (delay: Seconds, region: Int)?
        switch self.flow.policy {
        case .givesUp, .diesWithRegion: break
        case .retries: if job.tries < 3 { retry = (self.random.between(0, 0.1), region) }
        case .backsOff: retry = (min(4, 0.1 * pow(2, Double(job.tries))), region)
        case .queues: retry = (0.2, region)
        case .opensBreaker:
            guard now >= self.breakerClosesAt, region == self.region else { break }
            self.breakerClosesAt = now + self.flow.delay
            if !self.flow.failsBack { self.region = 1 - region }
        case .failsOver:
            self.failOver(from: region)
            if job.tries < 2, self.flow.delay == 0 { retry = (0.0005, 1 - region) }
        case .triesBothRegions, .fencedInStandby:
            if self.flow.delay > 0 { self.promotedAt = self.promotedAt ?? now + self.flow.delay }
            if job.tries < 2 { retry = (0.0005, 1 - region) }
        }
        guard let retry else { return self.finish(job, succeeded: false) }
        self.environment.after(retry.delay) { [job] in self.send(job, to: retry.region) }
    }

    private func failOver(from failed: Int) {
        guard failed == self.region, !self.isSwitching else { return }
        self.isSwitching = true
        self.environment.after(self.flow.delay) {
            (self.region, self.isSwitching) = (1 - failed, false)
            if self.flow.failsBack { self.environment.after(5) { self.region = self.home } }
        }
    }
}
