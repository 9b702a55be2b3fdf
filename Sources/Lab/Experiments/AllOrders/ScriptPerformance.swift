import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import JSON
import Journeys
import LabKit
import OperatingSystem
import Primitives
import RunReports
import Services

/// Plays one script against the running application, with new values for all placeholders.
@MainLoop final class ScriptPerformance {
    let stage: TrialStage
    let script: Script
    var record = Play()
    /// By the numbers of `Caller`.
    var customers: [JourneyCustomer]
    /// The customers who gave up, because a call that changes something failed.
    var stoppedCustomers: Set<Int> = []
    /// What the services did after each step, for a rehearsal.
    private(set) var observations: [Int: BackgroundWork.Observation] = [:]
    /// Replaces the measured time without writes after a step, for a rehearsal.
    var quietTime: ((Play.Call) -> Nanoseconds)?
    /// The wall time at which each call of ``record`` began.
    var startTimes: [UInt64] = []
    let copiesBefore: [ServiceCopyOutcome]
    private let start: Nanoseconds
    private var isHeld = false
    /// The faults that cut the copies from each other.
    private(set) var cuts: [String] = []
    /// The wall time at which the calls had ended, and only time began to pass.
    private var idleSince: UInt64?
    var loop: EventLoop { self.stage.run.loop }

    /// How long the final reads wait for caches to expire, unless a `recheck` says more.
    private static let expiryTime: Nanoseconds = .seconds(2)
    /// The longest lifetime that a play waits out, so that the services' own clocks pass it too.
    static let idleSecondsMax = 10
    /// The time for the calls that a cut has held up to arrive and to end.
    private static let timeAfterCut: Nanoseconds = .milliseconds(200)
    private static let longQuietMin: Nanoseconds = .milliseconds(100)

    init(_ script: Script, on stage: TrialStage) {
        (self.stage, self.script) = (stage, script)
        (self.copiesBefore, self.start) = (stage.copies, stage.run.loop.now)
        let number = script.recheckedPlay ?? stage.makeNumber(for: script)
        self.record.number = number
        let callerCount = Caller.firstOther + stage.journey.otherProfiles.count
        self.customers =
            stage.customersByPlay[number]
            ?? (0..<callerCount).map {
                let own = number + ($0 == Caller.rival ? 2 : 1)
                return JourneyCustomer(stage.journey, number: own, shared: number)
            }
        for index in [Caller.customer, Caller.rival] {
            for name in ["uuid", "n"] + (index == Caller.customer ? ["shared"] : []) {
                let owner = name == "shared" ? "" : " of " + Caller.customerNames[index]
                let value = self.customers[index].builtInValues[name, default: ""]
                self.record.tokens.append((value, name + owner))
            }
        }
    }

    /// The region that works alone, if this is a play on one copy and the application allows that.
    private var isolatedRegion: Int? { self.stage.spansRegions ? nil : self.script.onlyRegion }

    func play() async throws(CheckStopped) -> Play {
        if let seconds = self.script.idleSeconds {
            // The deletes of earlier plays' items must not hide those of this one.
            try await self.sweep(secondsAhead: seconds)
            _ = try await self.stage.background.settle(.init(), quiet: self.longestQuietTime)
        }
        try await self.playCalls()
        self.stage.customersByPlay[self.record.number] = self.customers
        try await self.healCuts()
        if let seconds = self.script.idleSeconds { try await self.passTime(seconds) }
        if self.isolatedRegion == nil { try await self.converge() }
        if self.isolatedRegion != nil { try await self.settle(quiet: self.longestQuietTime) }
        if self.record.incident == nil { try await self.readFinals() }
        self.countOutsideEffects()
        // The other regions' functions and workers must finish before the next play.
        let deliveries = self.record.deliveries
        if self.isolatedRegion != nil { try await self.converge(isMeasured: false) }
        self.record.deliveries = deliveries
        self.record.hasCrossedRegions = self.stage.hasCrossedRegions
        self.record.incident =
            self.stage.findCrash(since: self.copiesBefore) ?? self.record.incident
        if let incident = self.record.incident { try await self.stage.recover(from: incident) }
        try self.stage.checkContinuation()
        return self.record
    }

    /// Plays the actions, and leaves the changes that they hold undelivered.
    func playCalls() async throws(CheckStopped) {
        for action in self.script.actions where self.record.incident == nil {
            try self.stage.checkContinuation()
            switch action {
            case .holdReplication:
                self.isHeld = self.script.onlyRegion == nil || self.isolatedRegion != nil
            case .holdIndexes: try await self.stage.cluster.holdIndexes()
            case .cutCopies: self.cuts = try await self.stage.cluster.cutCopies()
            case .deliver(let region, let item):
                let name = self.stage.regions[region]
                let changes = try await self.stage.background.deliver(to: name, exceptItem: item)
                if changes == nil { self.record.omission = "the call changed fewer items" }
                self.recordDeliveries(changes ?? [])
            case .call(let plan):
                let count = self.record.calls.count
                try await self.perform(plan)
                guard self.record.calls.count > count, let call = self.record.calls.last else {
                    continue
                }
                let quiet = self.quietTime?(call) ?? self.stage.quietTimes[plan.step]
                self.observations[plan.step] = try await self.settle(quiet: quiet)
            }
        }
    }

    private func healCuts() async throws(CheckStopped) {
        guard !self.cuts.isEmpty else { return }
        while let id = self.cuts.popLast() { try await self.stage.cluster.heal(id) }
        try await self.settle(quiet: max(self.longestQuietTime, Self.timeAfterCut))
    }

    // MARK: Waiting

    /// Lets items expire in every region, while replication stays held.
    private func passTime(_ seconds: Int) async throws(CheckStopped) {
        self.idleSince = LocalTimeFormat.now
        // The script adds a second to each lifetime.
        let isWaitedOut = seconds <= Self.idleSecondsMax + 1
        if isWaitedOut { await self.loop.sleep(milliseconds: UInt64(seconds) * 1_000) }
        try await self.sweep(secondsAhead: isWaitedOut ? 0 : seconds)
        try await self.settle(quiet: self.longestQuietTime)
    }

    private func sweep(secondsAhead: Int?) async throws(CheckStopped) {
        do { try await self.stage.run.sweepTablesWithTTL(secondsAhead: secondsAhead) } catch {
            throw CheckStopped("the TTL sweep did not finish: \(error.message)")
        }
    }

    private var longestQuietTime: Nanoseconds { self.stage.quietTimes.max() ?? 0 }

    @discardableResult private func settle(quiet: Nanoseconds, isMeasured: Bool = true)
        async throws(CheckStopped) -> BackgroundWork.Observation
    {
        let isLong = isMeasured && [.long, .untilExpiry].contains(self.script.wait)
        let region = isMeasured ? self.isolatedRegion.map { self.stage.regions[$0] } : nil
        let (background, time) = (
            self.stage.background, isLong ? max(3 * quiet, Self.longQuietMin) : quiet
        )
        let observation =
            if self.script.hasSimultaneousWork {
                try await background.settleInRounds(quiet: time)
            } else {
                try await background.settle(
                    .init(replicates: !self.isHeld, streamRegion: region),
                    quiet: time
                )
            }
        self.recordDeliveries(observation.deliveries)
        return observation
    }

    private func recordDeliveries(_ changes: [PendingChange]) {
        for change in changes {
            if self.record.items[change.itemName]?.timestamp ?? 0 < change.writtenAtNs {
                self.record.items[change.itemName] = Play.Item(
                    table: change.table,
                    source: change.source,
                    timestamp: change.writtenAtNs,
                    value: change.item
                )
            }
            guard let source = self.stage.regions.firstIndex(of: change.source),
                let destination = self.stage.regions.firstIndex(of: change.destination),
                let call = self.findWriter(of: change)
            else { continue }
            var delivery = Play.Delivery(
                position: self.record.calls.count,
                call: call,
                source: source,
                destination: destination,
                item: change.itemName,
                timestamp: change.writtenAtNs,
                isDelete: change.item == .null
            )
            delivery.isExpiry = change.writtenAtNs >= self.idleSince ?? .max
            self.record.deliveries.append(delivery)
        }
    }

    /// Returns the last call that began before a change, if possible one that wrote in its region.
    private func findWriter(of change: PendingChange) -> Int? {
        let earlier = self.startTimes.indices.filter { self.startTimes[$0] <= change.writtenAtNs }
            .sorted { self.startTimes[$0] < self.startTimes[$1] }
        let writer = earlier.last { index in
            self.record.calls[index].requests.contains { $0.isWrite && $0.region == change.source }
        }
        return writer ?? earlier.last
    }

    private func converge(isMeasured: Bool = true) async throws(CheckStopped) {
        let hasHeld = self.isHeld || self.script.onlyRegion != nil
        self.isHeld = false
        try await self.settle(quiet: hasHeld ? self.longestQuietTime : 0, isMeasured: isMeasured)
        guard self.script.actions.contains(.holdIndexes) else { return }
        try await self.stage.cluster.releaseIndexes()
        try await self.settle(quiet: self.longestQuietTime)
    }

    // MARK: The outcome

    private func readFinals() async throws(CheckStopped) {
        if self.script.wait == .drift { self.record.earlyFinals = try await self.readAllRegions() }
        if [.drift, .untilExpiry].contains(self.script.wait) {
            let allowed = self.stage.steps.compactMap(\.stalenessMax).max() ?? 0
            let time = Self.expiryTime + (self.script.wait == .drift ? 0 : allowed)
            try await self.settle(quiet: time, isMeasured: self.script.wait == .drift)
        }
        if self.script.wait == .drift {
            try await self.sweep(secondsAhead: nil)
            try await self.settle(quiet: self.longestQuietTime)
        }
        self.record.finals = try await self.readAllRegions()
    }

    /// Makes each region's final reads.
    ///
    /// One copy makes them as often, since a read may write.
    private func readAllRegions() async throws(CheckStopped) -> [[Play.Call]] {
        var finals: [[Play.Call]] = []
        for region in self.stage.regions.indices {
            var reads: [Play.Call] = []
            for customer in 0..<self.script.customerCount {
                for step in self.stage.finalSteps where self.record.incident == nil {
                    let target = self.script.onlyRegion ?? region
                    var reader = self.customers[customer]
                    let plan = PlannedCall(customer: customer, step: step, region: target)
                    guard var read = await self.send(plan, as: &reader) else { continue }
                    try await self.addRequests(to: &read)
                    reads.append(read)
                    guard
                        read.requests.contains(where: \.isWrite) || self.stage.quietTimes[step] > 0
                    else { continue }
                    let deliveries = self.record.deliveries
                    try await self.settle(quiet: self.stage.quietTimes[step])
                    self.record.deliveries = deliveries
                }
            }
            finals.append(reads)
        }
        return finals
    }

    private func countOutsideEffects() {
        self.record.outside = self.stage.run.outside.map { server in
            let effects = server.log.effects().filter { $0.time >= self.start }
            let keys = effects.compactMap(\.key)
            return Play.OutsideEffects(
                service: server.settings.name,
                count: effects.count,
                repeated: keys.count - Set(keys).count
            )
        }
    }
}
