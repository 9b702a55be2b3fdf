public import EventLoop

/// Queues a node's invocations until their function has a free slot on this host.
///
/// The ``FileSemaphore`` owns the slots. A node holds one waiting ticket per function, for its
/// oldest call, so nodes take turns and each serves its own calls in order. The core sees only a
/// longer invocation, never a failed attempt.
public final class ConcurrencyLimiter {
    private struct Waiter {
        var call: UInt64
        var limit: Int
        var begin: () -> Void
    }

    private struct Queue {
        var waiters: [Waiter] = []
        var ticket: FileSemaphore.Ticket?
    }

    private static let pollInterval: UInt64 = 5_000_000
    private static let renewalInterval: UInt64 = 250_000_000

    private let loop: EventLoop
    private let folder: FileSemaphore
    /// False while the call's partition may have another leader.
    private let mayBegin: (UInt64) -> Bool
    private var queues: [String: Queue] = [:]
    private var running: [UInt64: (function: String, ticket: FileSemaphore.Ticket)] = [:]
    private var poll: LoopTimer?
    private var renewal: LoopTimer?
    /// A call that ends as it begins must not start the next one recursively.
    private var isAdvancing = false

    public init(_ loop: EventLoop, _ folder: FileSemaphore, mayBegin: @escaping (UInt64) -> Bool) {
        (self.loop, self.folder, self.mayBegin) = (loop, folder, mayBegin)
    }

    /// Runs `begin` once fewer than `limit` calls of the function are in flight, perhaps at once.
    public func enqueue(
        _ call: UInt64,
        of function: String,
        limit: Int,
        begin: @escaping () -> Void
    ) {
        self.queues[function, default: Queue()].waiters
            .append(Waiter(call: call, limit: limit, begin: begin))
        self.startQueuedCalls()
    }

    func isRunning(_ call: UInt64) -> Bool { self.running[call] != nil }

    /// Frees a call's slot, or removes it from its queue.
    public func release(_ call: UInt64) {
        guard let (_, ticket) = self.running.removeValue(forKey: call) else {
            for function in Array(self.queues.keys) {
                self.queues[function]?.waiters.removeAll { $0.call == call }
            }
            return
        }
        self.folder.removeTicket(ticket)
        self.startQueuedCalls()
    }

    /// Drops the queued calls and stops renewing slots, which expire while their functions finish.
    public func close() {
        for ticket in self.queues.values.compactMap(\.ticket) { self.folder.removeTicket(ticket) }
        (self.queues, self.running) = ([:], [:])
        self.updatePollAndLeaseTimers()
    }

    private func startQueuedCalls() {
        guard !self.isAdvancing else { return }
        self.isAdvancing = true
        for function in Array(self.queues.keys) {
            while let waiter = self.dequeueIfSlotFree(function) { waiter.begin() }
        }
        self.isAdvancing = false
        self.updatePollAndLeaseTimers()
    }

    /// Takes the function's next call out of its queue, if it gets a slot.
    private func dequeueIfSlotFree(_ function: String) -> Waiter? {
        guard var queue = self.queues.removeValue(forKey: function) else { return nil }
        defer { if !queue.waiters.isEmpty { self.queues[function] = queue } }
        // This node's own count also holds where the folder cannot be written.
        let own = self.running.values.count { $0.function == function }
        guard let index = queue.waiters.firstIndex(where: { self.mayBegin($0.call) }),
            own < queue.waiters[index].limit
        else {
            // A node that cannot invoke must not hold up the nodes behind it.
            if let ticket = queue.ticket.take() { self.folder.removeTicket(ticket) }
            return nil
        }
        var ticket = queue.ticket ?? self.folder.makeTicket(for: function)
        guard self.folder.tryAcquire(&ticket, limit: queue.waiters[index].limit) else {
            queue.ticket = ticket
            return nil
        }
        queue.ticket = nil
        self.running[queue.waiters[index].call] = (function, ticket)
        return queue.waiters.remove(at: index)
    }

    /// Runs each timer only while it has work.
    private func updatePollAndLeaseTimers() {
        self.startOrStopTimer(&self.poll, every: Self.pollInterval, if: !self.queues.isEmpty) {
            $0.startQueuedCalls()
        }
        self.startOrStopTimer(&self.renewal, every: Self.renewalInterval, if: !self.running.isEmpty)
        {
            for (_, ticket) in $0.running.values { $0.folder.renewLease(of: ticket) }
        }
    }

    private func startOrStopTimer(
        _ timer: inout LoopTimer?,
        every interval: UInt64,
        if isNeeded: Bool,
        _ work: @escaping (ConcurrencyLimiter) -> Void
    ) {
        if !isNeeded { timer.take()?.cancel() }
        guard isNeeded, timer == nil else { return }
        timer = self.loop.startTimer(afterNanoseconds: interval, everyNanoseconds: interval) {
            [weak self] in if let self { work(self) }
        }
    }
}
