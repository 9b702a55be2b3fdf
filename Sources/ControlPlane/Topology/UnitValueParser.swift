public import Primitives

/// The reason that a quantity cannot be parsed.
public enum QuantityError: Error, Equatable, Sendable {
    case malformed
    /// The number needs a unit.
    case missingUnit
    case unknownUnit(String)
    /// Digits below the smallest unit, such as a tenth of a nanosecond.
    case tooFine
    case tooLarge
}

/// Parses and prints quantities: a number and its unit, with or without a space between them.
///
/// Examples are `70ms`, `30 s`, `1h30m`, `+120ms`, `0.1%`, `50Mbit`, `10MB` and `-40ppm`. Numbers
/// are decimal and exact. Files and the command line accept the same forms.
public enum UnitValueParser {
    /// A unit and how many of the smallest unit it holds.
    private typealias Unit = (name: String, scale: UInt64)

    private static let durations: [Unit] = [
        ("ns", 1), ("us", 1_000), ("ms", 1_000_000), ("s", 1_000_000_000), ("m", 60_000_000_000),
        ("h", 3_600_000_000_000), ("d", 86_400_000_000_000),
    ]
    /// Other names for the units of a duration, which may also be plural.
    private static let durationAliases = [
        "µs": "us", "μs": "us", "nanosecond": "ns", "microsecond": "us", "millisecond": "ms",
        "msec": "ms", "sec": "s", "second": "s", "min": "m", "minute": "m", "hr": "h", "hour": "h",
        "day": "d",
    ]
    private static let ratios: [Unit] = [("%", 10_000), ("ppm", 1)]
    private static let drifts: [Unit] = [("ppm", 1)]
    /// In bits; a capital B means bytes, as everywhere.
    private static let bandwidths: [Unit] = [
        ("bit", 1), ("kbit", 1_000), ("Mbit", 1_000_000), ("Gbit", 1_000_000_000), ("kB", 8_000),
        ("MB", 8_000_000), ("GB", 8_000_000_000),
    ]

    private static let sizes: [Unit] = [
        ("B", 1), ("kB", 1_000), ("MB", 1_000_000), ("GB", 1_000_000_000), ("KiB", 1 << 10),
        ("MiB", 1 << 20), ("GiB", 1 << 30),
    ]

    /// The kinds of quantity, with their accepted formats for error messages.
    public enum Kind: Sendable {
        case duration, signedDuration, ratio, drift, bandwidth, size

        /// Examples, then the units.
        public var allowed: String {
            switch self {
            case .duration: "a duration such as 70ms or 1.5s (units ns, us, ms, s, m, h, d)"
            case .signedDuration: "a duration such as +120ms or -2s (units ns, us, ms, s, m, h, d)"
            case .ratio: "a ratio such as 0.1% or 500ppm (units %, ppm)"
            case .drift: "a drift such as 40ppm or -40ppm (unit ppm, whole numbers)"
            case .bandwidth:
                "a rate per second such as 50Mbit or 10MB (units bit, kbit, Mbit, Gbit, kB, MB, "
                    + "GB)"
            case .size: "bytes, or a size such as 100MB or 10GiB (units kB, MB, GB, KiB, MiB, GiB)"
            }
        }
    }

    // MARK: Reading

    public static func parseDuration(_ text: String) throws(QuantityError) -> Nanoseconds {
        try self.parseUnsigned(text, units: self.durations, isDuration: true)
    }

    /// Nanoseconds with a sign; a missing sign means plus.
    public static func parseSignedDuration(_ text: String) throws(QuantityError) -> Int64 {
        try self.parseSigned(text, units: self.durations, isDuration: true)
    }

    /// Parts in a million, at most a million.
    public static func parsePartsPerMillion(_ text: String) throws(QuantityError) -> UInt32 {
        let value = try self.parseUnsigned(text, units: self.ratios)
        guard value <= 1_000_000 else { throw .tooLarge }
        return UInt32(value)
    }

    /// Parts in a million with a sign.
    public static func parseDrift(_ text: String) throws(QuantityError) -> Int32 {
        guard let value = Int32(exactly: try self.parseSigned(text, units: self.drifts)) else {
            throw .tooLarge
        }
        return value
    }

    /// Bytes a second, rounded down.
    public static func parseBandwidth(_ text: String) throws(QuantityError) -> UInt64 {
        try self.parseUnsigned(text, units: self.bandwidths) / 8
    }

    /// Parses a size in bytes; the unit is optional.
    public static func parseSize(_ text: String) throws(QuantityError) -> UInt64 {
        try self.parseUnsigned(text.last?.isNumber == true ? text + "B" : text, units: self.sizes)
    }

    /// Splits a line into words, and keeps a quantity such as `1m 30 s` after a keyword together.
    ///
    /// Each keyword must take a value that needs a unit, so that joining changes no valid line.
    public static func splitWords(of line: String, joiningAfter keywords: Set<String>) -> [String] {
        var (rest, words) = (line.split(whereSeparator: \.isWhitespace)[...], [String]())
        while !rest.isEmpty {
            let isValue = words.last.map(keywords.contains) ?? false
            let longest = isValue ? min(rest.count, 2 * self.durations.count) : 1
            let count = (1...longest).last { count in
                count == 1 || self.isQuantity(rest.prefix(count).joined(separator: " "))
            }
            words.append(rest.prefix(count ?? 1).joined(separator: " "))
            rest.removeFirst(count ?? 1)
        }
        return words
    }

    private static func isQuantity(_ text: String) -> Bool {
        (try? self.parseSignedDuration(text)) != nil
            || (try? self.parseSigned(text, units: self.ratios + self.bandwidths)) != nil
    }

    private static func parseUnsigned(
        _ text: String,
        units: [Unit],
        isDuration: Bool = false
    ) throws(QuantityError) -> UInt64 {
        var rest = text.drop(while: \.isWhitespace)
        var (sum, scales) = (0 as UInt64, Set<UInt64>())
        repeat {
            let (value, scale) = try self.parseNumberAndUnit(
                &rest,
                units: units,
                isDuration: isDuration
            )
            // A repeated unit, as in 1m30m, is a typo.
            guard scales.insert(scale).inserted else { throw .malformed }
            guard value <= .max - sum else { throw .tooLarge }
            sum += value
        } while isDuration && !rest.isEmpty
        guard rest.isEmpty else { throw .malformed }
        return sum
    }

    private static func parseSigned(
        _ text: String,
        units: [Unit],
        isDuration: Bool = false
    ) throws(QuantityError) -> Int64 {
        let text = text.drop(while: \.isWhitespace)
        let isNegative = text.first == "-"
        let digits = String(text.dropFirst(isNegative || text.first == "+" ? 1 : 0))
        let magnitude = try self.parseUnsigned(digits, units: units, isDuration: isDuration)
        guard let value = Int64(exactly: magnitude) else { throw .tooLarge }
        return isNegative ? -value : value
    }

    /// Consumes a number, its unit and the spaces after them.
    ///
    /// - Returns: the value and the scale of its unit, both in the smallest unit.
    private static func parseNumberAndUnit(
        _ rest: inout Substring,
        units: [Unit],
        isDuration: Bool
    ) throws(QuantityError) -> (value: UInt64, scale: UInt64) {
        func consume(while isWanted: (Character) -> Bool) -> Substring {
            let taken = rest.prefix(while: isWanted)
            rest = rest[taken.endIndex...]
            return taken
        }
        let number = consume { $0 == "." || $0.isASCII && $0.isNumber }
        let parts = number.utf8.split(separator: 0x2E, omittingEmptySubsequences: false)
        guard parts.count <= 2, parts.last?.isEmpty == false else { throw .malformed }
        _ = consume(while: \.isWhitespace)
        guard !rest.isEmpty else { throw .missingUnit }
        let name = String(consume { $0.isLetter || $0 == "%" })
        guard !name.isEmpty else { throw .malformed }
        _ = consume(while: \.isWhitespace)
        let singular = name.last == "s" ? String(name.dropLast()) : name
        let alias = self.durationAliases[name] ?? self.durationAliases[singular]
        let symbol = isDuration ? alias ?? name : name
        guard let unit = units.first(where: { $0.name == symbol }) else { throw .unknownUnit(name) }
        let whole = parts[0].isEmpty ? 0 : try self.parseDigits(ArraySlice(parts[0]))
        let (product, overflow) = whole.multipliedReportingOverflow(by: unit.scale)
        guard !overflow else { throw .tooLarge }
        let fraction = try self.parseFraction(
            ArraySlice(parts.dropFirst().joined()),
            of: unit.scale
        )
        guard fraction <= .max - product else { throw .tooLarge }
        return (product + fraction, unit.scale)
    }

    private static func parseDigits(_ digits: ArraySlice<UInt8>) throws(QuantityError) -> UInt64 {
        guard let value = UInt64(String(decoding: digits, as: UTF8.self)) else { throw .tooLarge }
        return value
    }

    /// `0.digits` of `scale`, which must be whole.
    private static func parseFraction(
        _ digits: ArraySlice<UInt8>,
        of scale: UInt64
    ) throws(QuantityError) -> UInt64 {
        var digits = digits
        while digits.last == UInt8(ascii: "0") { digits.removeLast() }
        guard !digits.isEmpty else { return 0 }
        guard digits.count <= 18 else { throw .tooFine }
        let power = digits.reduce(1 as UInt64) { product, _ in product * 10 }
        let product = try self.parseDigits(digits).multipliedFullWidth(by: scale)
        // The digits are below the power, so the quotient is below the scale and fits.
        let (quotient, remainder) = power.dividingFullWidth(product)
        guard remainder == 0 else { throw .tooFine }
        return quotient
    }

    // MARK: Writing

    /// The shortest exact form in the largest unit that leaves a whole part: `70ms`, `1.5s`,
    /// `250us`.
    public static func format(nanoseconds: Nanoseconds) -> String {
        for (name, scale) in [("s", 1_000_000_000), ("ms", 1_000_000), ("us", 1_000)] as [Unit]
        where nanoseconds >= scale { return self.formatDecimal(nanoseconds, per: scale) + name }
        return nanoseconds == 0 ? "0ms" : "\(nanoseconds)ns"
    }

    /// Formats a duration with its sign: `+120ms`, `-2s`.
    public static func format(signedNanoseconds value: Int64) -> String {
        (value < 0 ? "-" : "+") + self.format(nanoseconds: value.magnitude)
    }

    /// `0.1%`.
    public static func format(partsPerMillion value: UInt32) -> String {
        self.formatDecimal(UInt64(value), per: 10_000) + "%"
    }

    /// `50Mbit`, from bytes a second.
    public static func format(bandwidth: UInt64) -> String {
        let (bits, overflow) = bandwidth.multipliedReportingOverflow(by: 8)
        guard !overflow else { return self.formatDecimal(bandwidth, per: 1_000_000_000) + "GB" }
        for (name, scale) in [("Gbit", 1_000_000_000), ("Mbit", 1_000_000), ("kbit", 1_000)]
            as [Unit]
        where bits >= scale { return self.formatDecimal(bits, per: scale) + name }
        return "\(bits)bit"
    }

    /// Milliseconds with at most three decimals and without unit, for tables: `69.65`.
    public static func formatMilliseconds(_ value: Nanoseconds) -> String {
        self.formatDecimal((value + 500) / 1_000, per: 1_000)
    }

    /// `value / scale` in decimal, exact; `scale` is a power of ten.
    private static func formatDecimal(_ value: UInt64, per scale: UInt64) -> String {
        let (whole, rest) = value.quotientAndRemainder(dividingBy: scale)
        guard rest > 0 else { return "\(whole)" }
        var digits = String(rest + scale).dropFirst()
        while digits.last == "0" { digits.removeLast() }
        return "\(whole).\(digits)"
    }
}
