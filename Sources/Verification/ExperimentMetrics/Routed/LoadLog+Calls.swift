import Checkers
import History
public import Overload

/// Derives the customers' work from the calls of a router and of a probe.
extension LoadLog {
    /// Adds the journeys, or else the probe's calls, or else the calls of a program.
    ///
    /// `unavailable` has the calls that failed their customer although the service responded.
    public mutating func addCalls(
        of observation: ExperimentRunMetadata,
        unavailable: Set<RoutedCall.JourneyStep> = []
    ) {
        let routed = observation.routedCalls
        if let routed, !routed.journeyRules.isEmpty {
            self.addJourneys(of: routed, unavailable: unavailable)
        } else if let probe = observation.probe {
            self.add(probe, routed: routed)
        } else if let routed {
            for index in routed.calls.indices {
                guard let call = self.makeCall(index, of: routed, work: self.works.count) else {
                    continue
                }
                var work = Work(start: call.start)
                if call.outcome != .open {
                    work.outcome = call.outcome == .served ? .served : .failed(at: call.start)
                }
                self.works.append(work)
                self.calls.append(call)
            }
        }
    }

    /// Gives a journey the outcome of its latest call, which a retry or a later step can change.
    private mutating func addJourneys(
        of routed: RoutedCallLog,
        unavailable: Set<RoutedCall.JourneyStep>
    ) {
        var journeys: [Int: (work: Int, stepStart: HistoryTime)] = [:]
        for (index, routedCall) in routed.calls.enumerated() {
            guard let place = routedCall.journeyStep, !routedCall.isMeasurement else { continue }
            var journey = journeys[place.journey] ?? (self.works.count, 0)
            if place.attempt == 0 { journey.stepStart = routedCall.span.from }
            if journey.work == self.works.count {
                self.works.append(Work(start: journey.stepStart))
            }
            journeys[place.journey] = journey
            if let reply = routedCall.reply {
                let hasFailed = reply.result == .error || unavailable.contains(place)
                self.works[journey.work].outcome =
                    hasFailed ? .failed(at: journey.stepStart) : .served
            }
            guard var call = self.makeCall(index, of: routed, work: journey.work) else { continue }
            call.isRetry = place.attempt > 0
            self.calls.append(call)
        }
    }

    private mutating func add(_ probe: [ServiceProbeResult], routed: RoutedCallLog?) {
        self.works = probe.map { result in
            var work = Work(start: result.span.from)
            work.outcome = result.outcome == .succeeded ? .served : .failed(at: result.span.from)
            return work
        }
        guard let routed else { return }
        // The calls of a probe's command have no mark.
        let areMarked = routed.calls.contains { $0.isProbe }
        for (index, call) in routed.calls.enumerated() where call.isProbe || !areMarked {
            let work = probe.partitionPoint { $0.span.from <= call.span.from } - 1
            guard work >= 0, let call = self.makeCall(index, of: routed, work: work) else {
                continue
            }
            self.calls.append(call)
        }
    }

    /// Returns nil for a call that reached no region.
    private func makeCall(_ index: Int, of routed: RoutedCallLog, work: Int) -> Call? {
        let routedCall = routed.calls[index]
        let server = self.servers.firstIndex {
            $0.region == routedCall.region && $0.service == routedCall.service
        }
        guard let server else { return nil }
        let admission = routed.admissions[index]
        let wait = if case .waited(let wait) = admission { wait } else { HistoryTime?.none }
        var call = Call(start: routedCall.span.from, work: work, server: server)
        call.wait = wait
        let travel = (routedCall.origin?.delay ?? 0) - (wait ?? 0)
        var end: HistoryTime? = routedCall.span.until
        switch routedCall.outcome {
        case .open: end = nil
        case .failed: call.outcome = admission == .shed ? .shed : .failed
        case .responded:
            let result = JourneyReply.Result(status: routedCall.status, isExpected: false)
            call.outcome = result == .error ? .failed : .served
        case .abandoned:
            let late = routed.lateEnds[index]
            (call.outcome, end) = (.abandoned, late?.time)
            call.isAnsweredLate = late?.status.map { $0 < 400 } ?? false
        }
        // A distant customer's round trip is no part of the service's response time.
        call.end = end.map { $0 == .max ? $0 : max(call.start, $0 - min($0, travel)) }
        return call
    }
}
