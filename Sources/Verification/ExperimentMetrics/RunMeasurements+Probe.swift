import History

/// Availability and latency from the customer's side.
extension RunMeasurements {
    /// Returns the probe's calls, unless the subject selects DynamoDB requests.
    func probeCalls(for subject: MetricSelector) -> [ServiceProbeResult]? {
        guard !subject.isProbeOnly else { return self.observation.probe ?? [] }
        return subject.selectsRequests ? nil : self.observation.probe
    }

    /// Whether a metric comes from the probe rather than from DynamoDB requests.
    public func isFromProbe(_ subject: MetricSelector) -> Bool {
        [.rto, .availability, .latency].contains(subject.metric)
            && self.probeCalls(for: subject) != nil
    }

    func availability(of calls: [ServiceProbeResult]) -> MetricReading {
        let counted = calls.filter { self.overlapsFault($0.span, andAfter: Self.recoveryGrace) }
        guard !counted.isEmpty else { return .unknown("the probe made no call during a fault") }
        let succeeded = counted.count { $0.outcome == .succeeded }
        return .known(UInt64(succeeded * 1_000_000 / counted.count))
    }

    static func latencyPercentile(_ percentile: Int, of waits: [LatencySample]) -> MetricReading {
        guard let wait = self.percentile(percentile, of: waits) else {
            return .unknown("no request was made")
        }
        return wait.isOver ? .known(wait.length) : .atLeast(wait.length, "requests got no response")
    }
}

extension ServiceProbeResult {
    var latencySample: RunMeasurements.LatencySample {
        (self.span.length, self.outcome != .timedOut)
    }
}
