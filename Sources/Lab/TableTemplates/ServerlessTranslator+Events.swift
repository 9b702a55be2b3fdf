import JSON
import YAML

/// Translates a function's events into those of SAM.
extension ServerlessTranslator {
    typealias Event = (type: String, properties: YAMLNode)

    /// SAM's names for the settings that streams and queues share.
    private static let batchSettings = ["batchSize": "BatchSize", "enabled": "Enabled"]
    private static let streamSettings = [
        "arn": "Stream", "startingPosition": "StartingPosition",
        "batchWindow": "MaximumBatchingWindowInSeconds",
        "maximumRetryAttempts": "MaximumRetryAttempts",
        "maximumRecordAgeInSeconds": "MaximumRecordAgeInSeconds",
        "bisectBatchOnFunctionError": "BisectBatchOnFunctionError",
        "parallelizationFactor": "ParallelizationFactor",
        "tumblingWindowInSeconds": "TumblingWindowInSeconds",
    ]
    private static let queueSettings = [
        "arn": "Queue", "maximumBatchingWindow": "MaximumBatchingWindowInSeconds",
    ]

    mutating func translateEvents(of function: YAMLNode) throws(EvaluationError) -> [YAMLEntry] {
        guard let list = try self.require(function["events"]) else { return [] }
        guard case .sequence(let nodes) = list.content else {
            throw EvaluationError(list, "events must be a list, such as [http: GET /orders]")
        }
        var events: [Event] = []
        for node in nodes {
            let entries = try self.requireMapping(node, "an event")?.entries ?? []
            guard entries.count <= 1 else {
                let message = "an event has one key; indent '\(entries[1].key)' further"
                throw EvaluationError(entries[1].keyNode, message)
            }
            for entry in entries { events += try self.translate(entry, of: function) }
        }
        return events.enumerated().map { index, event in
            let node = event.properties
            let value = node.makeMapping(members: [
                "Type": node.makeScalar(event.type), "Properties": node,
            ])
            let name = event.type + "\(index + 1)"
            return YAMLEntry(key: name, line: node.line, column: node.column, value: value)
        }
    }

    private mutating func translate(_ event: YAMLEntry, of function: YAMLNode)
        throws(EvaluationError) -> [Event]
    {
        let node = event.value
        guard !node.isNull else {
            throw EvaluationError(event.keyNode, "the \(event.key) event has no settings")
        }
        switch event.key {
        case "http": return try self.translateRESTRoute(node)
        case "httpApi": return [try self.translateHTTPRoute(node, of: function)]
        case "stream": return [try self.translateStream(Self.expandShorthand(node, key: "arn"))]
        case "sqs":
            let settings = Self.expandShorthand(node, key: "arn")
            return [("SQS", try self.translateBatches(settings, Self.queueSettings, of: "sqs"))]
        case "sns": return [try self.translateTopic(node)]
        case "eventBridge": return try self.translateRule(node)
        case "schedule": return try self.translateSchedule(Self.expandShorthand(node, key: "rate"))
        // The reader of functions lists an event of an unknown type.
        default: return [(event.key, node.makeMapping(entries: []))]
        }
    }

    /// Returns the long form of an event that is only a text or an intrinsic function.
    private static func expandShorthand(_ node: YAMLNode, key: String) -> YAMLNode {
        let isCall = node.entries.contains { $0.key == "Ref" || $0.key.hasPrefix("Fn::") }
        return node.text != nil || isCall ? node.makeMapping(members: [key: node]) : node
    }

    // MARK: Streams and queues

    private mutating func translateStream(_ node: YAMLNode) throws(EvaluationError) -> Event {
        let service = node["arn"]?.text?.split(separator: ":").dropFirst(2).first
        let isKinesis = try self.require(node["type"])?.text == "kinesis" || service == "kinesis"
        // Unlike SAM's default, the framework's begins at the oldest record.
        let start = node.makeMapping(members: ["startingPosition": node.makeScalar("TRIM_HORIZON")])
        let settings = node.makeMapping(
            entries: node.entries.filter { $0.key != "type" }
                + (node["startingPosition"] == nil ? start.entries : [])
        )
        let properties = try self.translateBatches(settings, Self.streamSettings, of: "stream")
        return (isKinesis ? "Kinesis" : "DynamoDB", properties)
    }

    private mutating func translateBatches(
        _ node: YAMLNode,
        _ names: [String: String],
        of kind: String
    ) throws(EvaluationError) -> YAMLNode {
        guard node["arn"] != nil else {
            throw EvaluationError(node, "the \(kind) event needs an arn")
        }
        let names = names.merging(Self.batchSettings) { $1 }
        let known =
            names.keys + [
                "functionResponseType", "filterPatterns", "maximumConcurrency", "destinations",
            ]
        self.omitKeys(of: node, except: known, as: kind + ".")
        var filters: [YAMLNode] = []
        for pattern in try self.require(node["filterPatterns"])?.elements ?? [] {
            filters.append(node.makeMapping(members: ["Pattern": try self.makeJSONText(pattern)]))
        }
        let others = node.makeMapping(members: [
            "BatchSize": node["batchSize"] == nil ? node.makeScalar("10") : nil,
            "FunctionResponseTypes": node["functionResponseType"].map { node.makeSequence([$0]) },
            "ScalingConfig": node["maximumConcurrency"].map {
                node.makeMapping(members: ["MaximumConcurrency": $0])
            },
            "DestinationConfig": node["destinations"]?["onFailure"].map {
                $0.makeMapping(members: ["OnFailure": Self.translateDestination($0)])
            },
            "FilterCriteria": filters.isEmpty
                ? nil : node.makeMapping(members: ["Filters": node.makeSequence(filters)]),
        ])
        let renamed = node.entries.compactMap { entry in
            names[entry.key].map {
                YAMLEntry(key: $0, line: entry.line, column: entry.column, value: entry.value)
            }
        }
        return node.makeMapping(entries: renamed + others.entries)
    }

    // MARK: Topics, rules and schedules

    /// Returns the name in a text, if the framework creates a resource for it; nil for an ARN.
    ///
    /// A variable that has no value yet refers to another resource, or to another stack.
    static func nameToCreate(_ node: YAMLNode?) -> String? {
        node?.text.flatMap { $0.hasPrefix("arn:") || $0.contains("$") ? nil : $0 }
    }

    private mutating func translateTopic(_ written: YAMLNode) throws(EvaluationError) -> Event {
        let key = Self.nameToCreate(written) == nil ? "arn" : "topicName"
        let node = Self.expandShorthand(written, key: key)
        let known = ["arn", "topicName", "displayName", "filterPolicy", "filterPolicyScope"]
        self.omitKeys(of: node, except: known, as: "sns.")
        var topic = node["arn"]
        if topic == nil {
            guard let name = try self.require(node["topicName"])?.text else {
                throw EvaluationError(node, "the sns event needs an arn or a topicName")
            }
            let id = "SNSTopic" + Self.makeLogicalID(name.filter { $0.isLetter || $0.isNumber })
            let properties = node.makeMapping(members: ["TopicName": node.makeScalar(name)])
            self.addResource(id, type: "AWS::SNS::Topic", properties: properties)
            topic = node.makeMapping(members: ["Ref": node.makeScalar(id)])
        }
        let properties = node.makeMapping(members: [
            "Topic": topic, "FilterPolicy": node["filterPolicy"],
            "FilterPolicyScope": node["filterPolicyScope"],
        ])
        return ("SNS", properties)
    }

    private mutating func translateRule(_ written: YAMLNode) throws(EvaluationError) -> [Event] {
        let node = try self.requireMapping(written, "the eventBridge event") ?? written
        let known = ["eventBus", "pattern", "schedule", "input", "enabled", "name", "description"]
        let ruleKeys = node["schedule"] == nil ? ["inputPath", "inputTransformer"] : []
        self.omitKeys(of: node, except: known + ruleKeys, as: "eventBridge.")
        guard node["pattern"] ?? node["schedule"] != nil else {
            throw EvaluationError(node, "the eventBridge event needs a pattern or a schedule")
        }
        if let name = Self.nameToCreate(node["eventBus"]), name != "default" {
            self.addResource(
                Self.makeLogicalID(name) + "EventBridgeEventBus",
                type: "AWS::Events::EventBus",
                properties: node.makeMapping(members: ["Name": node["eventBus"]])
            )
        }
        let target = try self.translateTarget(node).entries
        let transformer = try self.requireMapping(node["inputTransformer"], "inputTransformer")
        let rule = node.makeMapping(members: [
            "EventBusName": node["eventBus"], "Pattern": node["pattern"],
            "InputPath": node["inputPath"],
            "InputTransformer": transformer?.makeMapping(members: [
                "InputPathsMap": transformer?["inputPathsMap"],
                "InputTemplate": transformer?["inputTemplate"],
            ]),
        ])
        let schedule = node.makeMapping(members: ["Schedule": node["schedule"]])
        let events: [Event] = [
            ("EventBridgeRule", node.makeMapping(entries: rule.entries + target)),
            ("Schedule", node.makeMapping(entries: schedule.entries + target)),
        ]
        return events.filter { $0.properties["Pattern"] ?? $0.properties["Schedule"] != nil }
    }

    private mutating func translateSchedule(_ node: YAMLNode) throws(EvaluationError) -> [Event] {
        let known = ["rate", "input", "enabled", "name", "description", "method"]
        self.omitKeys(of: node, except: known, as: "schedule.")
        guard let rate = node["rate"] else {
            throw EvaluationError(node, "the schedule event needs a rate, such as rate(1 minute)")
        }
        let target = try self.translateTarget(node).entries
        return (rate.elements.isEmpty ? [rate] : rate.elements).map { expression in
            let schedule = expression.makeMapping(members: ["Schedule": expression])
            return ("Schedule", expression.makeMapping(entries: schedule.entries + target))
        }
    }

    /// Translates the settings that rules and schedules share.
    private mutating func translateTarget(_ node: YAMLNode) throws(EvaluationError) -> YAMLNode {
        let isEnabled = try self.readFlag(node["enabled"]) != false
        var input = node.nonEmptyMember("input")
        if let value = input, value.text == nil { input = try self.makeJSONText(value) }
        return node.makeMapping(members: [
            "Input": input, "State": isEnabled ? nil : node.makeScalar("DISABLED"),
        ])
    }

    private mutating func makeJSONText(_ node: YAMLNode) throws(EvaluationError) -> YAMLNode {
        let bytes = try self.makeJSON(node, levels: 32).serialized()
        return node.makeScalar(String(decoding: bytes, as: UTF8.self))
    }

    private mutating func makeJSON(_ written: YAMLNode, levels: Int) throws(EvaluationError)
        -> JSONValue
    {
        guard levels > 0 else { throw EvaluationError(written, "the value nests too deeply") }
        guard let node = try self.require(written) else { return .null }
        switch node.content {
        case .scalar(let text):
            let literal =
                node.isQuoted ? nil : try? JSONValue(parsing: Array(text.lowercased().utf8))
            guard let literal, literal.numberText != nil || literal.bool != nil else {
                return .string(text)
            }
            return literal
        case .sequence(let elements):
            var values: [JSONValue] = []
            for element in elements {
                values.append(try self.makeJSON(element, levels: levels - 1))
            }
            return .array(values)
        case .mapping(let entries):
            var members: [JSONValue.Member] = []
            for entry in entries {
                members.append(.init(entry.key, try self.makeJSON(entry.value, levels: levels - 1)))
            }
            return .object(members)
        }
    }
}
