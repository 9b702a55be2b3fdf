import History

/// Judges that all regions of a strong table apply the same versions in the same order.
///
/// Lines may be missing: a process dies before it writes them, a snapshot takes their place. So
/// whole logs are not compared. Each line says what its version replaced, and all must agree.
struct SameOrderCheck {
    private let file: CaseFile
    private let plan: CheckPlan

    init(_ file: CaseFile, _ plan: CheckPlan) {
        self.file = file
        self.plan = plan
    }

    func run() -> CheckResult {
        var result = CheckResult(.sameOrder)
        for key in 0..<self.file.keyCount
        where !self.file.applied[key].isEmpty
            && (self.plan.takesAllForStrong || self.file.isStrong(key))
        {
            result.judged += 1
            guard let (summary, records) = self.fault(key) else { continue }
            result.violate("\(self.file.text(key)): \(summary)", records.map(self.file.text))
        }
        return result
    }

    private func fault(_ key: Int) -> (summary: String, records: [Applied])? {
        var byStamp: [HistoryStamp: Applied] = [:]
        var byReplaced: [HistoryStamp: Applied] = [:]
        for record in self.file.applied[key].lazy.map(self.file.decision) {
            if record.decision == .older { return ("a region skipped a version", [record]) }
            // Nothing is replaced where a tombstone was forgotten, which regions do by themselves.
            guard record.decision == .applied, let replaced = record.against else { continue }
            if let other = byStamp.updateValue(record, forKey: record.stamp),
                other.against != replaced
            {
                return ("a version replaced different ones", [other, record])
            }
            if let other = byReplaced.updateValue(record, forKey: replaced),
                other.stamp != record.stamp
            {
                return ("different versions replaced the same one", [other, record])
            }
        }
        return nil
    }
}
