import CText

/// The bytes that RFC 9110 §5 allows where, and comparisons without regard to case.
public enum HTTPSyntax {
    /// Bit n of word n / 64: byte n is a token character (RFC 9110 §5.6.2).
    private static let tokenLow: UInt64 = 0x03FF_6CFA_0000_0000
    private static let tokenHigh: UInt64 = 0x57FF_FFFF_C7FF_FFFE

    public static func isToken(_ byte: UInt8) -> Bool {
        // Nearly all bytes of nearly all names.
        if (byte | 0x20) &- 0x61 < 26 { return true }
        if byte < 64 { return self.tokenLow >> UInt64(byte) & 1 == 1 }
        return byte < 128 && self.tokenHigh >> UInt64(byte - 64) & 1 == 1
    }

    /// A byte of a header's value: tab, space, visible ASCII or anything above ASCII.
    public static func isFieldContent(_ byte: UInt8) -> Bool {
        byte >= 0x20 && byte != 0x7F || byte == 0x09
    }

    public static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

    /// Whether `bytes[range]` spells `literal`, which is in lower case, in any case.
    ///
    /// Only for literals of letters and hyphens, or other bytes that have bit 5 set, and for texts
    /// without control bytes: with that bit a capital is a small letter.
    @inline(__always)
    public static func equalsIgnoringCase(
        _ bytes: [UInt8],
        _ range: Range<Int>,
        _ literal: StaticString
    )
        -> Bool
    {
        let count = literal.utf8CodeUnitCount
        guard range.count == count else { return false }
        let small = UnsafeRawBufferPointer(start: literal.utf8Start, count: count)
        return bytes.withUnsafeBytes { bytes in
            let text = UnsafeRawBufferPointer(rebasing: bytes[range])
            var index = 0
            while index + 8 <= count {
                let word = text.loadUnaligned(fromByteOffset: index, as: UInt64.self)
                let expected = small.loadUnaligned(fromByteOffset: index, as: UInt64.self)
                guard word | 0x2020_2020_2020_2020 == expected else { return false }
                index += 8
            }
            while index < count {
                guard text[index] | 0x20 == small[index] else { return false }
                index += 1
            }
            return true
        }
    }

    /// The range without blanks at its ends.
    @inline(__always)
    public static func trimWhitespace(_ bytes: [UInt8], in range: Range<Int>) -> Range<Int> {
        var low = range.lowerBound
        var high = range.upperBound
        while low < high, self.isBlank(bytes[low]) { low += 1 }
        while high > low, self.isBlank(bytes[high - 1]) { high -= 1 }
        return low..<high
    }

    /// A decimal number of digits only; nil when it is malformed or above `Int.max`.
    public static func parseDecimal(_ bytes: [UInt8], in range: Range<Int>) -> Int? {
        guard !range.isEmpty, range.count <= 19 else { return nil }
        var value = 0
        for index in range {
            let digit = bytes[index] &- UInt8(ascii: "0")
            guard digit <= 9 else { return nil }
            let (tens, overflow) = value.multipliedReportingOverflow(by: 10)
            let (sum, carry) = tens.addingReportingOverflow(Int(digit))
            guard !overflow, !carry else { return nil }
            value = sum
        }
        return value
    }

    /// Splits a header line into name and trimmed value.
    public static func parseHeaderLine(
        _ bytes: [UInt8],
        in line: Range<Int>
    ) throws(HTTPError) -> (name: Range<Int>, value: Range<Int>) {
        let end = bytes.withUnsafeBytes { self.findHeaderColon($0, in: line) }
        guard let colon = end else { throw .badHeader }
        let value = self.trimWhitespace(bytes, in: colon + 1..<line.upperBound)
        return (line.lowerBound..<colon, value)
    }

    /// Where the colon of a header line is; nil when the name is no token or the value holds a
    /// control byte.
    private static func findHeaderColon(_ bytes: UnsafeRawBufferPointer, in line: Range<Int>)
        -> Int?
    {
        let text = UnsafeRawBufferPointer(rebasing: bytes[line])
        var colon = 0
        while colon < text.count, self.isToken(text[colon]) { colon += 1 }
        guard colon > 0, colon < text.count, text[colon] == UInt8(ascii: ":"),
            self.isFieldContent(UnsafeRawBufferPointer(rebasing: text[(colon + 1)...]))
        else { return nil }
        return line.lowerBound + colon
    }

    /// Whether all bytes may stand in a header's value.
    private static func isFieldContent(_ text: UnsafeRawBufferPointer) -> Bool {
        var index = -1
        repeat {
            index = atoll_find_control(text.baseAddress, index + 1, text.count)
        } while index < text.count && text[index] == 0x09
        return index == text.count
    }

    /// Visits the elements of a comma-separated list, trimmed, empty ones left out.
    static func forEachListElement(
        _ bytes: [UInt8],
        in range: Range<Int>,
        _ visit: (Range<Int>) -> Void
    ) {
        var start = range.lowerBound
        for index in range.lowerBound...range.upperBound
        where index == range.upperBound || bytes[index] == UInt8(ascii: ",") {
            let element = self.trimWhitespace(bytes, in: start..<index)
            if !element.isEmpty { visit(element) }
            start = index + 1
        }
    }
}
