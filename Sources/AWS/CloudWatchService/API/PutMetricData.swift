import AWSProtocols

extension MetricStore {
    private struct Datum {
        var metric: Metric
        var unit: String
        var second: Int
        var tally: Tally
    }

    /// Takes all of the data, or none.
    mutating func put(_ input: Input, now: Int) throws(ServiceFailure) {
        let namespace = try input.neededText("Namespace")
        guard !namespace.hasPrefix("AWS/") else {
            throw .invalidValue("The value AWS/ for parameter Namespace is invalid.")
        }
        var inputs = try input.structures("MetricData", most: 1_000)
        for entity in try input.structures("EntityMetricData", most: 1_000) {
            inputs += try entity.structures("MetricData", most: 1_000 - inputs.count)
        }
        _ = try input.need("MetricData", inputs.first)
        var data: [Datum] = []
        for input in inputs { data.append(try Self.datum(input, in: namespace, now: now)) }
        for datum in data {
            self.record(datum.tally, of: datum.metric, unit: datum.unit, at: datum.second)
        }
    }

    private static func datum(_ input: Input, in namespace: String, now: Int)
        throws(ServiceFailure) -> Datum
    {
        let second = try input.time("Timestamp").map { Int($0) } ?? now
        guard second >= now - 14 * 86_400 else {
            throw input.wrong("Timestamp", "must specify a time within the past two weeks")
        }
        guard second <= now + 2 * 3_600 else {
            throw input.wrong(
                "Timestamp",
                "must specify a time no more than two hours in the future"
            )
        }
        let resolution = try input.count("StorageResolution") ?? 60
        guard resolution == 1 || resolution == 60 else {
            throw input.wrong("StorageResolution", "must be a value in the set [ 1, 60 ]")
        }
        return Datum(
            metric: try input.metric(in: namespace),
            unit: try input.unit() ?? "None",
            second: second.floored(to: resolution),
            tally: try self.tally(input)
        )
    }

    private static func tally(_ input: Input) throws(ServiceFailure) -> Tally {
        let given = ["Value", "Values", "StatisticValues"].filter(input.has).map { input.path + $0 }
        guard given.count < 2 else {
            throw .invalidCombination(
                "The parameters \(given[0]) and \(given[1]) are mutually exclusive and you have "
                    + "specified both."
            )
        }
        if let value = try input.number("Value") { return Tally(value) }
        if let set = try input.structure("StatisticValues") {
            let count = try set.neededNumber("SampleCount")
            let (low, high) = (try set.neededNumber("Minimum"), try set.neededNumber("Maximum"))
            guard count > 0 else { throw set.wrong("SampleCount", "must be greater than 0") }
            guard low <= high else { throw set.wrong("Maximum", "must not be less than Minimum") }
            let sum = try set.neededNumber("Sum")
            return Tally(count: count, sum: sum, minimum: low, maximum: high)
        }
        let values = try input.numbers("Values", most: 150)
        guard let low = values.min(), let high = values.max() else {
            throw .invalidCombination("At least one of the parameters must be specified.")
        }
        let counts =
            input.has("Counts") ? try input.numbers("Counts", most: 150) : values.map { _ in 1 }
        guard counts.count == values.count else {
            throw .invalidValue(
                "The parameters \(input.path)Values and \(input.path)Counts must be of the same "
                    + "size."
            )
        }
        guard counts.allSatisfy({ $0 >= 0 }) else {
            throw input.wrong("Counts", "must not be negative")
        }
        let spread = zip(values, counts).map { (value: $0, count: $1) }.filter { $0.count > 0 }
        return Tally(
            count: counts.reduce(0, +),
            sum: spread.reduce(0) { $0 + $1.value * $1.count },
            minimum: spread.map(\.value).min() ?? low,
            maximum: spread.map(\.value).max() ?? high,
            spread: spread
        )
    }
}
