import History

/// Follows every replica through its decisions, key by key.
///
/// Five checks in one pass: stamps that a replica applies grow; nothing older returns after a
/// delete; a decision follows the stamps it compared; equal times go to the higher rank; replicas
/// of one region apply the same at the same place of the log. A node that restarts may repeat its
/// last lines: what it repeats must be what it said before.
struct ReplicaCheck {
    private let file: CaseFile
    private var monotone = CheckResult(.monotoneReplicas)
    private var resurrection = CheckResult(.noResurrection)
    private var decisions = CheckResult(.decisions)
    private var ties = CheckResult(.ties)
    private var agreement = CheckResult(.replicasAgree)
    private var replays = 0

    init(_ file: CaseFile) { self.file = file }

    var results: [CheckResult] {
        [self.monotone, self.resurrection, self.decisions, self.ties, self.agreement]
    }

    mutating func run() {
        for key in 0..<self.file.keyCount {
            let rows = self.file.applied[key]
            guard !rows.isEmpty else { continue }
            self.follow(key, rows)
            self.compare(key, rows)
        }
        self.monotone.figures = [Figure("repeated after restarts", self.replays)]
    }

    /// One replica's past with one key.
    private struct Past {
        var node: NodeName
        var partition: UInt64
        /// Rows of its decisions, by growing sequence.
        var rows: [UInt32] = []
        /// The version it holds: the row that applied it.
        var holds: UInt32?
        /// The greatest stamp that a delete had.
        var deleted: UInt32?
    }

    private mutating func follow(_ key: Int, _ rows: ArraySlice<UInt32>) {
        var pasts: [Past] = []
        var deletes = false
        for row in rows {
            let record = self.file.decision(row)
            deletes = deletes || record.isDelete
            self.judgeDecision(row, record)
            let known = pasts.firstIndex {
                $0.node == record.node && $0.partition == record.partition
            }
            if known == nil { pasts.append(Past(node: record.node, partition: record.partition)) }
            self.advance(&pasts[known ?? pasts.count - 1], row, record)
        }
        if deletes { self.resurrection.judged += 1 }
    }

    private mutating func advance(_ past: inout Past, _ row: UInt32, _ record: Applied) {
        self.monotone.judged += 1
        if let last = past.rows.last, record.sequence <= self.file.decision(last).sequence {
            // One that lost its disk may be given by its log what a snapshot gave it before.
            let isSame = self.repeated(past, record) ?? true
            if isSame { self.replays += 1 }
            if isSame || record.sequence < self.file.decision(last).sequence { return }
        }
        past.rows.append(row)
        guard record.decision == .applied else { return }
        if let holds = past.holds, record.stamp <= self.file.decision(holds).stamp {
            self.violate(\.monotone, "a replica went back to an older version", [holds, row])
        }
        if let deleted = past.deleted, !record.isDelete,
            record.stamp < self.file.decision(deleted).stamp
        {
            let what = "an older version returned after a delete"
            self.violate(\.resurrection, what, [deleted, row])
        }
        if record.isDelete {
            let known = past.deleted.map { self.file.decision($0).stamp }
            if known.map({ $0 < record.stamp }) ?? true { past.deleted = row }
        }
        past.holds = row
    }

    /// Whether the replica said so before, at this place; nil if it said nothing there.
    private mutating func repeated(_ past: Past, _ record: Applied) -> Bool? {
        var index = past.rows.count - 1
        var place: UInt32?
        while index >= 0 {
            let known = self.file.decision(past.rows[index])
            if known.sequence < record.sequence { break }
            if known.sequence == record.sequence {
                if known.stamp == record.stamp, known.decision == record.decision { return true }
                place = past.rows[index]
            }
            index -= 1
        }
        guard let place else { return nil }
        // The same place may hold several changes of one batch, but only while it is the last.
        if let last = past.rows.last, self.file.decision(last).sequence > record.sequence {
            let what = "a replica replayed its log with a different result"
            self.violate(\.agreement, what, [place], record)
        }
        return false
    }

    // MARK: Decisions

    private mutating func judgeDecision(_ row: UInt32, _ record: Applied) {
        self.decisions.judged += 1
        guard let against = record.against else { return }
        let right: ApplyDecision =
            record.stamp == against ? .same : record.stamp < against ? .older : .applied
        let isRight = record.decision == right
        if record.stamp.time == against.time, record.stamp.region != against.region {
            self.ties.judged += 1
            if !isRight {
                self.violate(\.ties, "the lower-ranked region won a timestamp tie", [row])
            }
        }
        guard !isRight else { return }
        self.violate(\.decisions, "the timestamps require \"\(right.rawValue)\"", [row])
    }

    // MARK: Replicas among themselves

    /// Compares what the replicas of a region said about each place of their log.
    private mutating func compare(_ key: Int, _ rows: ArraySlice<UInt32>) {
        let applied = self.file.evidence.applied
        let sorted = rows.filter { applied[Int($0)].decision == .applied }.sorted { left, right in
            let (left, right) = (applied[Int(left)], applied[Int(right)])
            return (left.region, left.partition, left.sequence, left.rank)
                < (right.region, right.partition, right.sequence, right.rank)
        }
        var start = 0
        while start < sorted.count {
            let first = applied[Int(sorted[start])]
            var end = start + 1
            while end < sorted.count, applied[Int(sorted[end])].isAt(first) { end += 1 }
            self.comparePlace(sorted[start..<end])
            start = end
        }
    }

    private mutating func comparePlace(_ rows: ArraySlice<UInt32>) {
        self.agreement.judged += rows.count
        guard let first = rows.first, rows.count > 1 else { return }
        let all = rows.map(self.file.decision)
        for (row, record) in zip(rows, all) {
            // A place with several changes of one batch: each must be known to be compared.
            let twin = zip(rows, all).first { $0.1.stamp == record.stamp }
            if let twin, twin.1.write != record.write || twin.1.isDelete != record.isDelete {
                let what = "two versions share a log position and timestamp"
                return self.violate(\.agreement, what, [twin.0, row])
            }
        }
        let mine = all.filter { $0.node == all[0].node }.map(\.stamp)
        if let (row, _) = zip(rows, all).first(where: { !mine.contains($1.stamp) }) {
            let what = "replicas applied different versions at the same log position"
            self.violate(\.agreement, what, [first, row])
        }
    }

    // MARK: Text

    private mutating func violate(
        _ result: WritableKeyPath<Self, CheckResult>,
        _ summary: String,
        _ rows: [UInt32],
        _ last: Applied? = nil
    ) {
        let records = rows.map(self.file.decision) + (last.map { [$0] } ?? [])
        let key = records.first.map { self.file.names.display($0.key) } ?? ""
        self[keyPath: result].violate("\(key): \(summary)", records.map { self.file.text($0) })
    }
}

extension Applied {
    fileprivate func isAt(_ other: Applied) -> Bool {
        self.region == other.region && self.partition == other.partition
            && self.sequence == other.sequence
    }
}
