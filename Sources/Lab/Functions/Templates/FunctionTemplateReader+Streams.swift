import JSON
import Services
import TableTemplates

/// Reads the subscriptions of functions to DynamoDB streams, and their other event sources.
extension FunctionTemplateReader {
    private static let numberSettings = [
        "BatchSize", "MaximumBatchingWindowInSeconds", "ParallelizationFactor",
        "MaximumRetryAttempts", "MaximumRecordAgeInSeconds", "TumblingWindowInSeconds",
    ]

    func readStreamEvents() throws(ValueError) {
        try self.forEachResource(ofTypes: Self.functionTypes) { (function) throws(ValueError) in
            guard !self.isSkipped(function) else { return function.value.dismiss() }
            for event in try self.evaluate(function["Events"])?.entries ?? [] {
                let type = event.value["Type"]?.text ?? "unknown"
                guard type != "Api", type != "HttpApi" else { continue }
                guard type == "DynamoDB", let properties = event.value["Properties"] else {
                    self.readMessageEvent(event.value, type: type, of: function.id)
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
            let function = try self.findFunctionResource(mapping["FunctionName"])
            guard let properties = mapping.properties, !self.isSkipped(function) else {
                return mapping.value.dismiss()
            }
            let arn = mapping["EventSourceArn"]
            if let function, let text = try self.localText(of: arn),
                try self.addStream(text, function: function.id, properties)
            {
                return
            }
            let source = "event source mapping \(mapping.id)"
            let result = self.readSource(mapping.value, "the " + source, properties) {
                () throws(ValueError) in
                guard let function else { return false }
                return try self.addQueue(arn, function: function.id, properties)
            }
            if let function, result == .disabled {
                self.addIdleConsumer(function.id, of: source, arn: arn)
            }
        }
    }

    /// Returns false if the ARN is not that of a table's stream.
    private func addStream(_ arn: String, function: String, _ properties: TemplateValue)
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
            settings[key] = try self.flag(of: properties[key]).map { .bool($0) }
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
        var source = StreamEventSource(function: function, table: "\(parts[1])", settings: settings)
        source.onFailure = self.readDestination("OnFailure", in: properties["DestinationConfig"])
        self.stack.streams.append(source)
        return true
    }
}
