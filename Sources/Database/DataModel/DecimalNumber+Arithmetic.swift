extension DecimalNumber {
    /// The exact sum, or the error when it does not fit: DynamoDB never rounds.
    public static func adding(_ lhs: Self, _ rhs: Self) throws(NumberError) -> Self {
        guard let left = lhs.digits, let right = rhs.digits else { throw .malformed }
        return try self.addSignedDigits(left, right)
    }

    /// The exact difference, or the error when it does not fit.
    public static func subtracting(_ lhs: Self, _ rhs: Self) throws(NumberError) -> Self {
        guard let left = lhs.digits, var right = rhs.digits else { throw .malformed }
        right.isNegative.toggle()
        return try self.addSignedDigits(left, right)
    }

    private static func addSignedDigits(
        _ lhs: Base100Digits,
        _ rhs: Base100Digits
    ) throws(NumberError) -> Self {
        if rhs.count == 0 { return Self(lhs) }
        if lhs.count == 0 { return Self(rhs) }
        // One more digit for the carry. Digits that lie further apart cannot cancel out.
        let top = max(lhs.exponent, rhs.exponent) + 1
        let bottom = min(lhs.lowestPower, rhs.lowestPower)
        guard top - bottom < Base100Digits.capacity else { throw .tooManyDigits }

        var result = Base100Digits()
        if lhs.isNegative == rhs.isNegative {
            result = self.addMagnitudes(lhs, rhs, powers: bottom...top)
            result.isNegative = lhs.isNegative
        } else if self.isMagnitudeLess(lhs, rhs, bottom...top) {
            result = self.subtractMagnitudes(rhs, lhs, powers: bottom...top)
            result.isNegative = rhs.isNegative
        } else {
            result = self.subtractMagnitudes(lhs, rhs, powers: bottom...top)
            result.isNegative = lhs.isNegative
        }
        guard result.count > 0 else { return .zero }
        guard result.exponent <= 62 else { throw .overflow }
        guard result.exponent >= -65 else { throw .underflow }
        guard result.decimalDigitCount <= ItemLimits.numberDigitsMax else { throw .tooManyDigits }
        return Self(result)
    }

    private static func isMagnitudeLess(
        _ lhs: Base100Digits,
        _ rhs: Base100Digits,
        _ powers: ClosedRange<Int>
    ) -> Bool {
        for power in powers.reversed() {
            let left = lhs.digit(atPower: power)
            let right = rhs.digit(atPower: power)
            if left != right { return left < right }
        }
        return false
    }

    private static func addMagnitudes(
        _ lhs: Base100Digits,
        _ rhs: Base100Digits,
        powers: ClosedRange<Int>
    ) -> Base100Digits {
        var sums = InlineArray<24, UInt8>(repeating: 0)
        var carry: UInt8 = 0
        for power in powers {
            let sum = lhs.digit(atPower: power) + rhs.digit(atPower: power) + carry
            carry = sum >= 100 ? 1 : 0
            sums[power - powers.lowerBound] = sum >= 100 ? sum - 100 : sum
        }
        return self.normalizeDigits(sums, powers: powers)
    }

    /// The difference of two magnitudes of which the second is not greater.
    private static func subtractMagnitudes(
        _ lhs: Base100Digits,
        _ rhs: Base100Digits,
        powers: ClosedRange<Int>
    ) -> Base100Digits {
        var differences = InlineArray<24, UInt8>(repeating: 0)
        var borrow: UInt8 = 0
        for power in powers {
            let taken = rhs.digit(atPower: power) + borrow
            let digit = lhs.digit(atPower: power)
            borrow = digit < taken ? 1 : 0
            differences[power - powers.lowerBound] = digit + 100 * borrow - taken
        }
        return self.normalizeDigits(differences, powers: powers)
    }

    /// Digits from the lowest power up, without the zeros at either end.
    private static func normalizeDigits(
        _ digits: InlineArray<24, UInt8>,
        powers: ClosedRange<Int>
    ) -> Base100Digits {
        var result = Base100Digits()
        for power in powers.reversed() {
            let digit = digits[power - powers.lowerBound]
            if digit == 0, result.count == 0 { continue }
            if result.count == 0 { result.exponent = power }
            result.append(digit)
        }
        result.trimTrailingZeros()
        return result
    }
}
