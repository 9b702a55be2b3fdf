import DataModel
import DynamoAPI
import JSON

/// Converts the messages that SQS returns to the events that Lambda gives to functions.
enum MessageEvents {
    static func makeQueueRecord(_ message: JSONValue, queueARN: String, region: String) -> JSONValue
    {
        let attributes = (message["MessageAttributes"]?.members ?? []).map { attribute in
            var value: JSONValue = [:]
            value["stringValue"] = attribute.value["StringValue"]
            value["binaryValue"] = attribute.value["BinaryValue"]
            return JSONValue.Member(
                attribute.name,
                value.addingMembers([
                    "stringListValues": [], "binaryListValues": [],
                    "dataType": attribute.value["DataType"] ?? "String",
                ])
            )
        }
        // An emulator may send a timestamp with a fraction.
        var system = message["Attributes"] ?? [:]
        for key in ["SentTimestamp", "ApproximateFirstReceiveTimestamp"] {
            system[key] = system[key]?.string.map { .string(String($0.prefix { $0 != "." })) }
        }
        var record: JSONValue = [
            "messageId": message["MessageId"] ?? "",
            "receiptHandle": message["ReceiptHandle"] ?? "", "body": message["Body"] ?? "",
            "attributes": system, "messageAttributes": .object(attributes),
            "md5OfBody": message["MD5OfBody"] ?? "", "eventSource": "aws:sqs",
            "eventSourceARN": .string(queueARN), "awsRegion": .string(region),
        ]
        record["md5OfMessageAttributes"] = message["MD5OfMessageAttributes"]
        return record
    }

    /// Converts the notification that SNS sends to a queue.
    static func makeTopicEvent(_ notification: JSONValue, subscriptionID: String) -> JSONValue {
        var sns = notification.addingMembers(["Subject": .null, "MessageAttributes": [:]])
        for (old, new) in [
            ("SigningCertURL", "SigningCertUrl"), ("UnsubscribeURL", "UnsubscribeUrl"),
        ] {
            sns[new] = notification[old]
            sns[old] = nil
        }
        // Lambda gets every value as a string, and has no types for numbers and arrays.
        let attributes = (sns["MessageAttributes"]?.members ?? []).map { attribute in
            let value = attribute.value["Value"] ?? ""
            let type: JSONValue = attribute.value["Type"] == "Binary" ? "Binary" : "String"
            return JSONValue.Member(
                attribute.name,
                ["Type": type, "Value": .string(value.string ?? value.compactText)]
            )
        }
        sns["MessageAttributes"] = .object(attributes)
        let arn = "\(notification["TopicArn"]?.string ?? ""):\(subscriptionID)"
        let record: JSONValue = [
            "EventSource": "aws:sns", "EventVersion": "1.0", "EventSubscriptionArn": .string(arn),
            "Sns": sns,
        ]
        return ["Records": [record]]
    }

    /// Whether a queue's record passes a mapping's filters, which look into a body that is JSON.
    static func matches(_ record: JSONValue, filters: [EventPattern]) -> Bool {
        guard !filters.isEmpty else { return true }
        var record = record
        let body = try? JSONValue(parsing: Array((record["body"]?.string ?? "").utf8))
        if body?.members != nil { record["body"] = body }
        guard case .map(let event) = AttributeValue(plain: record) else { return false }
        return filters.contains { $0.matches(event) }
    }

    /// Returns the IDs that a function reported as failed; nil if its response fails the batch.
    static func readFailures(in response: [UInt8], among ids: Set<String>) -> Set<String>? {
        guard !response.isEmpty else { return [] }
        guard let json = try? JSONValue(parsing: response) else { return nil }
        guard let list = json["batchItemFailures"], list != .null else { return [] }
        let failed = list.array.map { Set($0.map { $0["itemIdentifier"]?.string ?? "" }) }
        return failed?.isSubset(of: ids) == true ? failed : nil
    }
}

extension EventPattern {
    /// Returns nil unless the text is a JSON object.
    init?(json text: String) {
        guard let json = try? JSONValue(parsing: Array(text.utf8)),
            case .map(let members) = AttributeValue(plain: json)
        else { return nil }
        self.init(text, members)
    }
}

extension AttributeValue {
    fileprivate init(plain json: JSONValue) {
        switch json {
        case .null: self = .null
        case .bool(let value): self = .bool(value)
        case .number(let text): self = (try? DecimalNumber(text: text)).map(Self.number) ?? .null
        case .string(let text): self = .string(Array(text.utf8))
        case .array(let elements): self = .list(elements.map(Self.init(plain:)))
        case .object(let members):
            let unique = Dictionary(members.map { (Array($0.name.utf8), $0.value) }) { $1 }
            self = .map(AttributeMap(unique.map { (name: $0, value: Self(plain: $1)) }))
        }
    }
}
