public import CommandKit
public import ControlAPI
public import Primitives
import RequestFaults

/// The `duplicate-delivery` faults of a run, as they apply to queues and asynchronous invocations.
///
/// Each fault counts the batches of all functions together, apart from those of streams.
@MainLoop public final class MessageDuplicator {
    private struct Rule {
        let step: Int
        let region: String?
        let startsAt: Nanoseconds
        var counter: FaultInjectionCounter
    }

    private var rules: [Rule] = []

    /// Starts a step's fault at a time; one that selects a table or a key concerns only streams.
    public func start(step: Int, selecting selector: RequestSelector, at time: Nanoseconds) {
        guard selector.table == nil, selector.key == nil else { return }
        let counter = FaultInjectionCounter(
            nth: selector.nth,
            times: selector.times,
            sharePpm: selector.sharePpm,
            seed: selector.seed
        )
        self.rules.append(
            Rule(step: step, region: selector.region, startsAt: time, counter: counter)
        )
    }

    /// Ends a step's fault, and returns the number of batches that it hit.
    public func end(step: Int) -> UInt64 {
        guard let index = self.rules.firstIndex(where: { $0.step == step }) else { return 0 }
        return self.rules.remove(at: index).counter.hits
    }

    /// Counts a batch that a function has processed, and returns whether it must get it again.
    func shouldDuplicateBatch(in region: String, at now: Nanoseconds) -> Bool {
        var isHit = false
        for (index, rule) in self.rules.enumerated()
        where rule.startsAt <= now && rule.region ?? region == region {
            guard self.rules[index].counter.countAndReserveInjection(isAvailable: !isHit) != nil
            else { continue }
            self.rules[index].counter.endInjectionReservation(isHit: true)
            isHit = true
        }
        return isHit
    }
}
