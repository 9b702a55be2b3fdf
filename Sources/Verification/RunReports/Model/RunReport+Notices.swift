import ExperimentMetrics

extension RunReport {
    /// Adds the cause and the notices that follow from the other members of a single run.
    public mutating func addConclusions() {
        self.cause = FailureCause.explain(self)
        self.updateLossWarning()
        if let model = self.replication {
            self.assumptions.insert(.init(.replication, "Replication lag: \(model.text)."), at: 0)
        }
        if let warning = self.replication?.warning {
            self.warnings.append(ReportNotice(.fastReplication, warning))
        }
        // A simulation's times are virtual, so the build does not affect them.
        if self.isOptimized == false, self.host == .real {
            let text = "Measured on an unoptimized build; run scripts/build first."
            self.warnings.append(ReportNotice(.unoptimizedBuild, text))
        }
    }

    mutating func updateLossWarning() {
        self.warnings.removeAll { $0.kind == .losses }
        let losses = self.parts.compactMap { run in
            run.lossCounts.map { $0 + (self.kinds == nil ? "" : " on \(run.modeName) tables") }
        }
        guard self.verdict == .passed, !losses.isEmpty else { return }
        let text = "Passed with losses: \(losses.joined(separator: "; "))."
        self.warnings.insert(ReportNotice(.losses, text), at: 0)
    }

    /// Such as `1 acknowledged write lost, 43 versions discarded`; nil without losses.
    private var lossCounts: String? {
        let nouns: [(ExperimentMetric, String)] = [
            (.lost, "acknowledged write"), (.discarded, "version"),
        ]
        let counts = nouns.compactMap { metric, noun -> String? in
            // The median of a series can be zero although some runs lost data.
            guard let row = self.metric(metric), let count = row.worstValue ?? row.value, count > 0
            else { return nil }
            return (row.worst.map { "up to " + $0 } ?? row.text)
                + " \(noun)\(count == 1 ? "" : "s") \(metric.rawValue)"
        }
        return counts.isEmpty ? nil : counts.joined(separator: ", ")
    }
}
