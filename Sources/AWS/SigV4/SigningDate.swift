import Primitives

/// The date of a signature, in ISO 8601's basic format: `20150830T123600Z`.
enum SigningDate {
    /// Parses a date into seconds since 1970, or returns nil if it is invalid.
    static func parseEpochSeconds(_ text: UnsafeRawBufferPointer) -> Int? {
        guard text.count == 16, text[8] == UInt8(ascii: "T"), text[15] == UInt8(ascii: "Z") else {
            return nil
        }
        func parseNumber(_ range: Range<Int>, in allowed: ClosedRange<Int>) -> Int? {
            var value = 0
            for index in range {
                guard text[index] &- 48 < 10 else { return nil }
                value = value * 10 + Int(text[index] - 48)
            }
            return allowed.contains(value) ? value : nil
        }
        guard let year = parseNumber(0..<4, in: 1970...2500),
            let month = parseNumber(4..<6, in: 1...12),
            let day = parseNumber(6..<8, in: 1...31), let hour = parseNumber(9..<11, in: 0...23),
            let minute = parseNumber(11..<13, in: 0...59),
            let second = parseNumber(13..<15, in: 0...59)
        else { return nil }
        return TimestampFormat.daysSinceEpoch(year: year, month: month, day: day) * 86_400 + hour
            * 3_600 + minute * 60 + second
    }

    static func format(epochSeconds: Int) -> String {
        let label = TimestampFormat.formatStreamLabel(
            WallTime(seconds: UInt64(max(0, epochSeconds)))
        )
        return label.dropLast(4).filter { $0 != "-" && $0 != ":" } + "Z"
    }
}
