import AWSProtocols

/// When a scheduled action is due.
enum Schedule: Equatable, Sendable {
    /// A second of local time.
    case at(Int)
    case rate(seconds: Int)
    case cron(Cron)

    init(_ text: String) throws(ServiceFailure) {
        let name = text.prefix { $0 != "(" }
        let body = text.dropFirst(name.count + 1).dropLast()
        if text.last == ")", name == "cron" {
            self = .cron(try Cron(body))
        } else if text.last == ")", name == "rate", let seconds = Self.period(body) {
            self = .rate(seconds: seconds)
        } else if text.last == ")", name == "at", body.count == 19,
            let second = CivilTime.seconds(iso: body + "Z")
        {
            self = .at(Int(second))
        } else {
            throw .invalid(
                "Invalid schedule expression. Details: Schedule expressions must have the "
                    + "following syntax: rate(<number>\\s?(minutes?|hours?|days?)), "
                    + "cron(<cron_expression>) or at(yyyy-MM-dd'T'HH:mm:ss)."
            )
        }
    }

    /// `5 minutes`.
    private static func period(_ text: Substring) -> Int? {
        let digits = text.prefix(while: \.isNumber)
        var unit = text[digits.endIndex...]
        if unit.first == " " { unit.removeFirst() }
        if unit.last == "s" { unit.removeLast() }
        guard let count = Int32(digits), count > 0 else { return nil }
        return ["minute": 60, "hour": 3_600, "day": 86_400][String(unit)].map { $0 * Int(count) }
    }

    /// The last of some seconds of UTC at which it is due; a rate counts from `start`.
    ///
    /// A local time that clocks leap over is due when they do. It is dated as far before that as
    /// they would have shown it, so that actions keep their order.
    func last(in seconds: ClosedRange<Int>, _ zone: ZoneRule, start: Int) -> Int? {
        let (first, last) = (seconds.lowerBound, seconds.upperBound)
        switch self {
        case .at(let local):
            let reached = zone.reached(at: last)
            guard local <= reached, local > zone.reached(at: first - 1) else { return nil }
            return last - (reached - local)
        case .rate(let period):
            guard last >= start else { return nil }
            let second = last - (last - start) % period
            return seconds.contains(second) ? second : nil
        // What is meant for every hour is so also for one that is repeated.
        case .cron(let cron) where cron.isOfEveryHour:
            return stride(from: last / 60 * 60, through: first, by: -60)
                .first { cron.matches($0 + zone.offset(at: $0)) }
        case .cron(let cron):
            guard last / 60 * 60 >= first else { return nil }
            let reached = zone.reached(at: last)
            return stride(from: reached / 60 * 60, to: zone.reached(at: first - 1), by: -60)
                .first(where: cron.matches).map { last - (reached - $0) }
        }
    }
}
