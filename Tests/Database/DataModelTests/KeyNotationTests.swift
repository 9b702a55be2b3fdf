import DataModel
import Testing

@Suite("Places among keys, as people write them") struct KeyNotationTests {
    private static func attribute(_ name: String, _ type: ScalarKeyType) -> KeyAttribute {
        KeyAttribute(name: Array(name.utf8), type: type)
    }

    private let schema = KeySchema(
        partitionKey: Self.attribute("p", .string),
        sortKey: Self.attribute("s", .number)
    )

    @Test func tableKeysRoundTripThroughText() throws {
        let notation = KeyTextCodec(self.schema)
        let bytes = try #require(notation.parseKey("a%7Cb%25|-1.5"))
        #expect(
            try ItemKey(validating: bytes, self.schema).formatted(schema: self.schema)
                == "a%7Cb%25|-1.5"
        )
        #expect(notation.formatKey(bytes) == "a%7Cb%25|-1.5")
        #expect(notation.parseKey("a%7Cb%25") == Array(bytes[..<8]))
        #expect(notation.form == "p or p|s")
        for wrong in ["", "a|b", "a|1|2"] { #expect(notation.parseKey(wrong) == nil) }
    }

    @Test func indexKeysRoundTripThroughText() throws {
        let keys = IndexKeys(
            partition: [Self.attribute("a", .binary), Self.attribute("b", .string)],
            sort: [Self.attribute("c", .number), Self.attribute("d", .string)]
        )
        let index = IndexDefinition(name: "i", keys: keys, projection: .all)
        let notation = KeyTextCodec(self.schema, index: index)
        for text in ["00ff|x|7", "00ff|x|7|y"] {
            let bytes = try #require(notation.parseKey(text))
            #expect(notation.formatKey(bytes) == text)
            // Whatever is cut off, nothing traps.
            for count in bytes.indices { _ = notation.formatKey(Array(bytes[..<count])) }
        }
        #expect(notation.parseKey("00ff") == nil)
    }
}
