import Checkers
public import History

/// An acknowledged write that the final item does not descend from, and the write that won.
public struct DiscardedWrite: Sendable {
    /// A client's write in the history.
    public struct Operation: Sendable {
        public var id: UInt64
        public var region: String
        /// The copy of a service that sent the write, such as `api@us-east-1`.
        public var caller: String?
        public var sentAt: HistoryTime
        /// Nil if the client got no response.
        public var acknowledgedAt: HistoryTime?
    }

    public var table: String
    /// The key in a history's notation, `pk|sk`.
    public var key: String
    public var operation: Operation
    /// False if a later put or delete replaced the write, so that `lost` does not count it.
    public var isLost: Bool
    public var outcome: LostOrLateWrite.Outcome
    public var cause: WriteLossReason.Kind?
    /// Nil unless the write was overwritten by a version that matches a recorded request.
    public var winner: Operation?
}

extension RunMeasurements {
    /// Returns the writes that the metric `discarded` counts, in the order of acknowledgement.
    public func discardedWrites() -> [DiscardedWrite] {
        guard !self.discarded.losses.isEmpty else { return [] }
        let versions = self.history.findLostWrites(after: self.wipes).discarded
            .filter { $0.acknowledgedAt >= self.span.from }
        let lost = Dictionary(grouping: self.lost, by: \.acknowledgedAt)
        var writes: [UInt64: DiscardedWrite] = [:]
        for (key, versions) in Dictionary(grouping: versions, by: \.key) {
            let makers = self.writesByTimestamp(of: key)
            let byTime = Dictionary(grouping: makers.values, by: \.returnedAt)
            for version in versions {
                let own = byTime[version.acknowledgedAt]?.first {
                    $0.write == version.write && $0.region == version.region && writes[$0.id] == nil
                }
                guard let own else { continue }
                var write = self.makeDiscardedWrite(own, outcome: .vanished)
                write.isLost = lost[version.acknowledgedAt]?.contains(version) ?? false
                if let winner = version.winner {
                    write.outcome = .overwritten(
                        by: winner.write.name.map { self.names.displayName($0) },
                        of: self.names.displayName(region: winner.region)
                    )
                    write.winner = makers[winner.timestamp].map(self.describeWrite)
                }
                writes[own.id] = write
            }
        }
        let explainer = LostWriteExplainer(history: self.history, requests: self.requests)
        for (_, loss) in explainer.explainLosses(self.lost, since: self.span.from) {
            if let id = loss.operation { writes[id]?.cause = loss.reason.kind }
        }
        let successor = self.tableStepResults.tableSwitch?.table ?? ""
        for write in self.strandedWrites {
            writes[write.id] = self.makeDiscardedWrite(write, outcome: .abandoned(for: successor))
        }
        return writes.values.sorted {
            ($0.operation.acknowledgedAt ?? 0, $0.operation.id)
                < ($1.operation.acknowledgedAt ?? 0, $1.operation.id)
        }
    }

    /// Includes the writes without a response whose name identifies their version.
    private func writesByTimestamp(of key: InternedKey) -> [HistoryTimestamp: HistoryOperation] {
        var writes: [HistoryTimestamp: HistoryOperation] = [:]
        for write in self.history.operations[Int(key.number)].map(self.history.operationAtRow)
        where write.kind.isWrite && write.outcome == .open {
            if let timestamp = self.history.timestamp(of: write) { writes[timestamp] = write }
        }
        for (row, timestamp) in AcknowledgedWrites(Int(key.number), self.history).known {
            writes[timestamp] = self.history.operationAtRow(row)
        }
        return writes
    }

    private func makeDiscardedWrite(_ write: HistoryOperation, outcome: LostOrLateWrite.Outcome)
        -> DiscardedWrite
    {
        DiscardedWrite(
            table: self.tableName(of: write.key),
            key: self.names.displayName(key: write.key),
            operation: self.describeWrite(write),
            isLost: true,
            outcome: outcome
        )
    }

    private func describeWrite(_ write: HistoryOperation) -> DiscardedWrite.Operation {
        DiscardedWrite.Operation(
            id: write.id,
            region: self.names.displayName(region: write.region),
            caller: self.callers[write.id].map { self.names.displayName($0) },
            sentAt: write.invokedAt,
            acknowledgedAt: write.outcome == .ok && !write.isUnacknowledged ? write.returnedAt : nil
        )
    }
}
