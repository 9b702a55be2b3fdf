import ExperimentMetrics
import History
import RunReports

/// The part of a report that counts the journeys' answers, and shows one customer's calls.
extension RunRecord {
    private typealias Trace = RunReport.Journeys.Trace

    func addJourneys(to report: inout RunReport) {
        guard var journeys = report.journeys, let calls = self.measures.responses?.calls else {
            return
        }
        let wrong = self.measures.calls(countedBy: MetricSelector(.wrongAnswers)) ?? []
        let stale = self.measures.calls(countedBy: MetricSelector(.staleReads)) ?? []
        // A journey has not failed if a retry of its step was served.
        let lastTries = Dictionary(calls.map { ([$0.place.journey, $0.place.step], $0) }) { $1 }
        journeys.failed =
            Set(lastTries.values.filter(\.meaning.isDowntime).map(\.place.journey)).count
        journeys.lostToRivals = calls.count { $0.meaning == .lostToRival }
        journeys.wrong = Set(wrong.map(\.place.journey)).count
        journeys.retries = calls.count { $0.place.attempt > 0 }
        journeys.recheck?.staleReads = stale.count

        // The calls of the longest downtime show its cause, unlike a scattered earlier error.
        let period = report.evidence?.expectations.compactMap(\.period).first
        let failed = calls.filter(\.meaning.isDowntime)
        let typical = failed.filter { call in
            period.map { self.reportTime(call.call.span.from) >= ($0.from + $0.until) / 2 } ?? true
        }
        journeys.failedExample = self.findTrace(among: typical + failed)
        journeys.wrongExample = self.findTrace(among: wrong)
        journeys.staleExample = self.findTrace(among: stale)
        let rival = wrong.first { $0.place.journey == journeys.wrongExample?.number }
        if let rival, rival.meaning == .secondWinner {
            let contest = rival.call.reply?.contest
            journeys.rivalExample = self.findTrace(
                among: calls.filter {
                    $0.call.reply?.contest == contest && $0.place.step == rival.place.step
                        && $0.meaning == .right
                }
            )
        }
        self.addRequests(to: &journeys)
        report.journeys = journeys
        guard let steps = journeys.exclusiveSteps else { return }
        let text =
            steps.first.map { "\($0) has one winner, because one copy refused a second customer." }
            ?? "One copy accepted several customers with the same {shared}, so no step has only "
            + "one winner."
        report.assumptions.append(ReportNotice(.setup, text))
    }

    private func findTrace(among calls: [JourneyResponses.JudgedCall]) -> Trace? {
        calls.lazy.compactMap { self.events.journeyTraces[$0.place.journey] }.first
    }

    /// Adds the DynamoDB requests behind each call of the examples.
    private func addRequests(to journeys: inout RunReport.Journeys) {
        let numbers = journeys.examples.map(\.number)
        guard !numbers.isEmpty, let log = self.measures.observation.routedCalls else { return }
        let routed = log.calls.filter { numbers.contains($0.journeyStep?.journey ?? -1) }
        let finder = FactorFinder(self.measures)
        let complete = { (trace: Trace) in
            var trace = trace
            for (index, call) in trace.calls.enumerated() {
                guard let step = call.step, let attempt = call.attempt else { continue }
                let place = RoutedCall.JourneyStep(
                    journey: trace.number,
                    step: step,
                    attempt: attempt
                )
                trace.calls[index].requests = routed.first { $0.journeyStep == place }.map(
                    finder.trace
                )
            }
            return trace
        }
        for path in [
            \RunReport.Journeys.failedExample, \.wrongExample, \.rivalExample, \.staleExample,
        ] {
            journeys[keyPath: path] = journeys[keyPath: path].map(complete)
        }
        let missing = journeys.recheck?.example.map(complete)
        journeys.recheck?.example = missing
    }
}
