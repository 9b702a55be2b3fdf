import CommandKit
import EventLoop
import ExperimentMetrics
import Functions
import Primitives

/// Waits for the functions that consume queues, topics and buses.
extension ExperimentRun {
    private static let messageDrainTime: Nanoseconds = .seconds(300)

    /// Lets consumers and triggers finish, each of which can cause work for the other.
    ///
    /// Failed messages are retried early, but only when nothing else can still change their result.
    func drainMessages(drainTriggers: () async -> Void) async {
        guard let delivery = self.deployment?.messages, !delivery.isEmpty, self.canAudit else {
            return
        }
        self.progress.log("waiting for functions to finish their messages")
        delivery.lostRegions = self.steps.lostRegions
        let deadline = self.loop.now + Self.messageDrainTime
        var backlog = "messages kept arriving"
        while self.loop.now < deadline {
            let progress =
                await delivery.awaitIdle(atMost: deadline - self.loop.now) { !self.canAudit }
            if case .pending(let reason) = progress {
                backlog = reason
                break
            }
            if progress == .idle, !delivery.hasRetries { return }
            if progress == .worked { await drainTriggers() }
            guard delivery.hasRetries else { continue }
            await self.awaitFinalReplication()
            await delivery.retryNow()
        }
        self.events.observation.messageBacklog = backlog
        self.events.undelivered = self.events.undelivered ?? backlog
        self.events.applicationProblem =
            self.events.applicationProblem
            ?? "\(backlog) after the traffic had stopped; send fewer calls, raise the service's "
            + "concurrency, or name the function under skip"
    }
}
