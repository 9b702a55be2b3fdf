import DataModel
import DynamoAPI

/// The tags of CBOR that DAX uses.
enum Tag {
    static let bigPositive: UInt64 = 2
    static let bigNegative: UInt64 = 3
    /// Before `[exponent, mantissa]`.
    static let decimal: UInt64 = 4
    static let stringSet: UInt64 = 3_321
    static let numberSet: UInt64 = 3_322
    static let binarySet: UInt64 = 3_323
    /// Before a position in a list, in a path.
    static let position: UInt64 = 3_324
}

/// A whole number of any length as its digits, the lowest first.
private struct Digits {
    let base: Int
    var lowestFirst: [UInt8] = []

    mutating func multiply(by factor: Int, adding addend: Int) {
        var carry = addend
        for place in self.lowestFirst.indices {
            carry += Int(self.lowestFirst[place]) * factor
            self.lowestFirst[place] = UInt8(carry % self.base)
            carry /= self.base
        }
        while carry > 0 {
            self.lowestFirst.append(UInt8(carry % self.base))
            carry /= self.base
        }
    }

    /// Of a number above zero.
    mutating func decrement() {
        for place in self.lowestFirst.indices {
            guard self.lowestFirst[place] == 0 else { return self.lowestFirst[place] -= 1 }
            self.lowestFirst[place] = UInt8(self.base - 1)
        }
    }
}

extension DecimalNumber {
    init(spelled text: [UInt8]) throws(ServiceError) {
        do {
            try self.init(text: text)
        } catch {
            throw .validation(error.message)
        }
    }

    /// Its digits from the first that is not zero, and how many of them follow the point.
    var parts: (digits: [UInt8], scale: Int) {
        let text = self.text
        let scale = text.lastIndex(of: UInt8(ascii: ".")).map { text.count - 1 - $0 } ?? 0
        let zero = UInt8(ascii: "0")
        return (text.drop { $0 <= zero }.compactMap { $0 < zero ? nil : $0 - zero }, scale)
    }
}

extension CBORCursor {
    /// The largest number takes 53 bytes; a mantissa may end in zeros.
    private static let bigBytesMax: UInt64 = 128

    mutating func number(_ head: Head) throws(ServiceError) -> DecimalNumber {
        if head.major == .unsigned, let value = Int(exactly: head.argument) {
            return DecimalNumber(value)
        }
        guard head.major == .tag, head.argument == Tag.decimal else {
            return try DecimalNumber(spelled: self.wholeText(head))
        }
        guard try self.begin(.array) == 2 else { throw .malformed }
        let exponent = Int32(clamping: try self.int())
        let mantissa = try self.head()
        return try DecimalNumber(spelled: self.wholeText(mantissa) + Array("E\(exponent)".utf8))
    }

    mutating func number() throws(ServiceError) -> DecimalNumber {
        let head = try self.head()
        return try self.number(head)
    }

    private mutating func wholeText(_ head: Head) throws(ServiceError) -> [UInt8] {
        if head.major == .unsigned { return Array(String(head.argument).utf8) }
        if head.major == .negative { return Array(String(~Int128(head.argument)).utf8) }
        let isNegative = head.argument == Tag.bigNegative
        guard head.major == .tag, isNegative || head.argument == Tag.bigPositive else {
            throw .malformed
        }
        let bytes = try self.string(.bytes)
        guard bytes.count <= Self.bigBytesMax else {
            throw .validation(NumberError.tooManyDigits.message)
        }
        var digits = Digits(base: 10, lowestFirst: [0])
        for byte in bytes { digits.multiply(by: 256, adding: Int(byte)) }
        if isNegative { digits.multiply(by: 1, adding: 1) }
        let text = digits.lowestFirst.reversed().map { $0 + UInt8(ascii: "0") }
        return isNegative ? [UInt8(ascii: "-")] + text : text
    }
}

extension CBORWriter {
    /// Whole numbers have no exponent, so that clients spell them as DynamoDB does.
    mutating func number(_ number: DecimalNumber) {
        if let value = number.int { return self.int(value) }
        let (digits, scale) = number.parts
        if scale > 0 {
            self.head(.tag, Tag.decimal)
            self.begin(.array, 2)
            self.int(-scale)
        }
        if digits.count <= 18 {
            let value = digits.reduce(0) { $0 * 10 + Int($1) }
            return self.int(number.isNegative ? -value : value)
        }
        var big = Digits(base: 256)
        for digit in digits { big.multiply(by: 10, adding: Int(digit)) }
        if number.isNegative { big.decrement() }
        let bytes = Array(big.lowestFirst.reversed().drop { $0 == 0 })
        guard bytes.count > 8 else {
            let argument = bytes.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
            return self.head(number.isNegative ? .negative : .unsigned, argument)
        }
        self.head(.tag, number.isNegative ? Tag.bigNegative : Tag.bigPositive)
        self.string(.bytes, bytes, bytes.indices)
    }
}
