import DataModel
import GlobalReplication
import Primitives

/// Lets a receiving leader count each coalesced write once, when its item's change is applied.
///
/// The stream's cursor usually shows which writes are counted. A batch that is applied in parts is
/// the exception: the cursor passes coalesced writes whose item follows in a later part. The
/// tracker keeps their commit times until then, because the source does not resend them.
struct CoalescedWriteTracker: Sendable {
    private struct SourceItem: Hashable, Sendable {
        var source: RegionID
        var epoch: UInt64
        var key: [UInt8]

        init(_ change: RemoteChange, in batch: ChangeBatch) {
            (self.source, self.epoch, self.key) = (batch.source, batch.epoch, change.key)
        }
    }

    /// The most writes to keep, at 16 bytes each; further ones are not measured.
    private static let countMax = 1 << 18

    private var waiting: [SourceItem: [CoalescedWrite]] = [:]
    fileprivate private(set) var count = 0

    /// Finds the uncounted writes that become visible with the resolved part of a batch.
    ///
    /// - Parameters:
    ///   - batch: The batch, which may include keys outside `range`.
    ///   - range: The keys of the receiving partition.
    ///   - cursor: The stream's position before the batch.
    ///   - cutAt: The last ordinal that was resolved, or nil if all were.
    /// - Returns: Their commit times.
    mutating func takeCommitTimes(
        of batch: ChangeBatch,
        in range: KeyRange,
        after cursor: InboundReplicationCursors.Entry?,
        cutAt: UInt64?
    ) -> [Instant] {
        var times: [Instant] = []
        for change in batch.changes where self.count > 0 || !change.coalescedWrites.isEmpty {
            func isNew(_ ordinal: UInt64) -> Bool {
                cursor?.hasReceived(ordinal: ordinal, key: change.key) != true
            }
            guard change.key.count >= ItemKey.bytesMin, range.contains(change.key),
                isNew(change.ordinal)
            else { continue }
            if self.count == 0, cutAt == nil {
                for write in change.coalescedWrites where isNew(write.ordinal) {
                    times.append(write.committedAt)
                }
                continue
            }
            let item = SourceItem(change, in: batch)
            let kept = self.waiting.removeValue(forKey: item) ?? []
            self.count -= kept.count
            // A kept write is still new if the proposal that passed it was rejected.
            var writes = kept.filter { !isNew($0.ordinal) }
            writes += change.coalescedWrites.filter { isNew($0.ordinal) }
            guard let cutAt, change.ordinal > cutAt else {
                times += writes.map(\.committedAt)
                continue
            }
            let passed = writes.filter { $0.ordinal <= cutAt }.prefix(Self.countMax - self.count)
            if !passed.isEmpty { self.waiting[item] = Array(passed) }
            self.count += passed.count
        }
        return times
    }
}

extension Partition {
    /// Whether this leader holds commit times that a change of leader would lose.
    public var hasDeferredLagSamples: Bool { self.pending.coalesced.count > 0 }
}
