import Checkers
import History

/// The data that the loss of a region would have cost.
///
/// AWS defines RPO as the maximum acceptable time since the last data recovery point. An
/// expectation states that objective, and these are the values that it is compared with.
extension RunMeasurements {
    /// The age, or the number, of the acknowledged writes that only the failed region had.
    func recoveryPoint(_ subject: MetricSelector) -> MetricReading {
        let reading = self.greatestBacklog(subject) { region, _ in
            (self.failureTimes(of: region) + self.splitBrainTimes(of: region)).sorted()
        }
        guard reading.value != nil else { return reading }
        guard !self.outages.isEmpty else { return .unknown("no fault was injected") }
        // Until they arrive, these writes look like writes to a table deleted long ago.
        let isStranded = self.healedAt == nil && !self.arrivals.stranded.isEmpty
        return isStranded ? .atLeast(reading.value ?? 0, Self.unreplicatedReason) : reading
    }

    /// The RPO that a failure at the worst moment of the run would have had.
    func exposure(_ subject: MetricSelector, since start: HistoryTime = 0) -> MetricReading {
        let reading = self.greatestBacklog(subject) { _, writes in
            // The count peaks at an acknowledgement, and the age just before an arrival.
            let peaks =
                subject.unit == .count
                ? writes.map(\.acknowledged)
                : writes.map { min(max($0.arrived, 1) - 1, self.span.until) }.sorted()
            return peaks.map { max($0, start) }
        }
        guard let value = reading.value, self.unreplicatedCount > 0 else { return reading }
        return .atLeast(value, Self.unreplicatedReason)
    }

    /// Returns the greatest backlog of any region at the ascending times that `times` selects.
    ///
    /// An MRSC write is durable in a second region before it is acknowledged, even if no other
    /// replica has applied it yet, so it counts only if it was in fact lost.
    private func greatestBacklog(
        _ subject: MetricSelector,
        at times: (RegionRank, [WriteReplicationTiming]) -> [HistoryTime]
    ) -> MetricReading {
        if let lack = self.noWritesReason { return .unknown(lack) }
        let lost = Set(self.lost.map(\.write))
        var untraced = self.writesWithoutReplica
        for write in self.unrecordedWrites {
            // The backlog needs only the times, so the missing row is never read.
            untraced[write.region, default: []].append(
                WriteReplicationTiming(
                    row: .max,
                    acknowledged: write.time,
                    arrived: write.replicatedAt,
                    visible: write.replicatedAt
                )
            )
        }
        var backlogs = untraced.map { (region: $0.key, writes: $0.value) }
        for route in self.arrivals.routes {
            let writes = self.arrivals[route].filter { trace in
                let operation = self.history.operationAtRow(trace.row)
                return !self.history.isInMRSCTable(key: Int(operation.key.number))
                    || operation.write.map(lost.contains) == true
            }
            backlogs.append((route.from, writes + (untraced[route.from] ?? [])))
        }
        guard !backlogs.isEmpty else { return .unknown(Self.noGlobalTableReason) }
        var worst: UInt64 = 0
        for (region, unsorted) in backlogs {
            let writes = unsorted.sorted { $0.acknowledged < $1.acknowledged }
            var cursor = ReplicationBacklogCursor(writes)
            for time in times(region, writes) {
                let (age, count) = cursor.backlog(at: time)
                worst = max(worst, subject.unit == .time ? age : UInt64(count))
            }
        }
        let unmatched = self.arrivals.unmatchedWrites.count { $0 >= self.span.from }
        return unmatched == 0
            ? .known(worst)
            : .atLeast(worst, "the recording lacks the outcome of \(unmatched) writes")
    }

    /// By region, the writes to tables that had no replica.
    ///
    /// A replica added later receives them.
    private var writesWithoutReplica: [RegionRank: [WriteReplicationTiming]] {
        guard self.observation.bug != .regionalTablesIgnored else { return [:] }
        let operations = self.history.evidence.operations
        var isRegional = operations.map { $0.kind.isWrite && $0.outcome == .ok }
        for trace in self.arrivals.traces.values.joined() { isRegional[Int(trace.row)] = false }
        let keys = Set(
            operations.indices.filter { isRegional[$0] }.map { Int(operations[$0].key.number) }
        )
        var found: [RegionRank: [WriteReplicationTiming]] = [:]
        // A disassociated replica has left its global table on purpose.
        for key in keys where self.history.replicationGroups(of: key) == nil {
            let writes = AcknowledgedWrites(key, self.history).known.filter {
                isRegional[Int($0.row)]
            }
            guard !writes.isEmpty else { continue }
            let copies = self.history.applied[key].map(self.history.replicaApplyRecord)
                .filter { $0.region != $0.timestamp.region }
            for (row, timestamp) in writes {
                let operation = self.history.operationAtRow(row)
                guard !operation.isUnacknowledged, operation.returnedAt >= self.span.from else {
                    continue
                }
                let copied = max(
                    copies.first { $0.timestamp >= timestamp }?.time ?? .max,
                    operation.returnedAt
                )
                found[operation.region, default: []].append(
                    WriteReplicationTiming(
                        row: row,
                        acknowledged: operation.returnedAt,
                        arrived: copied,
                        visible: copied
                    )
                )
            }
        }
        return found
    }

    /// A sentence for each table whose writes a failed region could not replicate.
    var missingReplicaNotes: [String] {
        let writes = self.writesWithoutReplica.filter { !self.failureTimes(of: $0.key).isEmpty }
            .values.joined()
        let tables = writes.filter { !$0.hasArrived }.map {
            self.names.displayName(tableOf: self.history.operationAtRow($0.row).key)
        }
        return Set(tables).sorted().map {
            "The table \($0) has no replica, so all its writes count toward the RPO."
        }
    }
}
