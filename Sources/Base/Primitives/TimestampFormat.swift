/// Formats times for responses.
public enum TimestampFormat {
    /// Seconds since 1970 with milliseconds: `1421866952.062`.
    public static func seconds(_ time: WallTime) -> String {
        let milliseconds = time.nanoseconds / 1_000_000
        return "\(milliseconds / 1_000).\(self.padded(milliseconds % 1_000, 3))"
    }

    /// A stream's label: `2015-05-11T21:21:33.291`.
    public static func label(_ time: WallTime) -> String {
        let milliseconds = time.nanoseconds / 1_000_000
        let seconds = milliseconds / 1_000
        let (year, month, day) = self.date(day: seconds / 86_400)
        return "\(self.padded(year, 4))-\(self.padded(month, 2))-\(self.padded(day, 2))T"
            + "\(self.timeOfDay(seconds)).\(self.padded(milliseconds % 1_000, 3))"
    }

    private static let weekdays = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    /// As HTTP's `Date` has it (RFC 9110 §5.6.7): `Mon, 11 May 2015 21:21:33 GMT`.
    public static func http(_ time: WallTime) -> String {
        let seconds = time.nanoseconds / 1_000_000_000
        let (year, month, day) = self.date(day: seconds / 86_400)
        return "\(self.weekdays[Int(seconds / 86_400 % 7)]), \(self.padded(day, 2)) "
            + "\(self.months[Int(month) - 1]) \(self.padded(year, 4)) "
            + "\(self.timeOfDay(seconds)) GMT"
    }

    private static func timeOfDay(_ seconds: UInt64) -> String {
        "\(self.padded(seconds / 3_600 % 24, 2)):\(self.padded(seconds / 60 % 60, 2)):"
            + self.padded(seconds % 60, 2)
    }

    /// The date of a day counted from 1970-01-01, in the Gregorian calendar.
    ///
    /// Years are counted from March, so that the leap day is the last one, in eras of 400 years
    /// (Howard Hinnant, "chrono-Compatible Low-Level Date Algorithms").
    public static func date(day: UInt64) -> (year: UInt64, month: UInt64, day: UInt64) {
        let shifted = day + 719_468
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
    public static func days(year: Int, month: Int, day: Int) -> Int {
        let year = month <= 2 ? year - 1 : year
        let dayOfYear = (153 * ((month + 9) % 12) + 2) / 5 + day - 1
        return year * 365 + year / 4 - year / 100 + year / 400 + dayOfYear - 719_468
    }

    private static func padded(_ value: UInt64, _ width: Int) -> String {
        let text = String(value)
        return String(repeating: "0", count: max(0, width - text.utf8.count)) + text
    }
}
