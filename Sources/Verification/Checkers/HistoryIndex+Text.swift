import History

/// Formats history records for counterexamples.
extension HistoryIndex {
    /// Formats a time relative to the first event, as in `+1.234567 s`.
    func formatTime(_ time: HistoryTime) -> String {
        guard time != .max else { return "open" }
        let micros = (time - min(time, self.evidence.startsAt)) / 1_000
        let digits = String(micros % 1_000_000)
        let zeros = String(repeating: "0", count: 6 - digits.utf8.count)
        return "+\(micros / 1_000_000).\(zeros)\(digits) s"
    }

    func formatInterval(from: HistoryTime, until: HistoryTime) -> String {
        "[\(self.formatTime(from)) … \(self.formatTime(until))]"
    }

    func describeValue(_ observed: ObservedValue) -> String {
        switch observed {
        case .unknown: "an unrecorded value"
        case .nothing: "no item"
        case .write(let write): self.names.displayName(write)
        }
    }

    func formatTimestamp(_ timestamp: HistoryTimestamp?) -> String {
        guard let timestamp else { return "no timestamp" }
        return "\(timestamp.time) \(self.names.displayName(region: timestamp.region))"
    }

    /// Describes an operation: its interval, client, request and response.
    func describeOperation(_ operation: HistoryOperation) -> String {
        let span = self.formatInterval(from: operation.invokedAt, until: operation.returnedAt)
        let who = "\(self.names.displayName(region: operation.region)) client \(operation.client)"
        return "\(span) \(who): \(self.requestAndResponseText(operation))"
    }

    func requestAndResponseText(_ operation: HistoryOperation) -> String {
        "\(self.requestText(operation)) → \(self.responseText(operation))"
    }

    private func requestText(_ operation: HistoryOperation) -> String {
        let isStrongGet = operation.isConsistent && operation.kind == .get
        var text = isStrongGet ? "strong get" : operation.kind.rawValue
        if operation.isPageRead { text += " with page \(operation.id)" }
        if let write = operation.write { text += " \(self.names.displayName(write))" }
        switch operation.condition {
        case .none: break
        case .previous(let write): text += " if it is \(self.names.displayName(write))"
        case .exists(true): text += " if it exists"
        case .exists(false): text += " if it does not exist"
        }
        return text
    }

    private func responseText(_ operation: HistoryOperation) -> String {
        let timestamp = operation.timestamp.map { ", timestamp \(self.formatTimestamp($0))" } ?? ""
        switch operation.outcome {
        case .ok where operation.kind == .get: return self.describeValue(operation.seen) + timestamp
        case .ok:
            let replaced =
                operation.seen == .unknown ? "" : ", replaced \(self.describeValue(operation.seen))"
            return "ok\(replaced)\(timestamp)"
        case .conditionFailed:
            let saw =
                operation.seen == .unknown ? "" : ", saw \(self.describeValue(operation.seen))"
            return "condition failed\(saw)"
        case .failed: return "failed"
        case .open: return "unknown"
        }
    }

    func describeApply(_ record: ReplicaApplyRecord) -> String {
        let version =
            record.isDelete
            ? "delete \(self.describeValue(record.write))" : self.describeValue(record.write)
        let against = record.comparedWith.map { " against \(self.formatTimestamp($0))" } ?? ""
        return "\(self.names.displayName(record.node)) partition \(record.partition) sequence "
            + "\(record.sequence): \(version), "
            + "timestamp \(self.formatTimestamp(record.timestamp)), "
            + "\(record.decision.rawValue)\(against)"
    }

    func describeFinalState(_ state: FinalReplicaState) -> String {
        let what = state.isDelete ? "deleted" : self.describeValue(state.write)
        let timestamp = state.timestamp.map { ", timestamp \(self.formatTimestamp($0))" } ?? ""
        return "\(self.names.displayName(state.node)) ends with \(what)\(timestamp)"
    }

    func formatKey(_ key: Int) -> String { self.names.displayName(InternedKey(UInt32(key))) }
}
