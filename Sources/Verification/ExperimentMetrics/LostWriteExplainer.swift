import Checkers
public import History

/// Explains lost writes by the requests that a history recorded.
struct LostWriteExplainer {
    let history: HistoryIndex
    /// By the ID of the operation.
    let requests: [UInt64: WriteRequest]

    /// An acknowledged write.
    private struct AcknowledgedWrite {
        var operation: HistoryOperation
        var timestamp: HistoryTimestamp
        /// The version that its region held before it.
        var base: HistoryTimestamp?
        var request: WriteRequest?
        var loss: LostWrite?
        /// Whether its region's previous request for the key was a read.
        var followsRead: Bool
    }

    /// Returns the lost writes, and the writes whose condition also passed in another region.
    ///
    /// The latter need not be lost: the holder of a lock may have deleted it again.
    func explainLosses(_ lost: [LostWrite], since: HistoryTime = 0) -> [(
        key: InternedKey, loss: ExplainedWriteLoss
    )] {
        let names = self.history.names
        let lostByKey = Dictionary(grouping: lost, by: \.key)
        var replicated: Set<UInt32> = []
        for record in self.history.evidence.applied where record.region != record.timestamp.region {
            replicated.insert(names.tableNumber(of: record.key))
        }
        let firstQueries = Dictionary(
            grouping: self.history.evidence.pageRequests,
            by: \.table.number
        ).mapValues { Dictionary($0.map { ($0.region, $0.time) }, uniquingKeysWith: min) }
        return (0..<self.history.keyCount).flatMap {
            number -> [(key: InternedKey, loss: ExplainedWriteLoss)] in
            let key = InternedKey(UInt32(number))
            let origins = Set(
                self.history.applied[number].map {
                    self.history.replicaApplyRecord(at: $0).timestamp.region
                }
            )
            let mayRace =
                origins.count > 1 && !self.history.isInMRSCTable(key: number)
                && replicated.contains(names.tableNumber(of: key))
            guard mayRace || lostByKey[key] != nil else { return [] }
            let writes = self.acknowledgedWrites(of: number, lost: lostByKey[key] ?? [])
            let raced = mayRace ? self.findConditionRaces(writes) : []
            let byRegion = Dictionary(grouping: writes, by: \.timestamp.region)
            let harmless = self.findHarmlessVersions(
                of: number,
                among: writes,
                firstQueries: firstQueries[names.tableNumber(of: key)] ?? [:]
            )
            return writes.compactMap { write in
                let kind =
                    raced.contains(write.timestamp)
                    ? .condition
                    : self.classifyLoss(
                        of: write,
                        writesByRegion: byRegion,
                        isHarmless: harmless.contains(write.timestamp)
                    )
                guard let kind, write.operation.returnedAt >= since else { return nil }
                var loss = ExplainedWriteLoss(
                    table: names.displayName(tableOf: key),
                    key: names.displayName(key: key),
                    kind
                )
                loss.operation = write.operation.id
                loss.sample = self.makeSample(of: write, key: loss.key, among: writes)
                loss.reason.api = write.request.map { names.displayName($0.api) }
                loss.reason.update = write.request?.update.map { names.displayName($0) }
                loss.reason.condition = self.conditionExpression(of: write)
                return (key, loss)
            }
        }
    }

    private func makeSample(
        of write: AcknowledgedWrite,
        key: String,
        among writes: [AcknowledgedWrite]
    ) -> WriteLossCause.Sample? {
        let side = { (timestamp: HistoryTimestamp) -> WriteLossCause.Sample.Side in
            let next = writes[writes.partitionPoint { $0.timestamp < timestamp }...].first
            let time = next?.timestamp == timestamp ? next?.operation.returnedAt : nil
            return (self.history.names.displayName(region: timestamp.region), timestamp.time, time)
        }
        return write.loss.map {
            .init(
                key: key,
                loser: side(write.timestamp),
                winner: $0.winner.map { side($0.timestamp) }
            )
        }
    }

    /// The acknowledged writes of a key, in timestamp order.
    private func acknowledgedWrites(of key: Int, lost: [LostWrite]) -> [AcknowledgedWrite] {
        var bases: [HistoryTimestamp: HistoryTimestamp?] = [:]
        var held: [RegionRank: HistoryTimestamp] = [:]
        for record in self.history.applied[key].lazy.map(self.history.replicaApplyRecord) {
            if record.region == record.timestamp.region, bases[record.timestamp] == nil {
                bases[record.timestamp] = .some(held[record.region])
            }
            held[record.region] = max(held[record.region] ?? record.timestamp, record.timestamp)
        }
        var afterRead: Set<UInt32> = []
        var wasRead: [RegionRank: Bool] = [:]
        for row in self.history.operations[key]
        where self.history.operationAtRow(row).outcome == .ok {
            let operation = self.history.operationAtRow(row)
            if wasRead[operation.region] == true { afterRead.insert(row) }
            wasRead[operation.region] = operation.kind == .get
        }
        let lostByTime = Dictionary(grouping: lost, by: \.acknowledgedAt)
        return AcknowledgedWrites(key, self.history).known.compactMap {
            row,
            timestamp -> AcknowledgedWrite? in
            let operation = self.history.operationAtRow(row)
            guard !operation.isUnacknowledged else { return nil }
            return AcknowledgedWrite(
                operation: operation,
                timestamp: timestamp,
                // Without a replica's record, the write shares its base with no other.
                base: bases[timestamp] ?? .some(timestamp),
                request: self.requests[operation.id],
                loss: lostByTime[operation.returnedAt]?.first { $0.write == operation.write },
                followsRead: afterRead.contains(row)
            )
        }.sorted { $0.timestamp < $1.timestamp }
    }

    private func classifyLoss(
        of write: AcknowledgedWrite,
        writesByRegion byRegion: [RegionRank: [AcknowledgedWrite]],
        isHarmless: Bool
    ) -> WriteLossReason.Kind? {
        guard let loss = write.loss else { return nil }
        guard let winner = loss.winner else { return .vanished }
        let isDelete = write.operation.kind == .delete
        // The result is equal if the winner's next write, or that write's base, did the same.
        let others = byRegion[winner.region] ?? []
        let next = others.partitionPoint { $0.timestamp <= write.timestamp }
        if next < others.count {
            let base = others.partitionPoint {
                $0.timestamp < others[next].base ?? others[next].timestamp
            }
            let isBase = base < others.count && others[base].timestamp == others[next].base
            let twins = [others[next]] + (isBase ? [others[base]] : [])
            if isDelete, twins.contains(where: { $0.operation.kind == .delete }) {
                return isHarmless ? .bothDeleted : .sameResult
            }
            if let digest = write.request?.digest,
                let twin = twins.first(where: { $0.request?.digest == digest })
            {
                if write.followsRead, twin.followsRead { return .sameValueAfterRead }
                return isHarmless ? .sameValue : .sameResult
            }
        }
        switch write.request?.effect {
        case .increment: return .increment
        case .append: return .append
        case nil: return isDelete ? .delete : write.operation.kind == .put ? .put : .update
        }
    }

    /// Returns the versions whose conflicts are known to be harmless.
    ///
    /// All versions since the regions last agreed must come from equal, unconditional requests, and
    /// at most one region may have read the item first. `firstQueries` has each region's first
    /// Query or Scan of the table, which can reveal an item or its absence.
    private func findHarmlessVersions(
        of key: Int,
        among writes: [AcknowledgedWrite],
        firstQueries: [RegionRank: HistoryTime]
    ) -> Set<HistoryTimestamp> {
        let byTimestamp = Dictionary(uniqueKeysWithValues: writes.map { ($0.timestamp, $0) })
        let groups = self.history.divergentVersions(of: key).filter { versions in
            let known = versions.compactMap { byTimestamp[$0] }
            guard known.count == versions.count,
                known.allSatisfy({ self.conditionExpression(of: $0) == nil })
            else { return false }
            let readers = known.filter {
                $0.followsRead || $0.request?.returnsValues == true
                    || firstQueries[$0.operation.region, default: .max] < $0.operation.invokedAt
            }
            guard Set(readers.map(\.timestamp.region)).count < 2 else { return false }
            let digests = Set(known.map(\.request?.digest))
            return known.allSatisfy { $0.operation.kind == .delete }
                || (digests.count == 1 && !digests.contains(nil))
        }
        return Set(groups.joined())
    }

    // MARK: Conditions

    private struct ConditionalWriteRaceKey: Hashable {
        var base: HistoryTimestamp?
        var condition: String
    }

    /// Returns all but one of the writes that passed the same condition and version in several
    /// regions.
    private func findConditionRaces(_ writes: [AcknowledgedWrite]) -> Set<HistoryTimestamp> {
        var passed: [ConditionalWriteRaceKey: [RegionRank: AcknowledgedWrite]] = [:]
        for write in writes {
            guard let condition = self.conditionExpression(of: write),
                Self.conditionAllowsOneWriter(condition, for: write)
            else { continue }
            passed[ConditionalWriteRaceKey(base: write.base, condition: condition), default: [:]][
                write.timestamp.region
            ] =
                write
        }
        let raced = passed.values.flatMap { rivals in
            rivals.values.sorted {
                ($0.loss == nil ? 1 : 0, $0.timestamp) < ($1.loss == nil ? 1 : 0, $1.timestamp)
            }.dropLast()
        }
        return Set(raced.map(\.timestamp))
    }

    private func conditionExpression(of write: AcknowledgedWrite) -> String? {
        if let request = write.request {
            return request.condition.map { self.history.names.displayName($0) }
        }
        switch write.operation.condition {
        case .none: return nil
        case .exists(let exists):
            return exists ? "attribute_exists(key)" : "attribute_not_exists(key)"
        case .previous: return "w = :previous"
        }
    }

    /// Whether the condition is meant to admit only one of two concurrent writes.
    ///
    /// A test that the item exists is not, unless it guards a delete. Neither is a bound on a
    /// counter, such as `qty >= :n`.
    private static func conditionAllowsOneWriter(_ condition: String, for write: AcknowledgedWrite)
        -> Bool
    {
        if write.operation.kind == .delete { return true }
        let words = condition.split { $0 == " " || $0 == "(" }
        let isNegated = words.contains { $0 == "attribute_not_exists" || $0.uppercased() == "NOT" }
        guard write.request?.effect != nil else {
            return isNegated || condition.contains { ":=<>".contains($0) }
        }
        let signs = condition.split { !"=<>".contains($0) }
        return signs.contains("=") || (isNegated && signs.isEmpty)
    }
}

extension RunMeasurements {
    /// The causes of the writes that were overwritten or vanished.
    public func lossCauses() -> [WriteLossCause] {
        let recorded = LostWriteExplainer(history: self.history, requests: self.requests)
        return WriteLossCause.groupLosses(
            recorded.explainLosses(self.lost, since: self.span.from).map(\.loss)
        )
    }
}

extension ExperimentRunLog {
    /// Replaces entries of the conflict ledger by the recorded losses of their tables.
    ///
    /// One entry can stand for many lost writes, such as a series of increments. An entry whose
    /// losing write is not in the history is returned in `unmatched`. `discarded` counts the
    /// versions that conflicts discarded in those tables.
    public func explainConflicts(
        _ conflicts: [ExplainedWriteLoss],
        names: HistoryStringTable
    ) -> (recorded: [ExplainedWriteLoss], unmatched: [ExplainedWriteLoss], discarded: MetricReading)
    {
        let history = HistoryIndex(self.evidence, names)
        let losses = history.findLostWrites()
        // A write without a winner is still being replicated.
        let lost = losses.writes.filter { $0.winner != nil }
        let keysWithLosses = Set(lost.map(\.key))
        // The ledger orders key attributes by name, and a history by role.
        let parts = { (key: String) in key.split(separator: "|").sorted() }
        let byKey = Dictionary(grouping: conflicts.indices) { parts(conflicts[$0].key) }
        var matched: Set<Int> = []
        var examples: [InternedKey: ExplainedWriteLoss] = [:]
        var tables: [UInt32: String] = [:]
        for number in 0..<history.keyCount {
            let key = InternedKey(UInt32(number))
            guard let candidates = byKey[parts(history.names.displayName(key: key))] else {
                continue
            }
            var timestamps = Set<HistoryTimestamp?>(
                AcknowledgedWrites(number, history).known
                    .filter { !history.operationAtRow($0.row).isUnacknowledged }.map {
                        $0.timestamp
                    }
            )
            // A write whose client timed out can lose with the acknowledged ones before it.
            var regionsWithOpenWrites: Set<RegionRank?> = []
            if keysWithLosses.contains(key) {
                timestamps.formUnion(
                    history.applied[number].map { history.replicaApplyRecord(at: $0).timestamp }
                )
                // A node that is killed before it applies such a write records no version of it.
                regionsWithOpenWrites = Set(
                    history.operations[number].map(history.operationAtRow)
                        .filter { $0.kind.isWrite && $0.outcome == .open }.map(\.region)
                )
            }
            // A table that was created again has a suffix in the history, as in `shop (2)`.
            let table = String(history.names.displayName(tableOf: key).prefix { $0 != " " })
            let found = candidates.filter {
                let loser = conflicts[$0].conflict?.loser
                return conflicts[$0].table == table
                    && (timestamps.contains(loser) || regionsWithOpenWrites.contains(loser?.region))
            }
            guard let first = found.first else { continue }
            matched.formUnion(found)
            (examples[key], tables[history.names.tableNumber(of: key)]) = (conflicts[first], table)
        }
        let recorded = LostWriteExplainer(history: history, requests: self.requests).explainLosses(
            lost
        )
        .compactMap { key, loss -> ExplainedWriteLoss? in
            guard let table = tables[history.names.tableNumber(of: key)] else { return nil }
            var loss = loss
            (loss.table, loss.conflict) = (table, examples[key]?.conflict)
            return loss
        }
        let unmatched = conflicts.indices.filter { !matched.contains($0) }.map { conflicts[$0] }
        let count = losses.discarded.count {
            $0.winner != nil && tables[history.names.tableNumber(of: $0.key)] != nil
        }
        let discarded: MetricReading =
            unmatched.isEmpty && losses.unattributedDiscarded.isEmpty
            ? .known(UInt64(count))
            : .atLeast(UInt64(count), "some versions match no recorded request")
        return (recorded, unmatched, discarded)
    }
}
