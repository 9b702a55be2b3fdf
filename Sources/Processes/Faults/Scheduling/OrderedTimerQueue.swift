import CommandKit
import EventLoop

/// Runs actions at given times, and those with equal times in the order in which they were added.
///
/// Separate timers would not keep that order, because each is rounded to a millisecond.
@MainLoop final class OrderedTimerQueue {
    typealias TimerID = Int

    private let loop: EventLoop
    /// The pending actions, sorted by time.
    private var entries: [(due: UInt64, ticket: TimerID, action: @MainLoop () -> Void)] = []
    private var lastTicket = 0
    private var timer: LoopTimer?

    init(on loop: EventLoop) { self.loop = loop }

    /// Adds an action for a time on the loop's clock; a past time means as soon as possible.
    @discardableResult
    func schedule(at due: UInt64, _ action: @escaping @MainLoop () -> Void) -> TimerID {
        self.lastTicket += 1
        let position = self.entries.firstIndex { $0.due > due } ?? self.entries.count
        self.entries.insert((due, self.lastTicket, action), at: position)
        if position == 0 { self.setTimer() }
        return self.lastTicket
    }

    func cancel(_ ticket: TimerID) { self.entries.removeAll { $0.ticket == ticket } }

    private func setTimer() {
        self.timer?.cancel()
        self.timer = self.entries.first.map { first in
            self.loop.startTimer(afterNanoseconds: first.due - min(first.due, self.loop.now)) {
                self.runDueActions()
            }
        }
    }

    private func runDueActions() {
        while let first = self.entries.first, first.due <= self.loop.now {
            self.entries.removeFirst()
            first.action()
        }
        self.setTimer()
    }
}
