/// Tells whether an experiment's expectations already follow a piece of advice.
extension RunMeasurements {
    /// Whether an expectation limits a metric, with a subject that `isMatch` accepts.
    func limits(_ metric: ExperimentMetric, where isMatch: (MetricSelector) -> Bool = { _ in true })
        -> Bool
    {
        self.observation.limitedSubjects.contains { $0.metric == metric && isMatch($0) }
    }

    /// Whether the expectations judge the customers by their calls, and not by DynamoDB requests.
    ///
    /// That is so if one has `of router`, `of probe` or a route, and none is a plain `rto`.
    var judgesOnlyCalls: Bool {
        let selectsCalls = { (subject: MetricSelector) in
            subject.isRouterOnly || subject.isProbeOnly
        }
        return
            (self.limits(.rto, where: selectsCalls)
            || self.limits(.availability, where: selectsCalls))
            && !self.limits(.rto) { !selectsCalls($0) && !$0.selectsRequests }
    }
}

extension ExperimentRunMetadata {
    /// Returns the advice to measure a metric with a probe, which the run may already have.
    func probeAdvice(for metric: ExperimentMetric) -> String {
        (self.probe == nil ? "add --probe URL and " : "") + "expect \(metric.rawValue) of probe"
    }
}
