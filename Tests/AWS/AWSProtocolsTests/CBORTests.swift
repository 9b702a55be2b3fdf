import AWSProtocols
import Testing

func bytes(hex: String) -> [UInt8] {
    let digits = hex.compactMap(\.hexDigitValue)
    return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] * 16 + digits[$0 + 1]) }
}

/// The examples are those of RFC 8949, appendix A.
@Suite("CBOR") struct CBORTests {
    private func read(_ hex: String) throws(CBORError) -> CBOR {
        try CBOR.decode(bytes(hex: hex)).item
    }

    static let shortest: [(String, CBOR)] = [
        ("00", .integer(0)), ("17", .integer(23)), ("1818", .integer(24)),
        ("1903e8", .integer(1_000)), ("1a000f4240", .integer(1_000_000)),
        ("1b000000e8d4a51000", .integer(1_000_000_000_000)),
        ("1bffffffffffffffff", .unsigned(.max)), ("3bffffffffffffffff", .negative(.max)),
        ("20", .integer(-1)), ("3903e7", .integer(-1_000)), ("fb3ff199999999999a", .float(1.1)),
        ("f4", .bool(false)), ("f5", .bool(true)), ("f6", .null),
        ("c11a514b67b0", .tagged(1, .integer(1_363_896_240))),
        ("4401020304", .bytes([1, 2, 3, 4])),
        ("62c3bc", .text("ü")), ("80", .array([])),
        ("a1616182 02 03", .map([CBOR.MapEntry(.text("a"), .array([.integer(2), .integer(3)]))])),
    ]

    @Test(arguments: shortest) func canonicalEncodingsRoundTrip(hex: String, item: CBOR) throws {
        #expect(try self.read(hex) == item)
        #expect(item.encoded == bytes(hex: hex))
    }

    static let others: [(String, CBOR)] = [
        ("f93e00", .float(1.5)), ("f97bff", .float(65_504)), ("f9c400", .float(-4)),
        ("f90001", .float(5.960464477539063e-8)), ("f9fc00", .float(-.infinity)),
        ("fa47c35000", .float(100_000)), ("f7", .null),
        ("7f657374726561646d696e67ff", .text("streaming")),
        ("9f019f02ffff", .array([.integer(1), .array([.integer(2)])])),
        ("bf616101ff", .map([CBOR.MapEntry(.text("a"), .integer(1))])),
    ]

    @Test(arguments: others) func alternativeEncodingsAreDecoded(hex: String, item: CBOR) throws {
        #expect(try self.read(hex) == item)
    }

    static let broken: [(String, CBORError)] = [
        ("", .incomplete), ("19 03", .incomplete), ("9f01", .incomplete), ("a1 01", .incomplete),
        ("5bffffffffffffffff", .incomplete), ("9bffffffffffffffff 01", .incomplete),
        ("1c", .malformed), ("ff", .malformed), ("1f", .malformed), ("61ff", .malformed),
        ("7f 4101 ff", .malformed), (String(repeating: "81", count: 10_000), .tooDeep),
        (String(repeating: "c1", count: 10_000), .tooDeep),
    ]

    @Test(arguments: broken) func invalidEncodingsThrowTheExpectedError(
        hex: String,
        error: CBORError
    ) {
        #expect(throws: error) { try self.read(hex) }
    }
}
