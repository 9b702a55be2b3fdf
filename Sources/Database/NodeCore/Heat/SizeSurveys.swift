import DataModel
import PartitionStore
import Primitives

/// Finds the middle of the bytes of partitions, one at a time and a slice of it a tick.
struct SizeSurveys {
    private struct Survey {
        let partition: PartitionID
        /// The storage key at which it goes on.
        var next: [UInt8]
        var sample: KeySample
    }

    private struct Finding {
        var partition: PartitionID
        var point: SplitPoint
        /// What the partition had then.
        var bytes: UInt64
    }

    private static let sliceRecords = 1_024
    private static let sliceBytes = 512 << 10

    /// The first is under way.
    private var surveys: [Survey] = []
    private var findings: [Finding] = []

    /// The partition that ``advance(_:_:)`` wants.
    var current: PartitionID? { self.surveys.first?.partition }

    /// What was found, unless the partition has grown or shrunk by an eighth since.
    func middle(of partition: PartitionID, bytes: UInt64) -> SplitPoint? {
        self.findings.first {
            $0.partition == partition && max($0.bytes, bytes) - min($0.bytes, bytes) <= bytes / 8
        }?.point
    }

    /// Has the middle looked for, unless it is known or being looked for.
    mutating func want(_ partition: PartitionID, bytes: UInt64) {
        guard self.middle(of: partition, bytes: bytes) == nil,
            !self.surveys.contains(where: { $0.partition == partition })
        else { return }
        self.findings.removeAll { $0.partition == partition }
        self.surveys.append(
            Survey(
                partition: partition,
                next: PartitionKeys.prefix(partition),
                sample: KeySample(seed: partition.number)
            )
        )
    }

    mutating func keep(where isWanted: (PartitionID) -> Bool) {
        self.surveys.removeAll { !isWanted($0.partition) }
        self.findings.removeAll { !isWanted($0.partition) }
    }

    /// Reads the next slice of the ``current`` partition.
    mutating func advance(_ partition: Partition, _ store: any Store) throws(StoreError) {
        var survey = self.surveys.removeFirst()
        precondition(survey.partition == partition.id)
        let prefixCount = PartitionKeys.prefix(partition.id).count
        var (records, bytes, isAtEnd) = (0, 0, true)
        try store.scan(
            .item,
            from: survey.next,
            to: PartitionKeys.end(partition.id),
            reverse: false
        ) {
            key,
            value in
            guard records < Self.sliceRecords, bytes < Self.sliceBytes else {
                (survey.next, isAtEnd) = (Array(key), false)
                return false
            }
            survey.sample.add(
                ItemKey(trusted: Array(key[prefixCount...])),
                weight: UInt64(value.count)
            )
            records += 1
            bytes += value.count
            return true
        }
        guard isAtEnd else { return self.surveys.insert(survey, at: 0) }
        let point = SplitPoint(
            [.init(survey.sample.keys, weight: 0)],
            keepsCollections: !partition.descriptor.locals.isEmpty,
            isInTime: false
        )
        self.findings.append(
            Finding(partition: partition.id, point: point, bytes: partition.sizeBytes)
        )
    }
}
