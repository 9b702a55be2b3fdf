/// A 128-bit resource identifier, formatted as a UUID.
public struct ResourceID: Hashable, Sendable {
    public var high: UInt64
    public var low: UInt64

    public init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// Derives an identifier deterministically from a text.
    public init(of text: String, seed: UInt64 = 0) { self.init(of: Array(text.utf8), seed: seed) }

    public init(of bytes: [UInt8], seed: UInt64 = 0) {
        self.init(
            high: XXHash64.hash(bytes, seed: seed),
            low: XXHash64.hash(bytes, seed: 1)
        )
    }

    /// `00000000-0000-0000-0000-000000000000`.
    public var text: String {
        var text: [UInt8] = []
        for index in 0..<32 {
            if [8, 12, 16, 20].contains(index) { text.append(UInt8(ascii: "-")) }
            let word = index < 16 ? self.high : self.low
            let digit = UInt8(truncatingIfNeeded: word >> UInt64(60 - index % 16 * 4) & 15)
            text.append(digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10)
        }
        return String(decoding: text, as: UTF8.self)
    }

    public init?(text: String) {
        let digits = text.filter { $0 != "-" }
        guard text.utf8.count == 36, digits.utf8.count == 32,
            let high = UInt64(digits.prefix(16), radix: 16),
            let low = UInt64(digits.dropFirst(16), radix: 16)
        else { return nil }
        self.init(high: high, low: low)
    }
}

/// The single AWS account that owns all resources.
public enum EmulatedAccount {
    public static let id = "000000000000"
}
