import Primitives
import TableTemplates

/// Reads the attributes of queues and topics, and checks a queue's mappings as Lambda does.
extension FunctionTemplateReader {
    /// The limits are those of `CreateQueue`.
    private static let queueNumbers: KeyValuePairs<String, ClosedRange<Int>> = [
        "DelaySeconds": 0...900, "MaximumMessageSize": 1_024...1_048_576,
        "MessageRetentionPeriod": 60...1_209_600, "ReceiveMessageWaitTimeSeconds": 0...20,
        "VisibilityTimeout": 0...43_200,
    ]

    /// Gives each queue and topic the attributes that can be read; the audit reports the others.
    func readQueuesAndTopics() {
        for (index, provided) in self.stack.resources.enumerated() {
            let all = provided.service == .sqs ? self.queues : self.topics
            guard [.sqs, .sns].contains(provided.service), let resource = all[provided.name] else {
                continue
            }
            self.current = resource.index
            var attributes = provided.service == .sqs ? self.readAttributes(ofQueue: resource) : [:]
            let key = "ContentBasedDeduplication"
            let isDeduplicated = (try? self.flag(of: resource[key])) == true
            if provided.name.hasSuffix(".fifo") { attributes[key] = String(isDeduplicated) }
            self.stack.resources[index].attributes = attributes
        }
        // SNS gives a message the hash of its body as its deduplication ID, and moto does not.
        for feed in self.stack.feeds {
            guard case .topic(let topic, _) = feed.route, feed.queue.hasSuffix(".fifo"),
                (try? self.flag(of: self.topics[topic]?["ContentBasedDeduplication"])) == true,
                let index = self.stack.resources.firstIndex(where: { $0.key == "sqs:" + feed.queue }
                )
            else { continue }
            self.stack.resources[index].attributes["ContentBasedDeduplication"] = "true"
        }
    }

    private func readAttributes(ofQueue queue: Resource) -> [String: String] {
        var attributes: [String: String] = [:]
        for (key, range) in Self.queueNumbers {
            let number = try? self.integer(of: queue[key], named: key, in: range)
            attributes[key] = number.map { String($0) }
        }
        attributes["RedrivePolicy"] = (try? self.document(of: queue["RedrivePolicy"]))?.compactText
        // The limit only raises a quota, and requires the scope below.
        queue["FifoThroughputLimit"]?.dismiss()
        if (try? self.text(of: queue["DeduplicationScope"])) == "messageGroup" {
            queue["DeduplicationScope"]?.reject(because: "moto deduplicates across all groups")
        }
        return attributes
    }

    /// Throws for a mapping that `CreateEventSourceMapping` rejects.
    func checkQueueMappings() throws(ValueError) {
        let timeouts = Dictionary(self.stack.functions.map { ($0.id, $0.timeout) }) { $1 }
        let attributes = Dictionary(self.stack.resources.map { ($0.key, $0.attributes) }) { $1 }
        for (source, index, value) in self.queueMappings {
            guard case .queue(let queue, let mapping) = source.origin,
                let timeout = timeouts[source.function]
            else { continue }
            let seconds = Int(timeout / .seconds(1))
            let written = attributes["sqs:" + queue]?["VisibilityTimeout"].flatMap { Int($0) }
            // The timeout of another stack's queue, or one that could not be read, is unknown.
            let isDefault = self.queues[queue].map { $0["VisibilityTimeout"] == nil } == true
            let visibility = written ?? (isDefault ? EmulatedQueue.defaultVisibilitySeconds : nil)
            let problem: String
            if let visibility, visibility < seconds {
                problem =
                    "its VisibilityTimeout of \(visibility) s is less than the function's Timeout "
                    + "of \(seconds) s"
            } else if queue.hasSuffix(".fifo"), mapping.window > 0 || mapping.batchSize > 10 {
                problem = "a FIFO queue allows no batching window, and a BatchSize of at most 10"
            } else if mapping.batchSize > 10, mapping.window == 0 {
                problem = "a BatchSize above 10 needs MaximumBatchingWindowInSeconds"
            } else {
                continue
            }
            self.current = index
            throw self.makeError(
                at: value,
                "Lambda refuses to connect \(source.function) to the queue \(queue): \(problem)",
                hint: "Correct the template, which AWS would not deploy."
            )
        }
    }
}
