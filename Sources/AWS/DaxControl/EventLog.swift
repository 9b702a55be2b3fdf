import AWSProtocols
import JSON
import Primitives

/// What requests have done lately, for DescribeEvents.
struct EventLog: Sendable {
    /// Their keys are numbers of one length, so that texts sort as they do.
    private var events: [(key: String, json: JSONValue)] = []
    private var serial = 1_000_000_000_000

    mutating func add(_ message: String, source: String, type: String, at time: WallTime) {
        self.serial += 1
        let json: JSONValue = [
            "SourceName": .string(source), "SourceType": .string(type),
            "Message": .string(message), "Date": .seconds(time),
        ]
        self.events = self.events.suffix(DaxQuotas.events - 1) + [("\(self.serial)", json)]
    }

    /// Without a start and a duration, those of the last day.
    func describe(_ input: DaxInput, at now: WallTime) throws(ServiceFailure) -> JSONValue {
        let (name, type) = (try input.text("SourceName"), try input.text("SourceType"))
        let minutes = try input.integer("Duration") ?? 1_440
        let end = try input.value("EndTime", as: "a time") { $0.real }
        let start =
            try input.value("StartTime", as: "a time") { $0.real }
            ?? (end ?? Double(now.epochSecond)) - 60 * Double(minutes)
        let chosen = self.events.filter { _, event in
            let time = event["Date"]?.real ?? 0
            let isNamed = name == nil || name == event["SourceName"]?.string
            let isOfType = type == nil || type == event["SourceType"]?.string
            return isNamed && isOfType && time >= start && time <= end ?? .infinity
        }
        return try input.page("Events", chosen)
    }
}
