import JSON
import Primitives

/// Encodes Lambda's descriptions of event source mappings.
extension JSONWriter {
    mutating func writeTriggerDescription(_ description: TriggerDescription) {
        let trigger = description.trigger
        let settings = trigger.settings
        let region = description.stream.region
        self.writeMember("UUID", description.id.text)
        self.writeMember("EventSourceMappingArn", description.arn)
        self.writeMember("EventSourceArn", description.stream.arn)
        self.writeMember("FunctionArn", settings.functionARN(in: region))
        self.writeStartingPosition(trigger.start)
        self.writeMember("State", description.state.name)
        self.writeMember("StateTransitionReason", "User action")
        self.writeMember(
            "LastModified",
            number: TimestampFormat.formatEpochSeconds(trigger.modifiedAt)
        )
        self.writeMember("BatchSize", settings.batchSize)
        self.writeMember("MaximumBatchingWindowInSeconds", settings.batchWindow)
        self.writeMember("ParallelizationFactor", settings.parallelization)
        self.writeMember("MaximumRetryAttempts", settings.retriesMax)
        self.writeMember("MaximumRecordAgeInSeconds", settings.ageMax)
        self.writeMember("BisectBatchOnFunctionError", settings.bisects)
        self.writeMember("TumblingWindowInSeconds", settings.tumblingWindow)
        self.writeArray(
            "FunctionResponseTypes",
            settings.reportsFailures ? ["ReportBatchItemFailures"] : []
        ) { $0.writeString($1) }
        self.beginObject("DestinationConfig")
        self.beginObject("OnFailure")
        if let name = settings.onFailure {
            self.writeMember("Destination", name.functionARN(in: region))
        }
        self.endObject()
        self.endObject()
        if let arn = settings.filterKey { self.writeMember("KMSKeyArn", arn) }
        if !settings.metrics.isEmpty {
            self.beginObject("MetricsConfig")
            self.writeArray("Metrics", settings.metrics) { $0.writeString($1) }
            self.endObject()
        }
        guard !settings.filters.isEmpty else { return }
        self.beginObject("FilterCriteria")
        self.writeObjectArray("Filters", settings.filters) { $0.writeMember("Pattern", $1.text) }
        self.endObject()
    }

    private mutating func writeStartingPosition(_ start: Trigger.StartingPosition) {
        switch start {
        case .trimHorizon: self.writeMember("StartingPosition", "TRIM_HORIZON")
        case .latest: self.writeMember("StartingPosition", "LATEST")
        case .time(let time):
            self.writeMember("StartingPosition", "AT_TIMESTAMP")
            self.writeMember(
                "StartingPositionTimestamp",
                number: TimestampFormat.formatEpochSeconds(time)
            )
        }
    }
}

extension String {
    /// Converts a function name to its ARN; a URL or an ARN is returned unchanged.
    func functionARN(in region: String) -> String {
        guard !self.contains("://"), !self.hasPrefix("arn:") else { return self }
        return "arn:aws:lambda:\(region):\(EmulatedAccount.id):function:\(self)"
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
