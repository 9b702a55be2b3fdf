/// Describes a group of calls or DynamoDB requests from a report's evidence.
@dynamicMemberLookup struct ReportedTraffic {
    enum Kind: String { case call, read, write }

    let group: RunReport.Evidence.Traffic
    let kind: Kind
    /// The region in which the caller runs.
    let home: String?

    subscript<Value>(dynamicMember path: KeyPath<RunReport.Evidence.Traffic, Value>) -> Value {
        self.group[keyPath: path]
    }

    var mostlyFailed: Bool { 2 * self.failed > self.count }

    /// `all 90 write attempts failed`, or `12 of 15 calls got no response`.
    var failures: String {
        // Each retry of an SDK is a DynamoDB request, so one call can make several attempts.
        let noun = self.kind.rawValue + (self.kind == .call ? "" : " attempt")
        let total = CauseText.count(self.count, of: noun)
        let share = self.failed < self.count ? "\(self.failed) of " : self.count > 1 ? "all " : ""
        let outcome =
            switch self.failed {
            case self.unanswered: "got no response"
            case self.slow + self.unanswered: "were too slow"
            default: "failed"
            }
        return "\(share)\(total) \(self.count == 1 && self.slow == 1 ? "was too slow" : outcome)"
    }

    /// The history may list a write to a missing table as a read, so this counts requests.
    var missingTable: FailureCause? {
        guard self.mostlyFailed, self.error?.hasPrefix("ResourceNotFound") == true else {
            return nil
        }
        return FailureCause(
            kind: .missingTable,
            subject: [self.target],
            sentence: "\(self.caller ?? "the program") did not find the table \(self.target) in "
                + "\(self.region), where \(CauseText.count(self.failed, of: "request")) failed"
        )
    }

    func describeHang(_ wait: ReportPeriod) -> FailureCause {
        let client = self.caller ?? (self.kind == .call ? "a customer" : "the program")
        return FailureCause(
            kind: .hangingRequests,
            subject: [self.caller ?? ""],
            sentence: "\(client) waited \(CauseText.duration(wait.length)) for a response to one "
                + "\(self.kind.rawValue) in \(self.region)"
        )
    }
}
