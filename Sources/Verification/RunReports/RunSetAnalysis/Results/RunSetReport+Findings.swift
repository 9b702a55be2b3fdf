/// The causes, warnings and assumptions of a set. Each appears once, with its rows.
extension RunSetReport {
    /// The rows that did not pass and that no other row makes up for, grouped by their cause.
    public var rowsByCause: [[RunSetRow]] {
        let tested = TestedFaults(self.rows)
        let rows = self.rows.filter { $0.verdict != .passed && !tested.covers($0) }
        return rows.groupedInOrder { row -> [String] in
            // The explanation of an unfinished or inconsistent row has more than its cause.
            let isUniform = row.isComplete && Set(row.runs.map(\.verdict)).count == 1
            let cause = isUniform ? row.decidingRun?.cause?.identity : nil
            return [row.verdict.rawValue] + (cause ?? [row.explanation ?? ""])
        }
    }

    public var warnings: [String] {
        let losing = self.rows.filter { row in
            row.verdict == .passed && row.runs.contains { $0.metrics[.lost]?.low ?? 0 > 0 }
        }
        let names = losing.map(\.name).joined(separator: ", ")
        return (losing.isEmpty ? [] : ["Passed, but lost acknowledged writes: \(names)."])
            + self.mergeNotices(\.warnings)
    }

    public var assumptions: [String] {
        let own = self.rows.filter { $0.runs.contains(where: \.hasOwnExpectations) }
        return self.mergeNotices(\.assumptions)
            + Set(own.map { $0.scenario ?? $0.name }).sorted().map {
                "\($0) was judged by its own expectations."
            }
    }

    /// The notes, and what a reader must know to interpret the table.
    public var tableNotes: [String] {
        let covered = self.rows.filter(TestedFaults(self.rows).covers).map(\.name)
        let note =
            "No customer met a fault of \(covered.joined(separator: ", ")). "
            + "Other rows tested the same kinds of fault."
        return (covered.isEmpty ? [] : [note]) + self.rangeNotes
    }

    private var rangeNotes: [String] {
        if self.rows.contains(where: { $0.runs.count > 1 }) {
            return ["A range covers all runs of its row."] + self.notes
        }
        let times = self.rows.flatMap(\.runs).compactMap { $0.metrics[.rto] }
        guard times.contains(where: \.isShownAsRange) else { return self.notes }
        return ["A range means that the requests do not show the exact value."] + self.notes
    }

    /// Names the rows of each distinct sentence, unless all rows have it.
    private func mergeNotices(_ sentences: (RunSummary) -> [String]) -> [String] {
        let finished = self.rows.filter { !$0.runs.isEmpty }
        let all = finished.flatMap { row in
            row.runs.flatMap(sentences).groupedInOrder { $0 }.map { (row: row.name, text: $0[0]) }
        }
        return all.groupedInOrder { $0.text }.map { group in
            let names = group.map { $0.row }.joined(separator: ", ")
            let isCommon = finished.allSatisfy { row in
                row.hasTrials || group.contains { $0.row == row.name }
            }
            return isCommon ? group[0].text : "\(names): \(group[0].text)"
        }
    }
}
