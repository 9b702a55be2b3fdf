/// Merges the failures of the trials and of the timed runs that have one cause.
///
/// A trial shows single calls and gives the most specific fix, so its finding stands for the group.
struct FindingGroups {
    private(set) var all: [SignOff.Finding] = []
    /// The findings of the trials, at the same indexes as in ``all``.
    private var trials: [RunReport.Finding] = []

    /// Takes the failed rows, grouped by their causes.
    init(_ groups: [[RunSetRow]]) {
        for row in groups.joined() where row.hasTrials {
            for finding in row.runs.flatMap({ $0.findings ?? [] }) where finding.class == .lasting {
                self.trials.append(finding)
                self.all.append(Self.describe(finding, in: row))
            }
        }
        for rows in groups where !rows[0].hasTrials { self.add(rows) }
    }

    private static func describe(_ finding: RunReport.Finding, in row: RunSetRow) -> SignOff.Finding
    {
        let calls = finding.calls.filter { call in
            call.oneCopy != nil || call.requests.contains(where: \.isWrite)
        }
        return SignOff.Finding {
            ($0.name, $0.fix, $0.command) = (finding.anomaly, finding.fix, finding.command)
            $0.details =
                ["Trial \(finding.trial): \(finding.title)."] + calls.map(\.text)
                + finding.observations
            ($0.rows, $0.identity) = ([row.name], [row.name, finding.anomaly])
        }
    }

    private mutating func add(_ rows: [RunSetRow]) {
        let cause = rows[0].decidingRun?.cause
        if let index = cause.flatMap(self.findTrial) {
            self.all[index].rows += rows.map(\.name)
            return
        }
        let sentence = rows[0].explanation ?? ""
        let name = cause?.anomaly?.rawValue ?? cause?.kind.title
        self.all.append(
            SignOff.Finding {
                ($0.name, $0.fix, $0.command) = (name ?? "failure", cause?.remedy, rows[0].command)
                $0.details = ["In \(rows[0].name), \(sentence)."]
                ($0.rows, $0.identity) = (rows.map(\.name), cause?.identity ?? [sentence])
            }
        )
    }

    /// Returns the anomaly of the trials that is the cause of a timed run's failure, if any.
    func anomaly(behind run: RunSummary) -> String? {
        run.cause.flatMap(self.findTrial).map { self.trials[$0].anomaly }
    }

    /// Returns the trial's finding that has the anomaly of a timed run's cause, on the same table.
    private func findTrial(with cause: FailureCause) -> Int? {
        guard let anomaly = cause.anomaly else { return nil }
        // The other causes name a route or an outside service, which a finding does not keep.
        let namesTable: Set<FailureCause.Kind> = [
            .concurrentUpdates, .conditionRace, .expiredItem, .repeatedWrite, .replicationLag,
        ]
        let candidates = self.trials.indices.filter { index in
            let tables = self.trials[index].calls.flatMap(\.requests).map(\.table)
            return !namesTable.contains(cause.kind) || tables.contains(cause.subject?.first)
        }
        let anomalyAt = { (index: Int) in Anomaly(rawValue: self.trials[index].anomaly) }
        return candidates.first { anomalyAt($0) == anomaly }
            ?? candidates.first { anomalyAt($0)?.general == anomaly.general }
    }
}

extension Anomaly {
    /// The anomaly of which this one is a special case, as far as a timed run can see.
    ///
    /// Such a run only sees that the last writer has discarded a write.
    fileprivate var general: Anomaly {
        switch self {
        case .deleteAgainstUpdate, .expiryAgainstUpdate, .keyCollision, .twoWinners: .lostUpdate
        case .causalOrder, .readYourWrites: .staleRead
        default: self
        }
    }
}

extension FailureCause.Kind {
    /// The heading of a finding; most kinds are clear by their own names.
    fileprivate var title: String {
        switch self {
        case .expectation: "a missed objective"
        case .audit: "a failed audit"
        case .checksPassed: "a health check that misses the failure"
        case .noRequest: "calls that fail without a request"
        case .streamFunction: "a stream function in several regions"
        case .undersized: "an undersized region"
        case .undetermined: Anomaly.undetermined.rawValue
        default: self.rawValue.replacing("-", with: " ")
        }
    }
}
