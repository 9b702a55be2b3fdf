import JSON
import Primitives

/// Encodes Lambda's descriptions of event source mappings.
extension JSONWriter {
    mutating func write(_ description: TriggerDescription) {
        let trigger = description.trigger
        let settings = trigger.settings
        let region = description.stream.region
        self.member("UUID", description.id.text)
        self.member("EventSourceMappingArn", description.arn)
        self.member("EventSourceArn", description.stream.arn)
        self.member("FunctionArn", settings.functionARN(in: region))
        self.write(trigger.start)
        self.member("State", description.state.name)
        self.member("StateTransitionReason", "User action")
        self.member("LastModified", number: TimestampFormat.seconds(trigger.modifiedAt))
        self.member("BatchSize", settings.batchSize)
        self.member("MaximumBatchingWindowInSeconds", settings.batchWindow)
        self.member("ParallelizationFactor", settings.parallelization)
        self.member("MaximumRetryAttempts", settings.retriesMax)
        self.member("MaximumRecordAgeInSeconds", settings.ageMax)
        self.member("BisectBatchOnFunctionError", settings.bisects)
        self.member("TumblingWindowInSeconds", settings.tumblingWindow)
        self.array(
            "FunctionResponseTypes",
            settings.reportsFailures ? ["ReportBatchItemFailures"] : []
        ) { $0.string($1) }
        self.beginObject("DestinationConfig")
        self.beginObject("OnFailure")
        if let name = settings.onFailure {
            self.member("Destination", name.functionARN(in: region))
        }
        self.endObject()
        self.endObject()
        if let arn = settings.filterKey { self.member("KMSKeyArn", arn) }
        if !settings.metrics.isEmpty {
            self.beginObject("MetricsConfig")
            self.array("Metrics", settings.metrics) { $0.string($1) }
            self.endObject()
        }
        guard !settings.filters.isEmpty else { return }
        self.beginObject("FilterCriteria")
        self.objects("Filters", settings.filters) { $0.member("Pattern", $1.text) }
        self.endObject()
    }

    private mutating func write(_ start: Trigger.Start) {
        switch start {
        case .trimHorizon: self.member("StartingPosition", "TRIM_HORIZON")
        case .latest: self.member("StartingPosition", "LATEST")
        case .time(let time):
            self.member("StartingPosition", "AT_TIMESTAMP")
            self.member("StartingPositionTimestamp", number: TimestampFormat.seconds(time))
        }
    }
}

extension String {
    /// Converts a function name to its ARN; a URL or an ARN is returned unchanged.
    func functionARN(in region: String) -> String {
        guard !self.contains("://"), !self.hasPrefix("arn:") else { return self }
        return "arn:aws:lambda:\(region):\(OwnAccount.id):function:\(self)"
    }
}

extension TriggerDescription.State {
    fileprivate var name: String {
        switch self {
        case .creating: "Creating"
        case .enabled: "Enabled"
        case .updating: "Updating"
        case .disabled: "Disabled"
        case .deleting: "Deleting"
        }
    }
}
