extension ExactNumber {
    /// Parses epoch seconds or a W3C ISO 8601 date into seconds since 1970.
    ///
    /// Four digits alone are read as a year. A time without a zone is in UTC.
    init?(date text: String) {
        var cursor = PolicyValueScanner(text)
        guard let year = cursor.readNumber(digits: 4, in: 0...9999),
            cursor.isAtEnd || cursor.consume("-")
        else {
            self.init(text)
            return
        }
        guard
            let day = Self.parseEpochDay(
                year: year,
                from: &cursor,
                isYearOnly: text.utf8.count == 4
            )
        else {
            return nil
        }
        var nanoseconds = Int128(day) * 86_400_000_000_000
        if cursor.consume("T") {
            guard let time = Self.parseTimeOfDay(&cursor) else { return nil }
            nanoseconds += Int128(time)
        }
        guard cursor.isAtEnd else { return nil }
        self.init("\(nanoseconds)e-9")
    }

    /// Days since 1970.
    private static func parseEpochDay(
        year: Int,
        from cursor: inout PolicyValueScanner,
        isYearOnly: Bool
    ) -> Int? {
        let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
        let lengths = [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
        guard let month = isYearOnly ? 1 : cursor.readNumber(digits: 2, in: 1...12),
            let day = cursor.consume("-")
                ? cursor.readNumber(digits: 2, in: 1...lengths[month - 1]) : 1
        else { return nil }
        let leapDays = (year + 3) / 4 - (year + 99) / 100 + (year + 399) / 400
        let daysBefore1970 = 719_528
        let dayOfYear = lengths[..<(month - 1)].reduce(day - 1, +)
        return year * 365 + leapDays + dayOfYear - daysBefore1970
    }

    private static func parseTimeOfDay(_ cursor: inout PolicyValueScanner) -> Int? {
        guard var minutes = Self.parseHoursAndMinutes(&cursor),
            let seconds = cursor.consume(":") ? cursor.readNumber(digits: 2, in: 0...59) : 0
        else { return nil }
        var fraction = 0
        if cursor.consume(".") {
            let digits = cursor.readDigits()
            guard !digits.isEmpty else { return nil }
            fraction = PolicyValueScanner.parseInteger((digits + "000000000".utf8).prefix(9))
        }
        if !cursor.consume("Z"), !cursor.isAtEnd {
            let isEast = cursor.consume("+")
            guard isEast || cursor.consume("-"), let zone = Self.parseHoursAndMinutes(&cursor)
            else { return nil }
            minutes += isEast ? -zone : zone
        }
        return (minutes * 60 + seconds) * 1_000_000_000 + fraction
    }

    private static func parseHoursAndMinutes(_ cursor: inout PolicyValueScanner) -> Int? {
        guard let hour = cursor.readNumber(digits: 2, in: 0...23), cursor.consume(":"),
            let minute = cursor.readNumber(digits: 2, in: 0...59)
        else { return nil }
        return hour * 60 + minute
    }
}
