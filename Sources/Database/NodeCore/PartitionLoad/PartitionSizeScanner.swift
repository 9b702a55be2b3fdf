import DataModel
import PartitionStore
import Primitives

/// Finds the key that halves a partition's bytes, scanning one slice of one partition per tick.
struct PartitionSizeScanner {
    private struct Scan {
        let partition: PartitionID
        /// The storage key at which the scan resumes.
        var next: [UInt8]
        var sample: KeySample
    }

    private struct Finding {
        var partition: PartitionID
        var point: SplitPoint
        /// The partition's size when the scan ended.
        var bytes: UInt64
    }

    private static let sliceRecords = 1_024
    private static let sliceBytes = 512 << 10

    /// The queued scans; the first is running.
    private var scans: [Scan] = []
    private var findings: [Finding] = []

    /// The partition to pass to ``advance(_:_:)``.
    var current: PartitionID? { self.scans.first?.partition }

    /// Returns the midpoint, unless the partition's size has since changed by more than an eighth.
    func middle(of partition: PartitionID, bytes: UInt64) -> SplitPoint? {
        self.findings.first {
            $0.partition == partition && max($0.bytes, bytes) - min($0.bytes, bytes) <= bytes / 8
        }?.point
    }

    /// Queues a scan unless the midpoint is known or a scan is already queued.
    mutating func requestScan(_ partition: PartitionID, bytes: UInt64) {
        guard self.middle(of: partition, bytes: bytes) == nil,
            !self.scans.contains(where: { $0.partition == partition })
        else { return }
        self.findings.removeAll { $0.partition == partition }
        self.scans.append(
            Scan(
                partition: partition,
                next: PartitionKeys.prefix(partition),
                sample: KeySample(seed: partition.number)
            )
        )
    }

    mutating func keep(where isWanted: (PartitionID) -> Bool) {
        self.scans.removeAll { !isWanted($0.partition) }
        self.findings.removeAll { !isWanted($0.partition) }
    }

    /// Reads the next slice of the ``current`` partition.
    mutating func advance(_ partition: Partition, _ store: any Store) throws(StoreError) {
        var scan = self.scans.removeFirst()
        precondition(scan.partition == partition.id)
        let prefixCount = PartitionKeys.prefix(partition.id).count
        var (records, bytes, isAtEnd) = (0, 0, true)
        try store.scan(
            .item,
            from: scan.next,
            to: PartitionKeys.end(partition.id),
            reverse: false
        ) {
            key,
            value in
            guard records < Self.sliceRecords, bytes < Self.sliceBytes else {
                (scan.next, isAtEnd) = (Array(key), false)
                return false
            }
            scan.sample.add(
                ItemKey(trusted: Array(key[prefixCount...])),
                weight: UInt64(value.count)
            )
            records += 1
            bytes += value.count
            return true
        }
        guard isAtEnd else { return self.scans.insert(scan, at: 0) }
        let point = SplitPoint(
            [.init(scan.sample.keys, weight: 0)],
            keepsCollections: !partition.descriptor.locals.isEmpty,
            isChronological: false
        )
        self.findings.append(
            Finding(partition: partition.id, point: point, bytes: partition.sizeBytes)
        )
    }
}
