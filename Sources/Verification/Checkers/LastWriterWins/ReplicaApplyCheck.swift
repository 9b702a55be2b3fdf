import History

/// Checks every replica's apply decisions, key by key.
///
/// One pass makes five checks: applied timestamps increase; no older version returns after a
/// delete; each decision matches the timestamps compared; ties go to the higher rank; a region's
/// replicas apply the same version at each log position. A restarted node may repeat its last
/// records, but they must be unchanged.
struct ReplicaApplyCheck {
    private let history: HistoryIndex
    private var monotone = CheckResult(.monotoneReplicas)
    private var resurrection = CheckResult(.noResurrection)
    private var decisions = CheckResult(.decisions)
    private var ties = CheckResult(.ties)
    private var agreement = CheckResult(.replicasAgree)
    private var replays = 0

    init(_ history: HistoryIndex) { self.history = history }

    var results: [CheckResult] {
        [self.monotone, self.resurrection, self.decisions, self.ties, self.agreement]
    }

    mutating func run() {
        for key in 0..<self.history.keyCount {
            let rows = self.history.applied[key]
            guard !rows.isEmpty else { continue }
            self.checkApplyHistory(of: key, rows: rows)
            self.compareReplicas(key: key, rows: rows)
        }
        self.monotone.metrics = [CheckMetric("repeated after restarts", self.replays)]
    }

    /// One replica's decisions about one key.
    private struct KeyHistory {
        var node: InternedNode
        /// A region that is added again has the node names and partition IDs of the removed one.
        var region: RegionRank
        var partition: UInt64
        /// Rows of its decisions, by growing sequence.
        var rows: [UInt32] = []
        /// The version it holds: the row that applied it.
        var currentRow: UInt32?
        /// The row of the delete with the highest timestamp.
        var deleted: UInt32?
    }

    private mutating func checkApplyHistory(of key: Int, rows: ArraySlice<UInt32>) {
        var pasts: [KeyHistory] = []
        var deletes = false
        for row in rows {
            let record = self.history.replicaApplyRecord(at: row)
            deletes = deletes || record.isDelete
            self.checkApplyDecision(row: row, record: record)
            let known = pasts.firstIndex {
                $0.node == record.node && $0.region == record.region
                    && $0.partition == record.partition
            }
            if known == nil {
                pasts.append(
                    KeyHistory(
                        node: record.node,
                        region: record.region,
                        partition: record.partition
                    )
                )
            }
            self.checkApplyOrder(&pasts[known ?? pasts.count - 1], row: row, record: record)
        }
        if deletes { self.resurrection.checkedCount += 1 }
    }

    private mutating func checkApplyOrder(
        _ past: inout KeyHistory,
        row: UInt32,
        record: ReplicaApplyRecord
    ) {
        self.monotone.checkedCount += 1
        if let last = past.rows.last,
            record.sequence <= self.history.replicaApplyRecord(at: last).sequence
        {
            // A replica that lost its disk may replay log entries that it first received in a
            // snapshot.
            let isSame = self.matchesEarlierApplyDecision(in: past, record) ?? true
            if isSame { self.replays += 1 }
            if isSame || record.sequence < self.history.replicaApplyRecord(at: last).sequence {
                return
            }
        }
        past.rows.append(row)
        guard record.decision == .applied else { return }
        if let holds = past.currentRow,
            record.timestamp <= self.history.replicaApplyRecord(at: holds).timestamp
        {
            self.recordViolation(
                in: \.monotone,
                "a replica went back to an older version",
                rows: [holds, row]
            )
        }
        if let deleted = past.deleted, !record.isDelete,
            record.timestamp < self.history.replicaApplyRecord(at: deleted).timestamp
        {
            let what = "an older version returned after a delete"
            self.recordViolation(in: \.resurrection, what, rows: [deleted, row])
        }
        if record.isDelete {
            let known = past.deleted.map { self.history.replicaApplyRecord(at: $0).timestamp }
            if known.map({ $0 < record.timestamp }) ?? true { past.deleted = row }
        }
        past.currentRow = row
    }

    /// Whether the replica made the same decision at this position before, or nil if it made none.
    private mutating func matchesEarlierApplyDecision(
        in past: KeyHistory,
        _ record: ReplicaApplyRecord
    )
        -> Bool?
    {
        var index = past.rows.count - 1
        var earlierRow: UInt32?
        while index >= 0 {
            let known = self.history.replicaApplyRecord(at: past.rows[index])
            if known.sequence < record.sequence { break }
            if known.sequence == record.sequence {
                if known.timestamp == record.timestamp, known.decision == record.decision {
                    return true
                }
                earlierRow = past.rows[index]
            }
            index -= 1
        }
        guard let earlierRow else { return nil }
        // A position may get several changes of one batch, but only while it is the last position.
        if let last = past.rows.last,
            self.history.replicaApplyRecord(at: last).sequence > record.sequence
        {
            let what = "a replica replayed its log with a different result"
            self.recordViolation(in: \.agreement, what, rows: [earlierRow], last: record)
        }
        return false
    }

    // MARK: Decisions

    private mutating func checkApplyDecision(row: UInt32, record: ReplicaApplyRecord) {
        self.decisions.checkedCount += 1
        guard let against = record.comparedWith else { return }
        let right: ApplyDecision =
            record.timestamp == against ? .same : record.timestamp < against ? .older : .applied
        let isRight = record.decision == right
        if record.timestamp.time == against.time, record.timestamp.region != against.region {
            self.ties.checkedCount += 1
            if !isRight {
                self.recordViolation(
                    in: \.ties,
                    "the lower-ranked region won a timestamp tie",
                    rows: [row]
                )
            }
        }
        guard !isRight else { return }
        self.recordViolation(
            in: \.decisions,
            "the timestamps require \"\(right.rawValue)\"",
            rows: [row]
        )
    }

    // MARK: Replicas among themselves

    /// Compares the records of a region's replicas at each log position.
    private mutating func compareReplicas(key: Int, rows: ArraySlice<UInt32>) {
        let applied = self.history.evidence.applied
        let sorted = rows.filter { applied[Int($0)].decision == .applied }.sorted { left, right in
            let (left, right) = (applied[Int(left)], applied[Int(right)])
            return (left.region, left.partition, left.sequence, left.rank)
                < (right.region, right.partition, right.sequence, right.rank)
        }
        var start = 0
        while start < sorted.count {
            let first = applied[Int(sorted[start])]
            var end = start + 1
            while end < sorted.count, applied[Int(sorted[end])].hasSameLogPosition(as: first) {
                end += 1
            }
            self.compareRecordsAtLogPosition(sorted[start..<end])
            start = end
        }
    }

    private mutating func compareRecordsAtLogPosition(_ rows: ArraySlice<UInt32>) {
        self.agreement.checkedCount += rows.count
        guard let first = rows.first, rows.count > 1 else { return }
        let all = rows.map(self.history.replicaApplyRecord)
        for (row, record) in zip(rows, all) {
            // A position may hold several changes of one batch, so match them by timestamp.
            let twin = zip(rows, all).first { $0.1.timestamp == record.timestamp }
            if let twin, twin.1.write != record.write || twin.1.isDelete != record.isDelete {
                let what = "two versions share a log position and timestamp"
                return self.recordViolation(in: \.agreement, what, rows: [twin.0, row])
            }
        }
        let mine = all.filter { $0.node == all[0].node }.map(\.timestamp)
        if let (row, _) = zip(rows, all).first(where: { !mine.contains($1.timestamp) }) {
            let what = "replicas applied different versions at the same log position"
            self.recordViolation(in: \.agreement, what, rows: [first, row])
        }
    }

    // MARK: Text

    private mutating func recordViolation(
        in result: WritableKeyPath<Self, CheckResult>,
        _ summary: String,
        rows: [UInt32],
        last: ReplicaApplyRecord? = nil
    ) {
        let records = rows.map(self.history.replicaApplyRecord) + (last.map { [$0] } ?? [])
        let key = records.first.map { self.history.names.displayName($0.key) } ?? ""
        self[keyPath: result].recordViolation(
            "\(key): \(summary)",
            details: records.map { self.history.describeApply($0) }
        )
    }
}

extension ReplicaApplyRecord {
    fileprivate func hasSameLogPosition(as other: ReplicaApplyRecord) -> Bool {
        self.region == other.region && self.partition == other.partition
            && self.sequence == other.sequence
    }
}
