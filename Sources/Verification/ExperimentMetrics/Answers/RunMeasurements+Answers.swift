/// The counts of wrong and stale answers to journeys.
extension RunMeasurements {
    var playsJourneys: Bool { self.observation.routedCalls?.journeyRules.isEmpty == false }

    /// Returns the judged calls of the journeys in a subject's region, or in all.
    private func judgedCalls(_ subject: MetricSelector) -> [JourneyAnswers.JudgedCall] {
        (self.answers?.calls ?? []).selecting { subject.region ?? $0.call.region == $0.call.region }
    }

    func countWrongAnswers() -> MetricReading {
        guard let answers = self.answers, !answers.calls.isEmpty else {
            return .unknown("no journey was played")
        }
        let wrong = self.answers(countedBy: MetricSelector(.wrongAnswers)) ?? []
        let doubtful = answers.calls.filter { $0.answer == .doubtful }
        let low = UInt64(Set(wrong.map { $0.place.journey }).count)
        let high = UInt64(Set((wrong + doubtful).map { $0.place.journey }).count)
        guard high > 0 || answers.rules.contains(where: { $0.canBeWrong }) else {
            return .unknown("no step can get a wrong answer; add match, status or fresh to one")
        }
        if self.observation.routedCalls?.fullSince != nil {
            return .atLeast(low, "the router's log of calls was full before the run ended")
        }
        guard low < high else { return .known(low) }
        return .between(
            low,
            high,
            "some unexpected responses may only have reported a failed request or condition; "
                + "let the service report errors with a 5xx"
        )
    }

    /// Counts the stale reads whose data was right at the end; the others are `missing`.
    func countStaleAnswers(_ subject: MetricSelector) -> MetricReading {
        let rules = self.answers?.rules ?? []
        let reads = self.judgedCalls(subject).filter { rules[$0.place.step].readsConfirmedData }
        guard !reads.isEmpty else { return .unknown("no journey read its confirmed data") }
        let stale = reads.filter { $0.answer.isStale }
        let certain = UInt64(stale.count { $0.call.reply?.rightAfter != nil })
        guard let missing = self.observation.routedCalls?.missingJourneys else {
            return certain == stale.count
                ? .known(certain)
                : .between(certain, UInt64(stale.count), "the journeys were not rechecked")
        }
        return .known(UInt64(stale.count { !missing.contains($0.place.journey) }))
    }

    /// Returns the calls that a metric of answers counts, or nil for another metric.
    public func answers(countedBy subject: MetricSelector) -> [JourneyAnswers.JudgedCall]? {
        guard self.playsJourneys else { return nil }
        let missing = self.observation.routedCalls?.missingJourneys ?? []
        let rules = self.answers?.rules ?? []
        // Data that never became right counts as missing.
        let calls = self.judgedCalls(subject).selecting {
            !rules[$0.place.step].readsConfirmedData || !missing.contains($0.place.journey)
        }
        return switch subject.metric {
        case .wrongAnswers: calls.filter { $0.answer.isWrong }
        case .staleReads: calls.filter { $0.answer.isStale }
        default: nil
        }
    }
}
