import AWSProtocols

/// A cron expression of AWS: minutes, hours, day of the month, month, day of the week, year.
struct Cron: Equatable, Sendable {
    /// One of the two fields for days is `?`, and the other says which are meant.
    private enum Days: Equatable {
        case ofMonth(Set<Int>)
        /// `L`, `L-2`.
        case beforeLast(Int)
        /// `15W`, and for nil `LW`: Monday to Friday, within the month.
        case workday(nearest: Int?)
        /// From 1, which is Sunday.
        case ofWeek(Set<Int>)
        /// `6#3`, and for nil `6L`.
        case weekday(Int, week: Int?)
    }

    private let minutes: Set<Int>
    private let hours: Set<Int>
    private let days: Days
    private let months: Set<Int>
    private let years: Set<Int>

    private static let monthNames = "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC".split(
        separator: " "
    )
    private static let dayNames = "SUN MON TUE WED THU FRI SAT".split(separator: " ")

    /// Of what is between the brackets.
    init(_ text: Substring) throws(ServiceFailure) {
        let fields = text.uppercased().split(separator: " ")
        guard let first = fields.first else { throw Self.failure("Unexpected end of expression.") }
        self.minutes = try Self.values(first, 0...59)
        guard fields.count == 6 else {
            throw Self.failure("It has six fields: minutes, hours, day, month, day of week, year.")
        }
        self.hours = try Self.values(fields[1], 0...23)
        self.months = try Self.values(fields[3], 1...12, Self.monthNames)
        self.years = try Self.values(fields[5], 1_970...2_199)
        guard (fields[2] == "?") != (fields[4] == "?") else {
            throw Self.failure("'?' must be specified for either Day-of-Month or Day-of-Week.")
        }
        self.days =
            fields[4] == "?" ? try Self.daysOfMonth(fields[2]) : try Self.daysOfWeek(fields[4])
    }

    var isOfEveryHour: Bool { self.hours.count == 24 }

    /// Whether it names the minute of a second of local time.
    func matches(_ second: Int) -> Bool {
        guard self.minutes.contains(second / 60 % 60), self.hours.contains(second / 3_600 % 24)
        else { return false }
        let day = CivilDay(second: second)
        guard self.months.contains(day.month), self.years.contains(day.year) else { return false }
        switch self.days {
        case .ofMonth(let days): return days.contains(day.day)
        case .beforeLast(let count): return day.day == day.lastDay - count
        case .workday(let nearest): return day.day == Self.workday(nearest ?? day.lastDay, day)
        case .ofWeek(let days): return days.contains(day.weekday + 1)
        case .weekday(let weekday, let week):
            let isInWeek = week.map { (day.day + 6) / 7 == $0 } ?? (day.day + 7 > day.lastDay)
            return day.weekday + 1 == weekday && isInWeek
        }
    }

    /// The workday that is nearest to a day in the month of another.
    private static func workday(_ wanted: Int, _ day: CivilDay) -> Int? {
        guard wanted <= day.lastDay else { return nil }
        switch (day.weekday + wanted - day.day + 35) % 7 {
        case 6: return wanted == 1 ? 3 : wanted - 1
        case 0: return wanted == day.lastDay ? wanted - 2 : wanted + 1
        default: return wanted
        }
    }

    // MARK: Reading

    private static func daysOfMonth(_ field: Substring) throws(ServiceFailure) -> Days {
        if field == "L" { return .beforeLast(0) }
        if field == "LW" { return .workday(nearest: nil) }
        if field.hasPrefix("L-") { return .beforeLast(try Self.value(field.dropFirst(2), 1...30)) }
        if field.last == "W" { return .workday(nearest: try Self.value(field.dropLast(), 1...31)) }
        return .ofMonth(try Self.values(field, 1...31))
    }

    private static func daysOfWeek(_ field: Substring) throws(ServiceFailure) -> Days {
        if field == "L" { return .ofWeek([7]) }
        if field.last == "L" {
            return .weekday(try Self.value(field.dropLast(), 1...7, Self.dayNames), week: nil)
        }
        guard let mark = field.firstIndex(of: "#") else {
            return .ofWeek(try Self.values(field, 1...7, Self.dayNames))
        }
        return .weekday(
            try Self.value(field[..<mark], 1...7, Self.dayNames),
            week: try Self.value(field[mark...].dropFirst(), 1...5)
        )
    }

    /// `*`, `5`, `5,10`, `22-2`, `0/15`, `8-18/2`.
    private static func values(
        _ field: Substring,
        _ range: ClosedRange<Int>,
        _ names: [Substring] = []
    ) throws(ServiceFailure) -> Set<Int> {
        var values: Set<Int> = []
        for part in field.split(separator: ",", omittingEmptySubsequences: false) {
            let halves = part.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
            let step = halves.count == 2 ? try Self.value(halves[1], 1...range.count) : 1
            var (first, last) = (range.lowerBound, range.upperBound)
            if halves[0] != "*" {
                let ends = halves[0].split(
                    separator: "-",
                    maxSplits: 1,
                    omittingEmptySubsequences: false
                )
                first = try Self.value(ends[0], range, names)
                if ends.count == 2 {
                    last = try Self.value(ends[1], range, names)
                } else if halves.count == 1 {
                    last = first
                }
            }
            // A range may go round the end.
            if last < first { last += range.count }
            for value in stride(from: first, through: last, by: step) {
                values.insert((value - range.lowerBound) % range.count + range.lowerBound)
            }
        }
        return values
    }

    private static func value(
        _ word: Substring,
        _ range: ClosedRange<Int>,
        _ names: [Substring] = []
    ) throws(ServiceFailure) -> Int {
        guard let value = names.firstIndex(of: word).map({ $0 + 1 }) ?? Int(word) else {
            let position = word.base.distance(from: word.base.startIndex, to: word.startIndex)
            throw Self.failure("Illegal characters for this position: '\(word)'", at: position)
        }
        guard range.contains(value) else {
            throw Self.failure(
                "\(value) is not between \(range.lowerBound) and \(range.upperBound)"
            )
        }
        return value
    }

    private static func failure(_ details: String, at position: Int = -1) -> ServiceFailure {
        .invalid(
            "Invalid schedule expression. Details: Invalid CRON expression: error at position "
                + "\(position), details: \(details)"
        )
    }
}
