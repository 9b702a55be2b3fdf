import CommandKit
import EventLoop
import Primitives
import RunReports
import ServiceRouting

/// Plays `customers.others` in a timed run, each time beside a journey of its own.
///
/// Such a journey may rightly be refused, as when the warehouse has shipped before the customer
/// cancels. Its calls therefore bypass the router's log, and go to the regions that DNS offers. The
/// meters judge what they write, and what they send to outside services.
@MainLoop final class OthersPlayer {
    private let settings: JourneySettings
    private let router: ServiceRouter
    private let loop: EventLoop
    private var roundCount = 0
    /// The number of times that each other has called, and the others that have ever succeeded.
    private var tryCounts: [String: Int] = [:]
    private var succeeded: Set<String> = []

    /// Long enough for the journey's data to reach the other's region, so that both meet one item.
    private static let replicationPauseMilliseconds: UInt64 = 2_000
    /// A tenth of the default rate, which adds little to the load that the file asks for.
    static let interval: Nanoseconds = .seconds(1)

    init(_ settings: JourneySettings, router: ServiceRouter, on loop: EventLoop) {
        (self.settings, self.router, self.loop) = (settings, router, loop)
    }

    /// The first other that has had two tries at each point of the journey, and never succeeded.
    var unsuccessful: String? {
        self.settings.others.first { other in
            let tries = self.tryCounts[other.name, default: 0]
            return !self.succeeded.contains(other.name)
                && tries >= 2 * self.positions(of: other).count
        }?.name
    }

    private func positions(of other: OtherCaller) -> ClosedRange<Int> {
        other.earliestPosition...self.settings.steps.count
    }

    /// Plays a journey, and the next other just before one of its steps.
    ///
    /// The others, the steps and the regions take turns.
    func playRound(as customer: JourneySession) async {
        let (turn, index) = self.roundCount.quotientAndRemainder(
            dividingBy: self.settings.others.count
        )
        self.roundCount += 1
        let (other, steps) = (self.settings.others[index], self.settings.steps)
        let positions = self.positions(of: other)
        let (shift, offset) = turn.quotientAndRemainder(dividingBy: positions.count)
        let position = positions.lowerBound + offset
        guard let session = await self.play(steps[..<position], as: customer, target: shift) else {
            return
        }
        await self.loop.sleep(milliseconds: Self.replicationPauseMilliseconds)
        var own = session
        own.cookies = CookieJar()
        let end = await self.play(other.steps[...], as: own, target: shift + 1)
        self.tryCounts[other.name, default: 0] += 1
        if end != nil { self.succeeded.insert(other.name) }
        _ = await self.play(steps[position...], as: session, target: shift)
    }

    /// Returns the session after the last step; nil if a step failed.
    private func play(_ steps: ArraySlice<JourneyStep>, as session: JourneySession, target: Int)
        async -> JourneySession?
    {
        var session = session
        for step in steps {
            await self.loop.sleep(milliseconds: step.pause / .milliseconds(1))
            let regions = self.router.targets
            let region = regions[target % regions.count]
            let port = self.router.copyPort(for: step.target(in: session), in: region)
            let call = await step.call(port: port, session: &session, on: self.loop)
            guard call.problem == nil else { return nil }
        }
        return session
    }
}
