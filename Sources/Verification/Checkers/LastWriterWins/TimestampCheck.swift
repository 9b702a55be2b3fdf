import History

/// Checks that a write has the same timestamp in every record.
///
/// Two timestamps mean that the write executed twice, as after a retry, or that its timestamp was
/// lost in transit.
struct TimestampCheck {
    private let file: HistoryIndex
    private var result = CheckResult(.oneTimestamp)
    /// For each write, whether it was seen with a timestamp.
    private var isSeen: [Bool]

    init(_ file: HistoryIndex) {
        self.file = file
        self.isSeen = [Bool](repeating: false, count: file.names.writeCount)
    }

    mutating func run() -> CheckResult {
        for operation in self.file.evidence.operations {
            guard let timestamp = operation.timestamp else { continue }
            let write = operation.kind.isWrite ? operation.write : operation.seen.name
            guard let write, operation.outcome == .ok else { continue }
            self.observe(write, timestamp) { $0.text(operation) }
        }
        for record in self.file.evidence.applied {
            guard let write = record.write.name else { continue }
            self.observe(write, record.timestamp) { $0.text(record) }
        }
        for state in self.file.evidence.finals {
            guard let write = state.write.name, let timestamp = state.timestamp else { continue }
            self.observe(write, timestamp) { $0.text(state) }
        }
        return self.result
    }

    private mutating func observe(
        _ write: WriteName,
        _ timestamp: HistoryTimestamp,
        _ text: (HistoryIndex) -> String
    ) {
        if !self.isSeen[Int(write.number)] {
            self.isSeen[Int(write.number)] = true
            self.result.judged += 1
        }
        guard let known = self.file.timestamp(of: write), known != timestamp else { return }
        let name = self.file.names.display(write)
        let summary =
            "\(name) has two timestamps: \(self.file.text(known)) and \(self.file.text(timestamp))"
        let writer = self.file.writer(of: write).map { [self.file.text(self.file.operation($0))] }
        self.result.recordViolation(summary, (writer ?? []) + [text(self.file)])
    }
}
