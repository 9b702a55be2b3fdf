/// Formats times for responses.
public enum TimestampFormat {
    /// Seconds since 1970 with milliseconds: `1421866952.062`.
    public static func formatEpochSeconds(_ time: WallTime) -> String {
        let milliseconds = time.nanoseconds / 1_000_000
        return "\(milliseconds / 1_000).\(self.zeroPadded(milliseconds % 1_000, width: 3))"
    }

    /// A stream's label: `2015-05-11T21:21:33.291`.
    public static func formatStreamLabel(_ time: WallTime) -> String {
        let milliseconds = time.nanoseconds / 1_000_000
        let seconds = milliseconds / 1_000
        let (year, month, day) = self.civilDate(epochDay: seconds / 86_400)
        return
            "\(self.zeroPadded(year, width: 4))-\(self.zeroPadded(month, width: 2))-"
            + "\(self.zeroPadded(day, width: 2))T"
            + "\(self.formatTimeOfDay(seconds)).\(self.zeroPadded(milliseconds % 1_000, width: 3))"
    }

    private static let weekdays = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    /// As HTTP's `Date` has it (RFC 9110 §5.6.7): `Mon, 11 May 2015 21:21:33 GMT`.
    public static func formatHTTPDate(_ time: WallTime) -> String {
        let seconds = time.nanoseconds / 1_000_000_000
        let (year, month, day) = self.civilDate(epochDay: seconds / 86_400)
        return "\(self.weekdays[Int(seconds / 86_400 % 7)]), \(self.zeroPadded(day, width: 2)) "
            + "\(self.months[Int(month) - 1]) \(self.zeroPadded(year, width: 4)) "
            + "\(self.formatTimeOfDay(seconds)) GMT"
    }

    private static func formatTimeOfDay(_ seconds: UInt64) -> String {
        "\(self.zeroPadded(seconds / 3_600 % 24, width: 2)):"
            + "\(self.zeroPadded(seconds / 60 % 60, width: 2)):"
            + self.zeroPadded(seconds % 60, width: 2)
    }

    /// The date of a day counted from 1970-01-01, in the Gregorian calendar.
    ///
    /// Years are counted from March, so that the leap day is the last one, in eras of 400 years
    /// (Howard Hinnant, "chrono-Compatible Low-Level Date Algorithms").
    public static func civilDate(epochDay: UInt64) -> (year: UInt64, month: UInt64, day: UInt64) {
        let shifted = epochDay + 719_468
        let era = shifted / 146_097
        let dayOfEra = shifted % 146_097
        let yearOfEra =
            (dayOfEra - dayOfEra / 1_460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let marchMonth = (5 * dayOfYear + 2) / 153
        let month = marchMonth < 10 ? marchMonth + 3 : marchMonth - 9
        let year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0)
        return (year, month, dayOfYear - (153 * marchMonth + 2) / 5 + 1)
    }

    /// Returns the days since 1970-01-01; month 13 is January of the next year.
    public static func daysSinceEpoch(year: Int, month: Int, day: Int) -> Int {
        let year = month <= 2 ? year - 1 : year
        let dayOfYear = (153 * ((month + 9) % 12) + 2) / 5 + day - 1
        return year * 365 + year / 4 - year / 100 + year / 400 + dayOfYear - 719_468
    }

    private static func zeroPadded(_ value: UInt64, width: Int) -> String {
        let text = String(value)
        return String(repeating: "0", count: max(0, width - text.utf8.count)) + text
    }
}
