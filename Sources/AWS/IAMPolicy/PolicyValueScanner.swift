/// Reads a number or a date from left to right.
struct PolicyValueScanner {
    private var rest: Substring.UTF8View

    init(_ text: String) { self.rest = text[...].utf8 }

    var isAtEnd: Bool { self.rest.isEmpty }

    mutating func consume(_ character: Unicode.Scalar) -> Bool {
        guard self.rest.first == UInt8(ascii: character) else { return false }
        self.rest.removeFirst()
        return true
    }

    mutating func readDigits() -> [UInt8] {
        let digits = Array(self.rest.prefix(while: \.isDigit))
        self.rest.removeFirst(digits.count)
        return digits
    }

    mutating func readNumber(digits count: Int, in range: ClosedRange<Int>) -> Int? {
        let digits = self.readDigits()
        guard digits.count == count else { return nil }
        let value = Self.parseInteger(digits[...])
        return range.contains(value) ? value : nil
    }

    mutating func readRemainder() -> String {
        defer { self.rest = self.rest.suffix(0) }
        return String(decoding: self.rest, as: UTF8.self)
    }

    /// Converts digits to an integer; the caller must ensure that it cannot overflow.
    static func parseInteger(_ digits: ArraySlice<UInt8>) -> Int {
        digits.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) }
    }
}
