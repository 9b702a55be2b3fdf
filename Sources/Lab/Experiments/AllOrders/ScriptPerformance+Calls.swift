import CommandKit
import ControlAPI
import EventLoop
import Functions
import JSON
import Journeys
import LabKit
import Primitives
import RunReports
import Services

/// Makes the calls of a script, with their failing writes and their rivals.
extension ScriptPerformance {
    /// A call that is still running while another one starts.
    private final class RunningCall { var call: Play.Call?, isDone = false }

    /// A copy that takes longer to respond hangs, unless the step has a longer `timeout`.
    private static let hangTime: Nanoseconds = .seconds(10)
    /// The wait for a call that has already hung during a cut, and will again.
    private static let stalledTime: Nanoseconds = .milliseconds(300)
    /// How long a request is held for a rival, who may wait for a lock or a cold start.
    private static let rivalTime: Nanoseconds = .seconds(3)
    private static let serialRivalTime: Nanoseconds = .milliseconds(200)
    /// How long messages wait for a call to end; the call may itself wait for their function.
    private static let messageHoldTime: Nanoseconds = .seconds(2)

    func perform(_ plan: PlannedCall) async throws(CheckStopped) {
        let isSpecial = plan.failingWrite != nil || plan.rival != nil
        guard self.canCall(plan) else {
            if isSpecial { self.record.omission = "the customer did not reach that call" }
            return
        }
        let pause = self.stage.usesPauses ? self.stage.steps[plan.step].pause : 0
        if pause > 0 { await self.loop.sleep(milliseconds: pause / .milliseconds(1)) }
        if let rival = plan.rival { return try await self.race(plan, against: rival) }
        var fault: String?
        if let position = plan.failingWrite {
            fault = try await self.stage.cluster.failWrite(at: position, isSilent: plan.killsCopy)
            _ = try await self.stage.cluster.takeRequests()
        }
        let startTime = LocalTimeFormat.now
        let sent =
            plan.killsCopy
            ? try await self.killCopy(during: plan, at: fault) : await self.sendAndKeepSession(plan)
        guard var call = sent else { return }
        try await self.addRequests(to: &call, fault: fault)
        let isRetried =
            fault != nil && call.isHit && call.status ?? 500 >= 500
            && self.stage.steps[plan.step].hasRetries
        if isRetried { call.plan.isHidden = true }
        if let fault {
            try await self.stage.cluster.heal(fault)
            if !call.isHit { self.record.omission = "the call did not send that write" }
        }
        if plan.killsCopy { try await self.stage.awaitCopies() }
        self.append(call, startedAt: startTime)
        guard isRetried, self.record.incident == nil else { return }
        try await self.perform(
            PlannedCall(customer: plan.customer, step: plan.step, region: plan.region)
        )
    }

    /// Makes a call, and kills its copy once the fault has silenced one of its writes.
    private func killCopy(during plan: PlannedCall, at fault: String?) async throws(CheckStopped)
        -> Play.Call?
    {
        let target = self.session(of: plan.customer).target(ofStep: plan.step) ?? "/"
        let running = self.start(plan)
        var part = Play.Call(plan)
        while !running.isDone, !part.isHit {
            await self.loop.sleep(milliseconds: 2)
            try await self.addRequests(to: &part, fault: fault)
        }
        // The copy may have forwarded the call to the region of the write.
        let regions = [part.requests.last?.region, self.stage.regions[plan.region]].compactMap {
            $0
        }
        let copies = Set(regions.compactMap { self.stage.copy(for: target, in: $0)?.name })
        for copy in copies.sorted() where part.isHit { try await self.stage.cluster.restart(copy) }
        await self.wait { running.isDone }
        guard var call = running.call else { return nil }
        (call.requests, call.outsideCallCount) = (part.requests, part.outsideCallCount)
        call.isHit = part.isHit
        // The silenced write is the last that the call sent.
        if part.isHit, let last = call.requests.lastIndex(where: \.isWrite) {
            call.requests[last].error = "the copy was killed"
        }
        return call
    }

    /// Returns a caller with the values that the first customer has saved so far, if it uses them.
    private func session(of caller: Int) -> JourneyCustomer {
        let customer = self.customers[Caller.customer]
        guard caller != Caller.secondDevice else { return customer }
        var own = self.customers[caller]
        if caller >= Caller.firstOther { own.adoptValues(of: customer) }
        return own
    }

    private func canCall(_ plan: PlannedCall) -> Bool {
        !self.stoppedCustomers.contains(plan.customer)
            && self.session(of: plan.customer).target(ofStep: plan.step) != nil
    }

    private func append(_ call: Play.Call, startedAt time: UInt64) {
        self.record.calls.append(call)
        self.startTimes.append(time)
        guard !call.isAccepted, !call.plan.isHidden, !self.stage.steps[call.plan.step].isSafe
        else { return }
        self.stoppedCustomers.insert(call.plan.customer)
    }

    private func sendAndKeepSession(_ plan: PlannedCall) async -> Play.Call? {
        var customer = self.session(of: plan.customer)
        let call = await self.send(plan, as: &customer)
        if !plan.isHidden { self.customers[plan.customer] = customer }
        return call
    }

    /// Sends a call straight to a copy; nil if the customer lacks a value for it.
    func send(_ plan: PlannedCall, as customer: inout JourneyCustomer) async -> Play.Call? {
        guard let target = customer.target(ofStep: plan.step),
            let copy = self.stage.copy(for: target, in: self.stage.regions[plan.region])
        else { return nil }
        let (isCut, place) = (!self.cuts.isEmpty, [plan.step, plan.region])
        let timeout =
            isCut && self.stage.stalledInCut.contains(place)
            ? Self.stalledTime : max(Self.hangTime, self.stage.steps[plan.step].timeout)
        // A consumer's requests would count as the call's, and meet the call's fault.
        self.stage.run.deployment?.messages.hold(atMost: Self.messageHoldTime)
        let start = LocalTimeFormat.now
        let response = await customer.call(
            step: plan.step,
            port: copy.port,
            timeout: timeout,
            on: self.loop
        )
        var call = Play.Call(plan)
        call.span = start...max(start, LocalTimeFormat.now)
        (call.request, call.status) = (response.request, response.status)
        (call.location, call.problem) = (response.location, response.problem)
        call.excerpt = response.excerpt
        if response.body.count > TrialStage.bodyBytesMax { self.stage.countTruncatedBody() }
        call.setBody(Array(response.body.prefix(TrialStage.bodyBytesMax)))
        // A service may rightly fail while it cannot reach another region.
        call.isHit = isCut && response.status ?? 500 >= 500
        if response.isTimedOut, isCut {
            self.stage.stalledInCut.insert(place)
        } else if response.isTimedOut {
            self.record.incident = .hang(copy: copy.name)
        } else if response.status == nil {
            // The connection closes before Atoll learns of the exit.
            await self.loop.wait(atMost: .milliseconds(300)) {
                self.stage.findCrash(since: self.copiesBefore) != nil
            }
        }
        self.record.incident =
            self.record.incident ?? self.stage.findCrash(since: self.copiesBefore)
        return call
    }

    /// Gives a call the requests and the outside calls since the last look, except background work.
    func addRequests(to call: inout Play.Call, fault: String? = nil) async throws(CheckStopped) {
        for logged in try await self.stage.cluster.takeRequests() {
            guard let isWrite = logged.isWrite else { continue }
            // The log's times are rounded down to milliseconds.
            let start = logged.atMs * 1_000_000
            if let span = call.span,
                start + 1_000_000 < span.lowerBound
                    || start + logged.latencyUs * 1_000 > span.upperBound
            {
                self.stage.cluster.putBack([logged])
                continue
            }
            let isElsewhere = logged.region != self.stage.regions[call.plan.region]
            // A call may read what a worker also reads, and a race needs all its positions.
            let background = self.stage.background
            if isElsewhere ? background.mayBeIdle(logged) : isWrite && background.isIdle(logged) {
                continue
            }
            if isElsewhere, self.script.onlyRegion != nil { self.stage.spansRegions = true }
            call.isHit = call.isHit || fault != nil && logged.fault != nil
            call.requests.append(
                RunReport.Finding.Request {
                    ($0.operation, $0.region, $0.isWrite) = (
                        logged.operation, logged.region, isWrite
                    )
                    ($0.table, $0.index, $0.key) = (logged.table, logged.index, logged.key)
                    $0.error = logged.error
                    $0.update = logged.updates?.joined(separator: "; ")
                    $0.hasCondition = logged.conditions.map { !$0.isEmpty }
                }
            )
        }
        call.outsideCallCount += self.stage.background.takeOutsideCallCount()
    }

    // MARK: Races

    private func start(_ plan: PlannedCall) -> RunningCall {
        let running = RunningCall()
        MainLoop.startTask {
            running.call = await self.sendAndKeepSession(plan)
            running.isDone = true
        }
        return running
    }

    private func wait(atMost time: Nanoseconds = .seconds(3_600), until isMet: () -> Bool) async {
        let deadline = self.loop.now + time
        while !isMet(), self.loop.now < deadline { await self.loop.sleep(milliseconds: 1) }
    }

    /// Holds one of a call's requests at the gateway while the rival makes its call.
    private func race(_ plan: PlannedCall, against rival: PlannedCall.Rival)
        async throws(CheckStopped)
    {
        let (barriers, position) = (
            GatewayRequestPauser(self.stage.run.cluster, on: self.loop), UInt64(rival.request)
        )
        do { try await barriers.start([.init { $0.request = position }]) } catch {
            throw CheckStopped(error.message)
        }
        let other = PlannedCall(customer: rival.customer, step: rival.step, region: rival.region)
        var (startTimes, parts) = ([LocalTimeFormat.now], [Play.Call(plan), Play.Call(other)])
        let first = self.start(plan)
        await self.wait { first.isDone || barriers.hasReached(request: position) }
        try await self.addRequests(to: &parts[0])
        if first.isDone { self.record.omission = "the call did not send that request" }
        startTimes.append(LocalTimeFormat.now)
        let second = self.canCall(other) ? self.start(other) : nil
        if second == nil { self.record.omission = "the rival did not reach that call" }
        let isSerial = rival.region == plan.region && self.stage.serialRegions.contains(plan.region)
        await self.wait(atMost: isSerial ? Self.serialRivalTime : Self.rivalTime) {
            second?.isDone != false
        }
        try await self.addRequests(to: &parts[1])
        let isRivalFirst = second?.isDone == true && !first.isDone
        if second?.isDone == false, parts[1].requests.isEmpty {
            self.record.omission = "the service made the rival wait for the first call"
            if rival.region == plan.region { self.stage.serialRegions.insert(plan.region) }
        } else if first.isDone, self.record.omission == nil {
            self.record.omission = "the call did not wait for that request"
        }
        await barriers.release(request: position)
        await self.wait { first.isDone }
        try await self.addRequests(to: &parts[0])
        await self.wait { second?.isDone != false }
        try await self.addRequests(to: &parts[1])
        if let failure = barriers.failure { throw CheckStopped("the gateway failed: \(failure)") }
        for index in isRivalFirst ? [1, 0] : [0, 1] {
            guard var call = [first, second][index]?.call else { continue }
            (call.requests, call.outsideCallCount) = (
                parts[index].requests, parts[index].outsideCallCount
            )
            self.append(call, startedAt: startTimes[index])
        }
    }
}
