import JSON
import Services
import TableTemplates
import YAML

/// Reads the subscriptions of functions to DynamoDB streams, and their other event sources.
extension FunctionTemplateReader {
    private static let numberSettings = [
        "BatchSize", "MaximumBatchingWindowInSeconds", "ParallelizationFactor",
        "MaximumRetryAttempts", "MaximumRecordAgeInSeconds", "TumblingWindowInSeconds",
    ]

    func readStreamEvents() throws(ValueError) {
        try self.forEachResource(ofTypes: Self.functionTypes) { (function) throws(ValueError) in
            guard !self.settings.skipped.contains(function.id) else { return }
            for event in try self.evaluate(function["Events"])?.entries ?? [] {
                let type = event.value["Type"]?.text ?? "unknown"
                guard type != "Api", type != "HttpApi" else { continue }
                guard type == "DynamoDB", let properties = event.value["Properties"] else {
                    let isRead = self.readOrOmit("the \(type) event of \(function.id)") {
                        () throws(ValueError) in
                        try self.addMessageEvent(event.value, type: type, of: function.id)
                    }
                    if !isRead { self.addConsumer(function.id, ofEvent: event.value, type: type) }
                    continue
                }
                let arn = try self.text(of: properties["Stream"]) ?? ""
                guard try self.addStream(arn, function: function.id, properties) else {
                    throw self.makeError(
                        at: properties["Stream"] ?? properties,
                        "the Stream of \(function.id) is '\(arn)'; expected an ARN such as "
                            + "arn:aws:dynamodb:REGION:ACCOUNT:table/NAME/stream/LABEL"
                    )
                }
            }
        }
        try self.forEachResource(ofTypes: ["AWS::Lambda::EventSourceMapping"]) {
            (mapping) throws(ValueError) in
            let function = try self.findFunction(mapping["FunctionName"])
            if let function, let arn = try self.localText(of: mapping["EventSourceArn"]),
                let properties = mapping.entry.value["Properties"],
                try self.addStream(arn, function: function, properties)
            {
                return
            }
            let source = "event source mapping \(mapping.id)"
            let isRead = self.readOrOmit("the " + source) { () throws(ValueError) in
                guard let function, let properties = mapping.entry.value["Properties"] else {
                    return false
                }
                return try self.addQueue(mapping["EventSourceArn"], function: function, properties)
            }
            if let function, !isRead {
                self.addConsumer(function, of: source, arn: mapping["EventSourceArn"])
            }
        }
    }

    /// Returns false if the ARN is not that of a table's stream.
    private func addStream(_ arn: String, function: String, _ properties: YAMLNode)
        throws(ValueError) -> Bool
    {
        let parts = arn.split(separator: "/")
        guard arn.contains(":dynamodb:"), parts.count >= 3, parts[2] == "stream" else {
            return false
        }
        var settings: JSONValue = [:]
        settings["StartingPosition"] =
            .string(try self.text(of: properties["StartingPosition"]) ?? "LATEST")
        for key in Self.numberSettings {
            settings[key] = try self.integer(of: properties[key], named: key, in: -1...604_800)
                .map { .integer($0) }
        }
        for key in ["Enabled", "BisectBatchOnFunctionError"] {
            settings[key] = try self.text(of: properties[key]).map {
                .bool($0.lowercased() == "true")
            }
        }
        var types: [JSONValue] = []
        for node in try self.evaluate(properties["FunctionResponseTypes"])?.elements ?? [] {
            if let type = try self.text(of: node) { types.append(.string(type)) }
        }
        if !types.isEmpty { settings["FunctionResponseTypes"] = .array(types) }
        var filters: [JSONValue] = []
        let criteria = try self.evaluate(properties["FilterCriteria"])
        for node in try self.evaluate(criteria?["Filters"])?.elements ?? [] {
            guard let pattern = try self.text(of: self.evaluate(node)?["Pattern"]) else { continue }
            filters.append(["Pattern": .string(pattern)])
        }
        if !filters.isEmpty { settings["FilterCriteria"] = ["Filters": .array(filters)] }
        if properties["DestinationConfig"] != nil {
            self.omit("the failure destination of \(function)")
        }
        self.stack.streams.append(
            StreamEventSource(function: function, table: String(parts[1]), settings: settings)
        )
        return true
    }
}
