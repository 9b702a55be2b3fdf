import AWSProtocols
import JSON
import Primitives

/// Parsers for the structures that several operations share.
extension CloudWatchInput {
    private static let units =
        ["Seconds", "Microseconds", "Milliseconds"] + sizes + ["Percent", "Count"]
        + sizes.map { $0 + "/Second" } + ["Count/Second", "None"]
    private static let sizes = [
        "Bytes", "Kilobytes", "Megabytes", "Gigabytes", "Terabytes", "Bits", "Kilobits", "Megabits",
        "Gigabits", "Terabits",
    ]

    func unit() throws(ServiceFailure) -> String? { try self.choice("Unit", of: Self.units) }

    /// `MetricName` and `Dimensions`, and `Namespace` unless it is given.
    func metric(in namespace: String? = nil) throws(ServiceFailure) -> Metric {
        var dimensions: [String: String] = [:]
        for dimension in try self.structures("Dimensions", limit: 30) {
            let name = try dimension.requiredText("Name")
            let value = try dimension.requiredText("Value", 1...1_024)
            guard dimensions.updateValue(value, forKey: name) == nil else {
                throw self.invalidParameter("Dimensions", "must not name \(name) twice")
            }
        }
        let namespace = if let namespace { namespace } else { try self.requiredText("Namespace") }
        return Metric(namespace, try self.requiredText("MetricName"), dimensions)
    }

    func statistic(_ name: String) throws(ServiceFailure) -> Statistic? {
        guard let text = try self.text(name) else { return nil }
        guard let statistic = Statistic(text) else {
            throw .validation(
                "The value \(text) for parameter \(self.path)\(name) is not supported. Atoll has "
                    + "SampleCount, Average, Sum, Minimum, Maximum and percentiles such as p99."
            )
        }
        return statistic
    }

    /// `Statistic` or `ExtendedStatistic`, of an alarm.
    func alarmStatistic() throws(ServiceFailure) -> Statistic? {
        let plain = try self.choice("Statistic", of: Statistic.plain.map(\.name))
        let extended = try self.statistic("ExtendedStatistic")
        guard plain == nil || extended == nil else {
            throw .validation("Only one of Statistic and ExtendedStatistic can be specified.")
        }
        return extended ?? plain.flatMap { Statistic($0) }
    }

    func tags() throws(ServiceFailure) -> [String: String] {
        var tags: [String: String] = [:]
        for tag in try self.structures("Tags", limit: MonitoringLimits.tagsMax) {
            tags[try tag.requiredText("Key", 1...128)] = try tag.requiredText("Value", 0...256)
        }
        return tags
    }

    /// Returns a resource's tags after `TagResource`.
    func tags(addedTo old: [String: String]) throws(ServiceFailure) -> [String: String] {
        let tags = old.merging(try self.tags()) { $1 }
        guard tags.count <= MonitoringLimits.tagsMax else {
            throw .invalidValue("A resource has \(MonitoringLimits.tagsMax) tags at most.")
        }
        return tags
    }

    /// Returns a resource's tags after `UntagResource`.
    func tags(removedFrom old: [String: String]) throws(ServiceFailure) -> [String: String] {
        let keys = try self.texts("TagKeys", limit: 200, 1...128)
        return old.filter { !keys.contains($0.key) }
    }

    func queries(_ name: String, limit: Int) throws(ServiceFailure) -> [MetricDataQuery] {
        var queries: [MetricDataQuery] = []
        for input in try self.structures(name, limit: limit) {
            let query = try MetricDataQuery(input)
            guard !queries.contains(where: { $0.id == query.id }) else {
                throw .validation("The values for parameter id in \(name) are not unique.")
            }
            queries.append(query)
        }
        return queries
    }
}

extension MetricDataQuery {
    init(_ input: CloudWatchInput) throws(ServiceFailure) {
        let id = try input.requiredText("Id")
        guard PlainName.isPlain(id, punctuation: "_"), id.first?.isLowercase == true else {
            throw .validation(
                "The value \(id) for parameter \(input.path)Id is not matching the expected "
                    + "pattern ^[a-z][a-zA-Z0-9_]*$."
            )
        }
        self.id = id
        self.label = try input.text("Label", 0...4_096)
        self.returnsData = try input.flag("ReturnData") ?? true
        self.period = try input.count("Period")
        switch (try input.structure("MetricStat"), try input.text("Expression", 1...2_048)) {
        case (let stat?, nil):
            self.source = .stat(
                MetricStat(
                    metric: try stat.require("Metric", try stat.structure("Metric")).metric(),
                    statistic: try stat.require("Stat", try stat.statistic("Stat")),
                    period: try stat.requiredCount("Period"),
                    unit: try stat.unit()
                )
            )
        case (nil, let text?):
            do throws(MathError) {
                self.source = .expression(text, try MetricMathExpression(text))
            } catch {
                throw .invalidExpression(id, error.message)
            }
        default:
            throw .validation(
                "Exactly one of the parameters \(input.path)Expression and "
                    + "\(input.path)MetricStat must be specified."
            )
        }
    }

    var json: JSONValue {
        var json: JSONValue = ["Id": .string(self.id)]
        switch self.source {
        case .expression(let text, _): json["Expression"] = .string(text)
        case .stat(let stat):
            var inner: JSONValue = [
                "Metric": stat.metric.json, "Period": .integer(stat.period),
                "Stat": .string(stat.statistic.name),
            ]
            inner["Unit"] = stat.unit.map { .string($0) }
            json["MetricStat"] = inner
        }
        json["Label"] = self.label.map { .string($0) }
        json["ReturnData"] = .bool(self.returnsData)
        json["Period"] = self.period.map { .integer($0) }
        return json
    }
}

extension Metric {
    var json: JSONValue {
        [
            "Namespace": .string(self.namespace), "MetricName": .string(self.name),
            "Dimensions": .array(
                self.dimensions.map { ["Name": .string($0.name), "Value": .string($0.value)] }
            ),
        ]
    }
}

extension JSONValue {
    static func strings(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }

    /// The value serialized into a JSON string.
    var embedded: JSONValue { .string(String(decoding: self.serialized(), as: UTF8.self)) }
}
