/// A decimal number of any length, for comparing only: nothing is rounded.
struct ExactNumber: Comparable, Sendable {
    /// -1, 0 or 1.
    private var sign = 0
    /// The value is `digits`, all behind the point, times ten to this power.
    private var exponent = 0
    /// Invariant: neither the first nor the last is a zero, so equal numbers are equal values.
    private var digits: [UInt8] = []

    init?(_ text: String) {
        var cursor = Cursor(text)
        let isNegative = cursor.take("-")
        if !isNegative { _ = cursor.take("+") }
        let whole = cursor.digits()
        let fraction = cursor.take(".") ? cursor.digits() : []
        var power = 0
        if cursor.take("e") || cursor.take("E") {
            guard let written = Int32(cursor.remainder()) else { return nil }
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

    static func < (lhs: Self, rhs: Self) -> Bool {
        guard lhs.sign == rhs.sign else { return lhs.sign < rhs.sign }
        let (small, large) = lhs.sign < 0 ? (rhs, lhs) : (lhs, rhs)
        guard small.exponent == large.exponent else { return small.exponent < large.exponent }
        return small.digits.lexicographicallyPrecedes(large.digits)
    }
}
