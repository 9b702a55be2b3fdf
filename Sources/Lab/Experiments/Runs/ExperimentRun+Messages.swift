import CommandKit
import EventLoop
import ExperimentMetrics
import Functions
import Primitives

/// Waits for the functions that consume queues, topics and buses.
extension ExperimentRun {
    private static let messageDrainTime: Nanoseconds = .seconds(300)
    /// The time for which the skipping clock keeps AWS's delays between retries.
    ///
    /// It covers Lambda's two asynchronous retries, and five rounds of a queue that hides a message
    /// for a minute.
    private static let retryWaitTime: Nanoseconds = .seconds(300)

    /// Waits for the messages that were sent after the measurement, as by a recheck or `verify`.
    func drainLateMessages(awaiting triggers: TriggerDrain) async {
        await self.drainMessages {
            guard await triggers.isNeeded() else { return }
            await self.awaitFinalReplication()
            _ = await triggers.run(lostRegions: self.steps.lostRegions, log: { _ in }) {
                !self.canAudit
            }
        }
    }

    /// Lets consumers and triggers finish, each of which can cause work for the other.
    ///
    /// Failed messages are retried early, but only when nothing else can still change their result.
    /// Time itself can, so a run for which waiting is cheap waits first.
    func drainMessages(drainTriggers: () async -> Void) async {
        guard let delivery = self.deployment?.messages, !delivery.isEmpty, self.canAudit else {
            return
        }
        if self.events.measuredUntil == nil {
            self.progress.log("waiting for functions to finish their messages")
        }
        delivery.pausesSchedules = true
        defer { delivery.pausesSchedules = false }
        delivery.lostRegions = self.steps.lostRegions
        let waitEnd = self.loop.now + (self.plan.skipsWaiting ? Self.retryWaitTime : 0)
        var deadline = self.loop.now + Self.messageDrainTime
        var backlog = "messages kept arriving"
        while self.loop.now < deadline {
            let left = deadline - min(deadline, self.loop.now)
            let progress = await delivery.awaitIdle(atMost: left) { !self.canAudit }
            if case .pending(let reason) = progress {
                backlog = reason
                break
            }
            if progress == .worked {
                await drainTriggers()
            } else if !delivery.hasRetries || !self.canAudit {
                return
            } else if let due = delivery.nextRetryAt, due <= waitEnd {
                // Short steps let an interrupt end the wait.
                let start = self.loop.now
                let step = min(due - min(due, start), .seconds(5))
                await self.loop.sleep(milliseconds: step / 1_000_000 + 1)
                deadline += self.loop.now - start
            } else if delivery.mayMeetLock {
                await self.loop.sleep(milliseconds: 200)
            } else {
                await self.awaitFinalReplication()
                await delivery.retryNow()
            }
        }
        self.events.observation.messageBacklog = backlog
        self.events.undelivered = self.events.undelivered ?? backlog
        self.events.applicationProblem =
            self.events.applicationProblem
            ?? "\(backlog) after the traffic had stopped; send fewer calls, raise the service's "
            + "concurrency, or name the function under skip"
    }
}
