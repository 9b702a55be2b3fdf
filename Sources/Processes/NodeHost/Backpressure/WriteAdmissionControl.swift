import DynamoAPI
import EventLoop
public import Primitives
import RaftGroups

/// A sample of how well a node keeps up with writes.
public struct WritePressure: Sendable {
    /// The time that heartbeats wait in queues and behind long turns.
    public var delay: Nanoseconds = 0
    /// The pending work of storage or replication; writes are paced from 1, and slowest from 2.
    public var debt = 0.0
    /// The same for a saturated disk, which paces only large writes.
    public var diskDebt = 0.0
    /// The mean item size of the tables whose items are large.
    public var largeItemBytes: [String: Int] = [:]

    public init() {}
}

/// Holds back client writes before they reach the core, so that a throttled one has no effect.
///
/// Large writes pass a ``WriteWindow``, and all writes pass a ``WritePacer`` while there is debt.
/// Small writes have their own queue and pacer, so they never wait behind large ones.
final class WriteAdmissionControl {
    static let sampleInterval: Nanoseconds = .milliseconds(100)

    private let loop: EventLoop
    private let limits: AdmissionQueue.Limits
    private let bytesRead: () -> UInt64
    private let measure: () -> WritePressure
    /// Returns the stored size of a write's item, or nil if this node cannot read it.
    private let itemBytes: (ItemWrite) -> Int?
    @exclusivity(unchecked) private var nextSampleAt: UInt64 = 0
    @exclusivity(unchecked) private var largeItemBytes: [String: Int] = [:]
    @exclusivity(unchecked) private var window = WriteWindow()
    @exclusivity(unchecked) private var smallPacer = WritePacer()
    private var largePacer = WritePacer()
    private lazy var small = self.makeQueue(isLarge: false)
    private lazy var large = self.makeQueue(isLarge: true)

    init(
        _ loop: EventLoop,
        limits: AdmissionQueue.Limits,
        bytesRead: @escaping () -> UInt64,
        measure: @escaping () -> WritePressure,
        itemBytes: @escaping (ItemWrite) -> Int?
    ) {
        self.loop = loop
        self.limits = limits.withSlowPolling
        self.bytesRead = bytesRead
        self.measure = measure
        self.itemBytes = itemBytes
    }

    /// Returns the estimated bytes of a write that must be scheduled here, and otherwise nil.
    func cost(of operation: Operation, bodyBytes: Int, arrivedAt: UInt64) -> Int? {
        switch operation {
        case .write, .batchWriteItem, .transactWriteItems: break
        case .statement(let statement) where !statement.isRead: break
        default: return nil
        }
        self.sampleIfDue(now: arrivedAt)
        var bytes = bodyBytes
        // A short update of a large item logs and replicates the whole item.
        if !self.largeItemBytes.isEmpty, case .write(let write) = operation,
            case .update = write.action, let mean = self.largeItemBytes[write.table]
        {
            bytes = max(bytes, self.itemBytes(write) ?? mean)
        }
        return bytes > WriteLoad.smallWriteBytes || self.smallPacer.isActive ? bytes : nil
    }

    /// Calls `start` once the write has room or is late; `start` returns whether it submitted it.
    func schedule(
        _ id: RequestID,
        bytes: Int,
        arrivedAt: UInt64,
        start: @escaping (_ isLate: Bool) -> Bool
    ) {
        let isLarge = bytes > WriteLoad.smallWriteBytes
        let job: AdmissionQueue.Job = { [unowned self] isLate in
            // The response, which ends the reservation, may come before `start` returns.
            if isLarge { self.window.add(id, bytes: bytes, now: self.loop.now) }
            guard start(isLate) else { return self.window.remove(id) }
            guard isLarge else { return self.smallPacer.add(bytes: bytes) }
            self.largePacer.add(bytes: bytes)
        }
        let queue = isLarge ? self.large : self.small
        guard queue.tryAdmit() else { return queue.enqueue(since: arrivedAt, job) }
        job(false)
        queue.chargeElapsedTimeToBudget()
    }

    func markCompleted(_ id: RequestID) {
        guard self.window.bytesInFlight > 0 else { return }
        self.window.remove(id)
        self.large.wake()
    }

    private func makeQueue(isLarge: Bool) -> AdmissionQueue {
        AdmissionQueue(self.loop, self.limits, bytesRead: self.bytesRead) { [weak self] in
            guard let self else { return false }
            let now = self.loop.now
            self.sampleIfDue(now: now)
            guard isLarge else { return self.smallPacer.requestRoom(now: now) }
            return self.largePacer.requestRoom(now: now) && self.window.requestRoom()
        }
    }

    /// Samples only while writes arrive or wait, so that an idle node needs no timer.
    private func sampleIfDue(now: UInt64) {
        guard now >= self.nextSampleAt else { return }
        self.nextSampleAt = now + Self.sampleInterval
        let pressure = self.measure()
        self.largeItemBytes = pressure.largeItemBytes
        self.window.adjust(toDelay: pressure.delay, now: now)
        self.smallPacer.adjust(toDebt: pressure.debt)
        self.largePacer.adjust(toDebt: max(pressure.debt, pressure.diskDebt))
    }
}
