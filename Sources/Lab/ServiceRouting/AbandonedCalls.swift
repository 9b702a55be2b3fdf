import ControlAPI
import EventLoop
import Primitives
import Synchronization

/// The work that customers leave behind when they stop waiting for a response.
///
/// Both kinds of work are bounded, however long an overload lasts. A call beyond the bounds has
/// still taken its turn in the queue, but its copy never sees it, or is not watched.
final class AbandonedCalls {
    private let shared: SharedRoutingState
    private let loop: EventLoop
    /// The timers of the calls that wait for their turn, by the index of the call.
    private var waiting: [Int: LoopTimer] = [:]
    private var waitingBytes = 0
    /// The connections of the calls that a copy still has.
    private var watched: [Int: (copy: CopyConnection, since: Nanoseconds)] = [:]

    /// Two minutes of the queue of a usual run.
    private static let callsMax = 1_024
    private static let waitingBytesMax = 16 << 20
    /// The time that a copy gets for a call whose response is discarded.
    private static let responseTimeout: Nanoseconds = .seconds(5)
    private static let watchMax: Nanoseconds = .seconds(300)

    init(shared: SharedRoutingState, on loop: EventLoop) {
        (self.shared, self.loop) = (shared, loop)
    }

    /// Sends a request to its copy at its turn, unless the queue has been cleared by then.
    func send(_ request: [UInt8], index: Int, link: Int, port: UInt16, at turn: Nanoseconds) {
        guard self.waiting.count < Self.callsMax,
            self.waitingBytes + request.count <= Self.waitingBytesMax
        else { return }
        let now = self.loop.now
        self.waitingBytes += request.count
        self.waiting[index] = self.loop.startTimer(afterNanoseconds: turn - min(turn, now)) {
            self.waiting[index] = nil
            self.waitingBytes -= request.count
            let isStillQueued = self.shared.state.withLock {
                $0.links[link].reachability == .reachable && $0.clearedAt[port] ?? 0 < now
            }
            guard isStillQueued else { return }
            self.loop.callService(request, port: port, timeout: Self.responseTimeout) { result in
                guard case .failure(let failure) = result, failure.isUnreachable else { return }
                let now = self.loop.now
                self.shared.state.withLock { $0.clearQueue(port: port, now: now) }
            }
        }
    }

    /// Tells a copy that its customer has left, and records whether it responds all the same.
    func watch(_ copy: CopyConnection, index: Int) {
        guard self.watched.count < Self.callsMax else { return copy.close() }
        self.watched[index] = (copy, self.loop.now)
        self.recordEnd(of: index, at: .max, status: nil)
        copy.awaitLateResponse { status in
            self.watched[index] = nil
            self.recordEnd(of: index, at: self.loop.now, status: status)
        }
    }

    private func recordEnd(of index: Int, at time: Nanoseconds, status: Int?) {
        self.shared.state.withLock { $0.recordLateEnd(index, at: time, status: status) }
    }

    /// Gives up on the calls that a copy has had for minutes.
    func closeOldConnections() {
        for (index, call) in self.watched where self.loop.now - call.since > Self.watchMax {
            self.watched[index] = nil
            call.copy.close()
        }
    }

    func stop() {
        for timer in self.waiting.values { timer.cancel() }
        for call in self.watched.values { call.copy.close() }
        (self.waiting, self.watched) = ([:], [:])
    }
}
