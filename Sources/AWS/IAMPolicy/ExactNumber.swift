/// A decimal number of any length, for comparing only: nothing is rounded.
struct ExactNumber: Comparable, Sendable {
    /// -1, 0 or 1.
    private var sign = 0
    /// The power of ten that multiplies `digits`, which are read as a fraction below one.
    private var exponent = 0
    /// The digits, without leading or trailing zeros so that each number has one representation.
    private var digits: [UInt8] = []

    init?(_ text: String) {
        var cursor = PolicyValueScanner(text)
        let isNegative = cursor.consume("-")
        if !isNegative { _ = cursor.consume("+") }
        let whole = cursor.readDigits()
        let fraction = cursor.consume(".") ? cursor.readDigits() : []
        var power = 0
        if cursor.consume("e") || cursor.consume("E") {
            guard let written = Int32(cursor.readRemainder()) else { return nil }
            power = Int(written)
        }
        guard cursor.isAtEnd, !whole.isEmpty || !fraction.isEmpty else { return nil }
        let all = whole + fraction
        let zero = UInt8(ascii: "0")
        guard let first = all.firstIndex(where: { $0 != zero }),
            let last = all.lastIndex(where: { $0 != zero })
        else { return }
        self.sign = isNegative ? -1 : 1
        self.exponent = whole.count - first + power
        self.digits = Array(all[first...last])
    }

    static func < (_ lhs: Self, _ rhs: Self) -> Bool {
        guard lhs.sign == rhs.sign else { return lhs.sign < rhs.sign }
        let (small, large) = lhs.sign < 0 ? (rhs, lhs) : (lhs, rhs)
        guard small.exponent == large.exponent else { return small.exponent < large.exponent }
        return small.digits.lexicographicallyPrecedes(large.digits)
    }
}
