import Primitives
import Testing

struct ByteCodingTests {
    @Test func valuesSurviveARoundTrip() throws {
        let numbers: [UInt64] = [0, 127, 128, 16_384, 1 << 63 - 1, 1 << 63, .max]
        let texts = [
            "", "orders", "\u{FEFF}caf\u{E9}\0", String(repeating: "\u{1F30A}", count: 40),
        ]
        var writer = ByteWriter()
        for number in numbers { writer.writeVarint(number) }
        for text in texts { writer.writeString(text) }
        writer.writeSizedBytes([])
        var reader = ByteReader(writer.bytes)
        for number in numbers { #expect(try reader.readVarint() == number) }
        for text in texts { #expect(try Array(reader.readString().utf8) == Array(text.utf8)) }
        #expect(try reader.readSizedBytes() == [])
        #expect(reader.isAtEnd)
    }

    @Test(arguments: [[], [0x80], Self.continued + [2], Self.continued + [0x81, 0]])
    func truncatedOrOverflowingVarintsAreRejected(bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        #expect(throws: DecodingError.self) { try reader.readVarint() }
    }

    @Test(
        arguments: [[2, 0x61], [1, 0xFF], [1, 0xC3, 0xA9], [3, 0xED, 0xA0, 0x80]] as [[UInt8]]
    )
    func malformedStringsAreRejected(bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        #expect(throws: DecodingError.self) { try reader.readString() }
    }

    private static let continued = [UInt8](repeating: 0xFF, count: 9)
}
