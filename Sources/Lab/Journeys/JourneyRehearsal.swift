import CommandKit
import EventLoop
import ExperimentMetrics
import Primitives
import RunReports
import ServiceRouting

/// Plays the journeys before the measurement, all as the same customer and so on one copy.
///
/// The first must succeed. If the journey has `{shared}`, a rival then plays it with the same
/// value. The step at which the copy refuses that rival is exclusive.
@MainLoop struct JourneyRehearsal {
    let steps: [JourneyStep]
    let port: UInt16
    let loop: EventLoop

    /// The pause before a last rival, for a service that looks the value up in an index.
    private static let rivalPause: UInt64 = 1_000

    /// Plays a journey up to its first failed step, and returns its calls.
    ///
    /// A step that reads confirmed data may need several tries, because it may be stale.
    func play(_ session: JourneySession) async -> [RunReport.Journeys.Call] {
        var (session, calls) = (session, [RunReport.Journeys.Call]())
        for (index, step) in self.steps.enumerated() {
            await self.loop.sleep(milliseconds: step.pause / .milliseconds(1))
            let place = RoutedCall.JourneyStep(journey: session.number, step: index)
            let tag = JourneyTag(place, round: 0, isMeasurement: true)
            let deadline = self.loop.now + max(JourneyRecheck.settlingTime, step.stalenessMax ?? 0)
            var call = await step.call(port: self.port, session: &session, tag: tag, on: self.loop)
            while step.readsConfirmedData, call.result == .mismatch, self.loop.now < deadline {
                await self.loop.sleep(milliseconds: 200)
                call = await step.call(port: self.port, session: &session, tag: tag, on: self.loop)
            }
            calls.append(call)
            if call.problem != nil { break }
        }
        return calls
    }

    enum RivalOutcome {
        case accepted
        case refused(step: Int, status: Int)
        /// The rival's last call failed, or another copy served it.
        case unknown([RunReport.Journeys.Call])
    }

    /// Plays rivals of a journey that has succeeded with the calls `winner`.
    func playRivals(of winner: [RunReport.Journeys.Call], makeSession: () -> JourneySession) async
        -> RivalOutcome
    {
        for pause in [0, Self.rivalPause] {
            await self.loop.sleep(milliseconds: pause)
            let calls = await self.play(makeSession())
            for (index, (won, call)) in zip(winner, calls).enumerated() {
                guard let status = call.status, call.result != .error, call.region == won.region
                else { return .unknown(Array(calls.prefix(index + 1))) }
                // A step may accept the loser's status too, as in `status: 201,409`.
                let isRefused = call.problem != nil || status >= 400 && won.status ?? 400 < 400
                if isRefused, !self.steps[index].readsConfirmedData {
                    return .refused(step: index, status: status)
                }
            }
        }
        return .accepted
    }
}
