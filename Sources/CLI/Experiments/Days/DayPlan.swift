import CommandKit
import ExperimentMetrics
import JSON

/// An experiment on auto scaling: the writes of one provisioned table over hours or days.
///
/// Times are seconds since the start, which is a midnight of UTC.
struct DayPlan: Sendable {
    /// From a time on the load is so many units a second, at once or after a steady ramp.
    struct Level: Sendable {
        var at: Int
        var units: Int
        var ramp = 0
    }

    var name: String
    var title: String
    var seconds = 86_400
    /// What the table is made with.
    var units = 1
    /// How long the table is UPDATING.
    var updateSeconds = 30
    /// How long after its end a minute is judged by alarms.
    var alarmLag = 60
    /// In the order of their times.
    var load: [Level] = []
    /// Requests to Application Auto Scaling, without the names of the table, and their lines.
    var requests: [(operation: String, input: JSONValue, line: Int)] = []
    var expectations: [DayExpectation] = []

    /// The units that are asked for in each second.
    var demand: [Int] {
        var demand = [Int](repeating: 0, count: self.seconds)
        for (place, level) in self.load.enumerated() where level.at < self.seconds {
            let before = level.at > 0 ? demand[level.at - 1] : 0
            let end = place + 1 < self.load.count ? self.load[place + 1].at : self.seconds
            for second in level.at..<min(end, self.seconds) {
                let passed = second - level.at
                demand[second] =
                    passed >= level.ramp
                    ? level.units : before + (level.units - before) * passed / level.ramp
            }
        }
        return demand
    }
}

/// What is measured of a day.
enum DayFigure: String, CaseIterable, Sendable {
    /// Of the units that were asked for, in parts per million.
    case refused
    /// The seconds in which something was refused.
    case throttled
    /// The longest time from a load above the capacity to the first increase, or to its end.
    case reaction
    /// The longest time with a load above the capacity.
    case shortage
    /// What was provisioned, and is paid for.
    case unitHours = "unit-hours"
    /// Activities that failed.
    case failed

    var isTime: Bool { self == .throttled || self == .reaction || self == .shortage }

    func text(_ value: UInt64) -> String {
        if self.isTime { return DayText.span(Int(value)) }
        return self == .refused ? DayText.share(value) : Figures.grouped(Int(value))
    }
}

/// A limit that a figure of a day is held against.
struct DayExpectation: Sendable {
    var text: String
    var figure: DayFigure
    var relation: Expectation.Relation
    var limit: UInt64
}

/// Times and numbers of a day for people.
enum DayText {
    /// `09:03:30`; the hours go on past midnight.
    static func clock(_ second: Int) -> String {
        [second / 3_600, second / 60 % 60, second % 60].map { $0 < 10 ? "0\($0)" : "\($0)" }
            .joined(separator: ":")
    }

    /// `1h 5m`, `3m 30s`.
    static func span(_ seconds: Int) -> String {
        let parts = [(seconds / 3_600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")]
        return seconds == 0
            ? "0s" : parts.filter { $0.0 > 0 }.map { "\($0.0)\($0.1)" }.joined(separator: " ")
    }

    /// `1.25%`; what is not nothing is not shown as nothing.
    static func share(_ partsPerMillion: UInt64) -> String {
        let hundredths = (partsPerMillion + 99) / 100
        return "\(hundredths / 100).\(hundredths / 10 % 10)\(hundredths % 10)%"
    }
}
