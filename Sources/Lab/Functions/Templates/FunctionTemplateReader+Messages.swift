import AWSServices
import DynamoAPI
import JSON
import Journeys
import Primitives
import Services
import TableTemplates
import UserText
import YAML

/// Reads the queues, topics, buses and schedules that invoke functions or feed queues.
///
/// A source that Atoll cannot run is no error, because the rest of the template can run.
extension FunctionTemplateReader {
    enum SourceReading { case applied, disabled, rejected }

    /// Reads a source of events, unless its `settings` disable it; a failure rejects `value`.
    func readSource(
        _ value: TemplateValue,
        _ noun: String,
        _ settings: TemplateValue?,
        _ read: () throws(ValueError) -> Bool
    ) -> SourceReading {
        var reason = "Atoll does not run " + noun
        do throws(ValueError) {
            if let settings = try self.evaluate(settings), try !self.isEnabled(settings) {
                value.dismiss()
                self.omit(noun)
                return .disabled
            }
            if try read() { return .applied }
        } catch {
            reason += ", because " + error.error.message
        }
        value.reject(because: reason)
        return .rejected
    }

    func readMessageEvent(_ event: TemplateValue, type: String, of function: String) {
        let properties = event["Properties"]
        let result = self.readSource(event, "the \(type) event of \(function)", properties) {
            () throws(ValueError) in try self.addMessageEvent(event, type: type, of: function)
        }
        // Nothing in the application causes the event of a schedule.
        guard result == .disabled, !type.hasPrefix("Schedule") else { return }
        self.addIdleConsumer(function, of: "\(type) event", arn: properties?["Queue"])
    }

    /// Returns the name in the ARN of one of the region's resources; nil for any other value.
    func localName(of node: TemplateValue?, in service: String) throws(ValueError) -> String? {
        let parts = try self.localText(of: node)?.split(separator: ":") ?? []
        return parts.count == 6 && parts[2] == service && parts[3] == self.region
            ? String(parts[5]) : nil
    }

    /// Returns false if Atoll does not deliver this SAM event.
    private func addMessageEvent(_ event: TemplateValue, type: String, of function: String)
        throws(ValueError) -> Bool
    {
        guard let properties = try self.evaluate(event["Properties"]) else { return false }
        switch type {
        case "SQS": return try self.addQueue(properties["Queue"], function: function, properties)
        case "SNS":
            guard let route = try self.readSubscription(to: properties["Topic"], properties) else {
                return false
            }
            guard let queue = try self.evaluate(properties["SqsSubscription"]),
                queue.text?.lowercased() != "false"
            else { return self.addSource(.route(route), of: function) }
            guard queue.text == nil else {
                let name = "\(function)-\(self.stack.feeds.count)-queue"
                self.stack.resources.append(ProvidedResource(service: .sqs, name: name))
                self.stack.feeds.append(QueueFeed(route: route, queue: name))
                return self.addSource(.queue(name, QueueMapping()), of: function)
            }
            guard try self.addTarget(queue, arn: queue["QueueArn"], of: route) else { return false }
            return try self.addQueue(queue["QueueArn"], function: function, queue)
        case "EventBridgeRule", "CloudWatchEvent":
            guard let route = try self.readRule(properties, key: "Pattern", target: properties)
            else { return false }
            let transformer = try self.readTransformer(of: properties)
            return self.addSource(.route(route), of: function, transformer: transformer)
        case "Schedule", "ScheduleV2":
            return try self.addSchedule(properties, target: properties, of: function)
        default: return false
        }
    }

    func isEnabled(_ properties: TemplateValue) throws(ValueError) -> Bool {
        let state = try self.text(of: properties["State"])
        return try self.flag(of: properties["Enabled"]) != false && state != "DISABLED"
    }

    private func addSource(
        _ origin: MessageSource.Origin,
        of function: String,
        transformer: EventTransformer? = nil
    ) -> Bool {
        self.stack.messageSources.append(
            MessageSource(function: function, origin: origin, transformer: transformer)
        )
        return true
    }

    /// Returns false if the ARN is not that of a queue in the region.
    func addQueue(_ arn: TemplateValue?, function: String, _ properties: TemplateValue)
        throws(ValueError)
        -> Bool
    {
        guard let queue = try self.localName(of: arn, in: "sqs"), try self.isEnabled(properties)
        else { return false }
        var mapping = QueueMapping()
        mapping.batchSize =
            try self.integer("BatchSize", of: properties, in: 1...10_000) ?? mapping.batchSize
        let window = try self.integer("MaximumBatchingWindowInSeconds", of: properties, in: 0...300)
        mapping.window = .seconds(UInt64(window ?? 0))
        mapping.concurrency =
            try self.integer("MaximumConcurrency", of: properties["ScalingConfig"], in: 2...1_000)
        mapping.reportsFailures =
            try self.json(of: properties["FunctionResponseTypes"])?.array?
            .contains("ReportBatchItemFailures") == true
        for filter in try self.json(of: properties["FilterCriteria"])?.arrayMember("Filters") ?? []
        {
            let text = filter["Pattern"]?.string ?? ""
            let pattern = EventPattern(json: text)
            guard let pattern, pattern.validationError == nil else {
                let problem = pattern?.validationError ?? "it is no JSON object"
                throw self.makeError(at: properties, "cannot use a filter: \(problem)")
            }
            mapping.filters.append(pattern)
        }
        let source = MessageSource(function: function, origin: .queue(queue, mapping))
        self.queueMappings.append((source, self.current, properties))
        self.stack.messageSources.append(source)
        return true
    }

    func integer(_ key: String, of parent: TemplateValue?, in range: ClosedRange<Int>)
        throws(ValueError) -> Int?
    {
        try self.integer(of: self.evaluate(parent)?[key], named: key, in: range)
    }

    func readSubscription(to arn: TemplateValue?, _ properties: TemplateValue) throws(ValueError)
        -> MessageRoute?
    {
        guard let topic = try self.localName(of: arn, in: "sns") else { return nil }
        // The topic's ARN has the same region.
        properties["Region"]?.dismiss()
        var attributes: [String: String] = [:]
        attributes["FilterPolicy"] = try self.document(of: properties["FilterPolicy"])?.compactText
        attributes["FilterPolicyScope"] = try self.text(of: properties["FilterPolicyScope"])
        if try self.flag(of: properties["RawMessageDelivery"]) == true {
            attributes["RawMessageDelivery"] = "true"
        }
        return .topic(topic, attributes: attributes)
    }

    /// `key` names the rule's pattern.
    func readRule(_ rule: TemplateValue, key: String, target: TemplateValue) throws(ValueError)
        -> MessageRoute?
    {
        guard let pattern = try self.document(of: rule[key]) else { return nil }
        var bus = try self.text(of: rule["EventBusName"]) ?? "default"
        if bus.hasPrefix("arn:") {
            guard let name = try self.localName(of: rule["EventBusName"], in: "events") else {
                return nil
            }
            bus = String(name.trimmingPrefix("event-bus/"))
        }
        var members: JSONValue = [:]
        members["SqsParameters"] = try self.json(of: target["SqsParameters"])
        return .bus(bus, pattern: pattern, target: members)
    }

    private func readTransformer(of target: TemplateValue) throws(ValueError) -> EventTransformer? {
        func makeTransformer(_ template: String) throws(ValueError) -> EventTransformer {
            let transformer = EventTransformer(template: template)
            guard let name = transformer.unknownVariable else { return transformer }
            throw self.makeError(at: target, "its input has the variable \(name)")
        }
        if let input = try self.text(of: target["Input"]) { return try makeTransformer(input) }
        let written = try self.evaluate(target["InputTransformer"])
        var settings: JSONValue = [:]
        for key in ["InputPathsMap", "InputTemplate"] {
            settings[key] = try self.json(of: written?[key])
        }
        if let path = try self.text(of: target["InputPath"]), path != "$" {
            settings = ["InputPathsMap": ["part": .string(path)], "InputTemplate": "<part>"]
        }
        guard let template = settings["InputTemplate"]?.string else { return nil }
        var transformer = try makeTransformer(template)
        for variable in settings["InputPathsMap"]?.members ?? [] {
            let text = variable.value.string ?? ""
            guard let path = JSONPath(text) else {
                throw self.makeError(at: target, "cannot use the path '\(text)'")
            }
            transformer.paths[variable.name] = path
        }
        return transformer
    }

    /// Returns false if the ARN is that of neither a function nor a queue in the region.
    func addTarget(_ target: TemplateValue, arn: TemplateValue?, of route: MessageRoute)
        throws(ValueError)
        -> Bool
    {
        let transformer = try self.readTransformer(of: target)
        if let queue = try self.localName(of: arn, in: "sqs") {
            guard transformer?.worksAsText != false else {
                throw self.makeError(at: target, "the emulator cannot transform its input")
            }
            self.stack.feeds.append(QueueFeed(route: route, queue: queue, transformer: transformer))
            return true
        }
        guard let function = try self.findFunction(arn) else { return false }
        return self.addSource(.route(route), of: function, transformer: transformer)
    }

    func addSchedule(_ properties: TemplateValue, target: TemplateValue, of function: String)
        throws(ValueError) -> Bool
    {
        guard let node = properties["Schedule"] ?? properties["ScheduleExpression"],
            let text = try self.text(of: node)
        else { return false }
        guard let expression = ScheduleExpression(text) else {
            throw self.makeError(at: node, "'\(text)' is no rate, cron or at expression")
        }
        let zone = try self.text(of: properties["ScheduleExpressionTimezone"]) ?? "UTC"
        guard zone == "UTC" || text.hasPrefix("rate"), properties["StartDate"] == nil,
            properties["EndDate"] == nil
        else { throw self.makeError(at: node, "it has a time zone, a start or an end") }
        let transformer = try self.readTransformer(of: target)
        return self.addSource(.schedule(text, expression), of: function, transformer: transformer)
    }

    /// Evaluates a property that is either a structure or a string with JSON.
    func document(of node: TemplateValue?) throws(ValueError) -> JSONValue? {
        let value = try self.json(of: node)
        guard let node, let text = value?.string else { return value }
        guard let parsed = try? JSONValue(parsing: Array(text.utf8)) else {
            throw self.makeError(at: node, "line \(node.line) has malformed JSON")
        }
        return parsed
    }

    /// Evaluates a node with all its members and elements.
    func json(of node: TemplateValue?) throws(ValueError) -> JSONValue? {
        guard let value = try self.evaluate(node) else {
            return node?.node.isNull == true ? .null : nil
        }
        if let text = value.text {
            // The result of an intrinsic function is always a string.
            guard node?.text != nil, !value.node.isQuoted,
                let literal = try? JSONValue(parsing: Array(text.utf8)),
                literal.bool != nil || literal.numberText != nil
            else { return .string(text) }
            return literal
        }
        var (elements, object): ([JSONValue], JSONValue) = ([], [:])
        for entry in value.entries { object[entry.key] = try self.json(of: entry.value) }
        for element in value.elements {
            if let json = try self.json(of: element) { elements.append(json) }
        }
        return value.isMapping ? object : .array(elements)
    }
}

extension JSONValue {
    var compactText: String { String(decoding: self.serialized(), as: UTF8.self) }
}
