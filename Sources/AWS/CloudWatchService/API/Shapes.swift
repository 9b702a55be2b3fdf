import AWSProtocols
import JSON
import Primitives

/// The structures that several operations share, read.
extension Input {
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
        for dimension in try self.structures("Dimensions", most: 30) {
            let name = try dimension.neededText("Name")
            let value = try dimension.neededText("Value", 1...1_024)
            guard dimensions.updateValue(value, forKey: name) == nil else {
                throw self.wrong("Dimensions", "must not name \(name) twice")
            }
        }
        let namespace = if let namespace { namespace } else { try self.neededText("Namespace") }
        return Metric(namespace, try self.neededText("MetricName"), dimensions)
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
    func eitherStatistic() throws(ServiceFailure) -> Statistic? {
        let plain = try self.choice("Statistic", of: Statistic.plain.map(\.name))
        let extended = try self.statistic("ExtendedStatistic")
        guard plain == nil || extended == nil else {
            throw .validation("Only one of Statistic and ExtendedStatistic can be specified.")
        }
        return extended ?? plain.flatMap { Statistic($0) }
    }

    func tags() throws(ServiceFailure) -> [String: String] {
        var tags: [String: String] = [:]
        for tag in try self.structures("Tags", most: MonitoringLimits.tagsMax) {
            tags[try tag.neededText("Key", 1...128)] = try tag.neededText("Value", 0...256)
        }
        return tags
    }

    /// What `TagResource` makes of a resource's tags.
    func tags(addedTo old: [String: String]) throws(ServiceFailure) -> [String: String] {
        let tags = old.merging(try self.tags()) { $1 }
        guard tags.count <= MonitoringLimits.tagsMax else {
            throw .invalidValue("A resource has \(MonitoringLimits.tagsMax) tags at most.")
        }
        return tags
    }

    /// What `UntagResource` leaves of them.
    func tags(leftOf old: [String: String]) throws(ServiceFailure) -> [String: String] {
        let keys = try self.texts("TagKeys", most: 200, 1...128)
        return old.filter { !keys.contains($0.key) }
    }

    func queries(_ name: String, most: Int) throws(ServiceFailure) -> [DataQuery] {
        var queries: [DataQuery] = []
        for input in try self.structures(name, most: most) {
            let query = try DataQuery(input)
            guard !queries.contains(where: { $0.id == query.id }) else {
                throw .validation("The values for parameter id in \(name) are not unique.")
            }
            queries.append(query)
        }
        return queries
    }
}

extension DataQuery {
    init(_ input: Input) throws(ServiceFailure) {
        let id = try input.neededText("Id")
        guard PlainName.isPlain(id, marks: "_"), id.first?.isLowercase == true else {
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
                    metric: try stat.need("Metric", try stat.structure("Metric")).metric(),
                    statistic: try stat.need("Stat", try stat.statistic("Stat")),
                    period: try stat.neededCount("Period"),
                    unit: try stat.unit()
                )
            )
        case (nil, let text?):
            do throws(MathError) {
                self.source = .expression(text, try Formula(text))
            } catch {
                throw .expression(id, error.message)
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

    /// JSON as a text within JSON.
    var embedded: JSONValue { .string(String(decoding: self.serialized(), as: UTF8.self)) }
}
