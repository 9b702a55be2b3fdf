import Primitives
import TableTemplates

/// Reads what Lambda does after an asynchronous invocation, or with a discarded batch.
///
/// A value that cannot be read keeps its default here, and the audit reports it.
extension FunctionTemplateReader {
    private static let invokeConfigType = "AWS::Lambda::EventInvokeConfig"

    func readRetries(of function: Resource) -> AsynchronousRetries {
        var retries = AsynchronousRetries()
        let key = function.isSAM ? "DeadLetterQueue" : "DeadLetterConfig"
        let deadLetters = try? self.evaluate(self.property(key, ofFunction: function))
        retries.deadLetters = self.readDestination(deadLetters?["TargetArn"])
        var config = try? self.evaluate(self.property("EventInvokeConfig", ofFunction: function))
        for other in self.resources
        where other.type == Self.invokeConfigType && other.index == function.index {
            other.isUsed = other.isUsed ?? false
            guard (try? self.findFunctionResource(other["FunctionName"])) === function else {
                continue
            }
            other.isUsed = true
            config = other.properties
        }
        if let count = try? self.integer("MaximumRetryAttempts", of: config, in: 0...2) {
            retries.count = count
        }
        if let age = try? self.integer("MaximumEventAgeInSeconds", of: config, in: 60...21_600) {
            retries.ageMax = .seconds(UInt64(age))
        }
        retries.onFailure = self.readDestination("OnFailure", in: config?["DestinationConfig"])
        retries.onSuccess = self.readDestination("OnSuccess", in: config?["DestinationConfig"])
        return retries
    }

    /// Reads one member of a `DestinationConfig`.
    func readDestination(_ key: String, in config: TemplateValue?) -> MessageDestination? {
        guard let target = try? self.evaluate(self.evaluate(config)?[key]) else { return nil }
        if target["Destination"] == nil, !target.entries.isEmpty {
            target.reject(because: "Atoll does not create the destination that SAM would add")
        }
        return self.readDestination(target["Destination"])
    }

    private func readDestination(_ arn: TemplateValue?) -> MessageDestination? {
        guard let arn, (try? self.text(of: arn)) != nil else { return nil }
        if let queue = try? self.localName(of: arn, in: "sqs") { return .queue(queue) }
        if let topic = try? self.localName(of: arn, in: "sns") { return .topic(topic) }
        if let bus = try? self.localName(of: arn, in: "events") {
            return .bus(String(bus.trimmingPrefix("event-bus/")))
        }
        guard let function = try? self.findFunctionResource(arn) else {
            arn.reject(because: "it is no queue, topic, bus or function in \(self.region)")
            return nil
        }
        return self.isSkipped(function) ? nil : .function(function.id)
    }
}
