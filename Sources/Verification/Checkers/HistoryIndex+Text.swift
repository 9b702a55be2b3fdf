import History

/// Formats history records for counterexamples.
extension HistoryIndex {
    /// `+1.234567 s` after the first event.
    func text(time: HistoryTime) -> String {
        guard time != .max else { return "open" }
        let micros = (time - min(time, self.evidence.startsAt)) / 1_000
        let digits = String(micros % 1_000_000)
        let zeros = String(repeating: "0", count: 6 - digits.utf8.count)
        return "+\(micros / 1_000_000).\(zeros)\(digits) s"
    }

    func intervalText(from: HistoryTime, until: HistoryTime) -> String {
        "[\(self.text(time: from)) … \(self.text(time: until))]"
    }

    func text(_ observed: ObservedValue) -> String {
        switch observed {
        case .unknown: "an unrecorded value"
        case .nothing: "no item"
        case .write(let write): self.names.display(write)
        }
    }

    func text(_ timestamp: HistoryTimestamp?) -> String {
        guard let timestamp else { return "no timestamp" }
        return "\(timestamp.time) \(self.names.display(region: timestamp.region))"
    }

    /// Describes an operation: its interval, client, request and response.
    func text(_ operation: Operation) -> String {
        let span = self.intervalText(from: operation.invokedAt, until: operation.returnedAt)
        let who = "\(self.names.display(region: operation.region)) client \(operation.client)"
        return "\(span) \(who): \(self.requestAndResponseText(operation))"
    }

    func requestAndResponseText(_ operation: Operation) -> String {
        "\(self.requestText(operation)) → \(self.responseText(operation))"
    }

    private func requestText(_ operation: Operation) -> String {
        let isStrongGet = operation.isConsistent && operation.kind == .get
        var text = isStrongGet ? "strong get" : operation.kind.rawValue
        if operation.isPageRead { text += " with page \(operation.id)" }
        if let write = operation.write { text += " \(self.names.display(write))" }
        switch operation.condition {
        case .none: break
        case .previous(let write): text += " if it is \(self.names.display(write))"
        case .exists(true): text += " if it exists"
        case .exists(false): text += " if it does not exist"
        }
        return text
    }

    private func responseText(_ operation: Operation) -> String {
        let timestamp = operation.timestamp.map { ", timestamp \(self.text($0))" } ?? ""
        switch operation.outcome {
        case .ok where operation.kind == .get: return self.text(operation.seen) + timestamp
        case .ok:
            let replaced =
                operation.seen == .unknown ? "" : ", replaced \(self.text(operation.seen))"
            return "ok\(replaced)\(timestamp)"
        case .conditionFailed:
            let saw = operation.seen == .unknown ? "" : ", saw \(self.text(operation.seen))"
            return "condition failed\(saw)"
        case .failed: return "failed"
        case .open: return "unknown"
        }
    }

    func text(_ record: AppliedRecord) -> String {
        let version =
            record.isDelete ? "delete \(self.text(record.write))" : self.text(record.write)
        let against = record.against.map { " against \(self.text($0))" } ?? ""
        return "\(self.names.display(record.node)) partition \(record.partition) sequence "
            + "\(record.sequence): \(version), timestamp \(self.text(record.timestamp)), "
            + "\(record.decision.rawValue)\(against)"
    }

    func text(_ state: FinalState) -> String {
        let what = state.isDelete ? "deleted" : self.text(state.write)
        let timestamp = state.timestamp.map { ", timestamp \(self.text($0))" } ?? ""
        return "\(self.names.display(state.node)) ends with \(what)\(timestamp)"
    }

    func text(_ key: Int) -> String { self.names.display(KeyName(UInt32(key))) }
}
