import Primitives

/// Converts between ISO 8601 strings and seconds since 1970.
public enum CivilTime {
    /// The latest second that a ``WallTime`` can safely represent, in the year 2540.
    public static let secondsMax = 18_000_000_000.0

    /// `2026-12-26T14:50:00Z`, with milliseconds where there are any.
    public static func formatISO8601(_ seconds: Double) -> String {
        let bounded = seconds > 0 ? min(seconds, self.secondsMax) : 0
        let milliseconds = UInt64((bounded * 1_000).rounded())
        let label = TimestampFormat.formatStreamLabel(
            WallTime(nanoseconds: milliseconds * 1_000_000)
        )
        return (milliseconds % 1_000 == 0 ? String(label.dropLast(4)) : label) + "Z"
    }

    /// Reads a date, or a date with a time; without a zone it is in UTC.
    public static func parseISO8601(_ iso: String) -> Double? {
        var rest = Array(iso.utf8)[...]
        func consume(_ sign: Unicode.Scalar) -> Bool {
            guard rest.first == UInt8(ascii: sign) else { return false }
            rest.removeFirst()
            return true
        }
        func readDigits(_ count: Int, in range: ClosedRange<Int>) -> Int? {
            let text = rest.prefix(count)
            guard text.count == count, text.allSatisfy(self.isDigit) else { return nil }
            rest.removeFirst(count)
            let value = text.reduce(0) { $0 * 10 + Int($1 - 0x30) }
            return range.contains(value) ? value : nil
        }
        guard let year = readDigits(4, in: 1...9_999), consume("-"),
            let month = readDigits(2, in: 1...12),
            consume("-"), let day = readDigits(2, in: 1...31)
        else { return nil }
        let days = TimestampFormat.daysSinceEpoch(year: year, month: month, day: day)
        guard
            month == 12
                || days < TimestampFormat.daysSinceEpoch(year: year, month: month + 1, day: 1)
        else { return nil }
        var seconds = Double(days * 86_400)
        guard !rest.isEmpty else { return seconds }
        guard consume("T"), let hour = readDigits(2, in: 0...23), consume(":"),
            let minute = readDigits(2, in: 0...59),
            let second = consume(":") ? readDigits(2, in: 0...60) : 0
        else { return nil }
        seconds += Double(hour * 3_600 + minute * 60 + second)
        if consume(".") {
            let fraction = rest.prefix(while: self.isDigit)
            rest.removeFirst(fraction.count)
            seconds += Double("0." + String(decoding: fraction, as: UTF8.self)) ?? 0
        }
        if rest.isEmpty || consume("Z") { return rest.isEmpty ? seconds : nil }
        let isWest = consume("-")
        guard isWest || consume("+"), let hours = readDigits(2, in: 0...23) else { return nil }
        _ = consume(":")
        guard let minutes = rest.isEmpty ? 0 : readDigits(2, in: 0...59), rest.isEmpty else {
            return nil
        }
        let offset = Double(hours * 3_600 + minutes * 60)
        return isWest ? seconds + offset : seconds - offset
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
}
