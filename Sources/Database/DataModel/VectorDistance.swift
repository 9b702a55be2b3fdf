/// The function that scores a stored vector against a search vector.
public enum VectorDistance: UInt8, Sendable, CaseIterable {
    case cosine, dotProduct, euclidean

    /// Scores two vectors of equal length, rounded to 32 bits unless that would overflow.
    ///
    /// The cosine distance to a zero vector is 1.
    public func score(between one: [Float], and other: [Float]) -> Double {
        precondition(one.count == other.count)
        var (sum, oneSquared, otherSquared) = (0.0, 0.0, 0.0)
        for position in one.indices {
            let (left, right) = (Double(one[position]), Double(other[position]))
            sum += self == .euclidean ? (left - right) * (left - right) : left * right
            oneSquared += left * left
            otherSquared += right * right
        }
        let lengths = (oneSquared * otherSquared).squareRoot()
        let score =
            switch self {
            case .cosine: lengths == 0 ? 1 : min(2, max(0, 1 - sum / lengths))
            case .dotProduct: sum
            case .euclidean: sum.squareRoot()
            }
        return Float(score).isFinite ? Double(Float(score)) : score
    }

    /// Whether one score means more similarity than another.
    public func isCloser(_ score: Double, than other: Double) -> Bool {
        self == .dotProduct ? score > other : score < other
    }
}

extension DecimalNumber {
    /// The numbers that round to a finite 32-bit float.
    private static let floatRange: ClosedRange<DecimalNumber> = {
        let limit = "3.4028235677973366E38"
        guard let low = try? DecimalNumber(text: "-" + limit),
            let high = try? DecimalNumber(text: limit)
        else { preconditionFailure("the limits of a float are numbers") }
        return low...high
    }()

    /// Enough powers for the last digit that is read of the smallest number.
    private static let powersOf100 = Array(sequence(first: 1.0) { $0 * 100 }.prefix(80))

    var fitsFloat: Bool { Self.floatRange.contains(self) }

    /// The nearest 32-bit float to the first 18 digits; nil if the number is too large.
    public var float: Float? {
        guard self.fitsFloat, let digits = self.digits else { return nil }
        let count = min(digits.count, 9)
        let mantissa = Double((0..<count).reduce(UInt64(0)) { $0 * 100 + UInt64(digits[$1]) })
        let power = digits.exponent - count + 1
        let scale = Self.powersOf100[abs(power)]
        let magnitude = Float(power < 0 ? mantissa / scale : mantissa * scale)
        return (digits.isNegative ? -1 : 1) * min(magnitude, .greatestFiniteMagnitude)
    }
}
