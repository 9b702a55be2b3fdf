/// Parses the integer members of requests.
enum RequestIntegerParser {
    /// Returns the integer part of a JSON number, saturating outside the range of `Int`.
    ///
    /// Exponents are applied, so `1e3` is 1000.
    static func integerPart(_ text: [UInt8]) -> Int {
        var digits: [UInt8] = []
        var pointAt: Int?
        var exponent = 0
        var index = text.first == UInt8(ascii: "-") ? 1 : 0
        while index < text.count {
            let byte = text[index]
            if byte == UInt8(ascii: ".") {
                pointAt = digits.count
            } else if byte | 0x20 == UInt8(ascii: "e") {
                exponent = self.parseExponent(text[(index + 1)...])
                break
            } else {
                digits.append(byte - UInt8(ascii: "0"))
            }
            index += 1
        }
        let integerDigits = (pointAt ?? digits.count) + exponent
        var value = 0
        for position in 0..<max(0, min(integerDigits, 1_000)) {
            let digit = position < digits.count ? Int(digits[position]) : 0
            let (tens, overflow) = value.multipliedReportingOverflow(by: 10)
            let (sum, carry) = tens.addingReportingOverflow(digit)
            if overflow || carry {
                value = .max
                break
            }
            value = sum
        }
        return text.first == UInt8(ascii: "-") ? -value : value
    }

    private static func parseExponent(_ text: ArraySlice<UInt8>) -> Int {
        var value = 0
        for byte in text where byte >= UInt8(ascii: "0") {
            value = min(value * 10 + Int(byte - UInt8(ascii: "0")), 10_000)
        }
        return text.first == UInt8(ascii: "-") ? -value : value
    }
}
