/// A bounded queue of finished spans that wait for the collector.
///
/// Each span is counted once, as waiting, sent or dropped. A full queue drops new spans.
public struct SpanQueue: Sendable {
    /// The spans of one export request.
    public struct Batch: Equatable, Sendable {
        public fileprivate(set) var encodedSpans: [UInt8] = []
        public fileprivate(set) var count: UInt64 = 0
    }

    public private(set) var waiting: UInt64 = 0
    public private(set) var sent: UInt64 = 0
    public private(set) var dropped: UInt64 = 0
    /// The oldest first.
    private var batches: [Batch] = []
    /// The first batch was handed out, and must not grow any more.
    private var isFirstClosed = false
    private var bytes = 0
    private let bytesMax: Int
    private let batchBytes: Int

    public init(bytesMax: Int = 8 << 20, batchBytes: Int = 256 << 10) {
        self.bytesMax = bytesMax
        self.batchBytes = batchBytes
    }

    /// Whether more than one batch is waiting.
    public var isBehind: Bool { self.batches.count > 1 }

    public mutating func add(_ member: [UInt8]) {
        guard self.bytes + member.count <= self.bytesMax else { return self.recordDroppedSpan() }
        let isClosed = self.isFirstClosed && self.batches.count == 1
        if isClosed || self.batches.last?.encodedSpans.count ?? .max >= self.batchBytes {
            self.batches.append(Batch())
        }
        self.batches[self.batches.count - 1].encodedSpans += member
        self.batches[self.batches.count - 1].count += 1
        self.bytes += member.count
        self.waiting += 1
    }

    /// Counts a span for which there was no room.
    public mutating func recordDroppedSpan() { self.dropped += 1 }

    /// Returns the batch to send, which stays the same until it is completed.
    public mutating func nextBatch() -> Batch? {
        self.isFirstClosed = !self.batches.isEmpty
        return self.batches.first
    }

    /// Removes the current batch, counting `lost` of its spans as dropped.
    public mutating func completeBatch(lost: UInt64) {
        precondition(self.isFirstClosed, "a batch is in flight")
        self.isFirstClosed = false
        let batch = self.batches.removeFirst()
        self.bytes -= batch.encodedSpans.count
        self.waiting -= batch.count
        self.dropped += min(lost, batch.count)
        self.sent += batch.count - min(lost, batch.count)
    }
}
