import OperatingSystem
import Primitives
import Topology

/// Parses user-written times and formats them for the API; values are nanoseconds since 1970.
public enum RestoreTimeFormat {
    public static let forms =
        "Use 10:42:07 or 10:42:07.250, \"2026-12-24 18:00\", \"yesterday 18:00\", "
        + "2026-12-24T17:00:00Z, \"5m ago\", \"1h30m ago\" or now."

    private static let second = 1_000_000_000
    private static let day = 86_400

    /// Reads a time.
    ///
    /// A time of day alone is today's, unless that is more than twelve hours ahead: just after
    /// midnight, 23:58 is yesterday's.
    ///
    /// - Parameters:
    ///   - text: as ``forms`` tells, or seconds since 1970.
    ///   - now: what "ago" counts from.
    ///   - offset: of the time zone, in seconds; nil for that of this process.
    /// - Returns: nil for what is no time.
    public static func parse(_ text: String, now: UInt64, offset: Int? = nil) -> UInt64? {
        let words = text.lowercased().split(separator: " ")
        guard let first = words.first else { return nil }
        if words == ["now"] || words == ["latest"] { return now }
        if words.last == "ago" {
            let span = try? UnitValueParser.parseDuration(words.dropLast().joined(separator: " "))
            return span.flatMap { $0 <= now ? now - $0 : nil }
        }
        if words.count == 1, first.prefix(while: \.isNumber).count == 10 {
            return self.parseDecimalSeconds(first).map(UInt64.init)
        }
        let isDated = first.dropFirst(4).first == "-" && !first.prefix(4).contains(":")
        let isNamed = first == "today" || first == "yesterday"
        var clock = words.dropFirst(isNamed ? 1 : 0).joined(separator: " ")[...]
        let written = isDated ? clock.prefix { $0.isNumber || $0 == "-" } : ""
        if isDated { clock = clock.dropFirst(written.count + 1) }
        let allowsMidnight = isDated || isNamed
        let iso =
            (isDated ? self.padFields(ofDate: written) : "1970-01-01") + "T"
            + self.normalize(clock: clock, allowsMidnight: allowsMidnight)
        guard let time = CalendarTime(iso8601: iso), 1970..<2200 ~= time.year else { return nil }
        let offset = time.zoneOffset ?? offset
        var date = self.calendarDate(at: now, offset: offset)
        if isDated {
            date.tm_year = Int32(time.year - 1900)
            date.tm_mon = Int32(time.month - 1)
            date.tm_mday = Int32(time.day)
        }
        if first == "yesterday" { date.tm_mday -= 1 }
        let instant = self.makeTimestamp(date: date, timeOfDay: time, offset: offset)
        guard !isDated, !isNamed, instant ?? 0 > now + UInt64(Self.day / 2 * Self.second) else {
            return instant
        }
        date.tm_mday -= 1
        return self.makeTimestamp(date: date, timeOfDay: time, offset: offset)
    }

    /// Seconds with six decimals, as requests have them.
    public static func formatEpochSeconds(_ instant: UInt64) -> String {
        "\(instant / 1_000_000_000)." + String(1_000_000 + instant / 1_000 % 1_000_000).dropFirst()
    }

    /// Parses decimal seconds, up to the year 2255.
    public static func parseDecimalSeconds(_ text: Substring) -> Int? {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count <= 2, parts.allSatisfy({ $0.utf8.allSatisfy { 0x30...0x39 ~= $0 } }),
            let whole = Int(parts[0]), whole < 9 * Self.second,
            let fraction = Int((parts.dropFirst().joined() + "000000000").prefix(9))
        else { return nil }
        return whole * Self.second + fraction
    }

    /// Turns `2026-1-5` into `2026-01-05`.
    private static func padFields(ofDate text: Substring) -> String {
        text.split(separator: "-").map { ($0.count == 1 ? "0" : "") + String($0) }
            .joined(separator: "-")
    }

    /// Turns `9:00 utc` into `09:00Z`; with `allowsMidnight`, the time itself may be missing.
    private static func normalize(clock: Substring, allowsMidnight: Bool) -> String {
        let text = String(clock).filter { $0 != " " }.uppercased().replacing("UTC", with: "Z")
        if allowsMidnight, text.first?.isNumber != true { return "00:00" + text }
        return text.dropFirst().first == ":" ? "0" + text : text
    }

    private static func calendarDate(at now: UInt64, offset: Int?) -> tm {
        var (time, date) = (Int(now) / Self.second + (offset ?? 0), tm())
        if offset == nil { localtime_r(&time, &date) } else { gmtime_r(&time, &date) }
        return date
    }

    private static func makeTimestamp(date: tm, timeOfDay time: CalendarTime, offset: Int?)
        -> UInt64?
    {
        var (date, seconds) = (date, Int32(time.secondOfDay))
        (date.tm_hour, date.tm_min, date.tm_sec) = (
            seconds / 3_600, seconds / 60 % 60, seconds % 60
        )
        date.tm_isdst = -1
        let whole = offset.map { timegm(&date) - $0 } ?? mktime(&date)
        return UInt64(exactly: whole * Self.second + time.nanosecond)
    }
}
