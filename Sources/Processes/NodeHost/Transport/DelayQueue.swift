import Primitives

/// Frames that wait for their delivery time, earliest first; frames of equal time in arrival order.
struct DelayQueue {
    struct Frame: Comparable {
        var at: Instant
        let sentAt: Instant
        /// When a link that several node pairs share is free for this frame.
        var startsAt: Instant
        let stream: InboundPeerStream
        let bytes: [UInt8]
        /// The arrival number, which the queue assigns.
        fileprivate(set) var sequence: UInt64 = 0

        static func == (lhs: Self, rhs: Self) -> Bool { lhs.sequence == rhs.sequence }

        static func < (_ lhs: Self, _ rhs: Self) -> Bool {
            lhs.at != rhs.at ? lhs.at < rhs.at : lhs.sequence < rhs.sequence
        }
    }

    private var heap = Heap<Frame>()
    private var sequence: UInt64 = 0
    /// The sum of the waiting frames' sizes.
    private(set) var bytes = 0

    var nextAt: Instant? { self.heap.first?.at }

    mutating func insert(_ frame: Frame) {
        var frame = frame
        frame.sequence = self.sequence
        self.sequence += 1
        self.bytes += frame.bytes.count
        self.heap.insert(frame)
    }

    /// Recomputes the delivery times of one sender's frames, calling `update` in arrival order.
    mutating func rescheduleFrames(from sender: NodeID, _ update: (inout Frame) -> Void) {
        let frames = self.heap.removeAll().sorted { $0.sequence < $1.sequence }
        self.bytes = 0
        for var frame in frames {
            if frame.stream.sender == sender { update(&frame) }
            self.insert(frame)
        }
    }

    /// Takes out the first frame if its time has come.
    mutating func popDue(now: Instant) -> Frame? {
        guard let at = self.nextAt, at <= now, let first = self.heap.removeFirst() else {
            return nil
        }
        self.bytes -= first.bytes.count
        return first
    }
}
