import ExperimentMetrics
import RunReports

extension RunReport {
    mutating func addMessages(_ outcomes: [MessageSourceOutcome]) {
        self.messages = outcomes.isEmpty ? nil : outcomes.map(MessageSource.init)
    }
}

extension RunReport.MessageSource {
    fileprivate init(_ outcome: MessageSourceOutcome) {
        self.init()
        (self.service, self.function) = (outcome.service, outcome.function)
        (self.source, self.region) = (outcome.source, outcome.region)
        (self.deliveries, self.processed) = (outcome.deliveries, outcome.processed)
        (self.filtered, self.failed) = (outcome.filtered, outcome.failed)
        self.deadLetters = outcome.deadLetters
        self.stranded = outcome.count(.strandedMessages)
        self.pending = outcome.isLost ? 0 : outcome.remaining
        self.lastError = outcome.lastError
    }
}
