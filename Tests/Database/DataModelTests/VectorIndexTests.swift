import DataModel
import Primitives
import TestSupport
import Testing

@Suite("Vector indexes: entries, scores and encoding")
struct VectorIndexTests {
    private let table = KeySchema(partitionKey: KeyAttribute(name: utf8("k"), type: .string))
    private let vector = VectorIndex(
        attribute: utf8("v"),
        dimensions: 2,
        distance: .euclidean,
        schema: [
            .init(KeyAttribute(name: utf8("h"), type: .string), isHash: true),
            .init(KeyAttribute(name: utf8("f"), type: .number), isHash: false),
        ]
    )

    private var index: IndexDefinition {
        IndexDefinition(name: "near", self.vector, .include([utf8("x")]), of: self.table)
    }

    @Test("a number becomes the float that the standard library parses") func floats() throws {
        var random = SplitMix64(seed: 1)
        var texts = ["0", "16777217", "16777219", "1e-130", "1e-45", "-3.4028235E38", "0.1"]
        for _ in 0..<2_000 {
            texts.append(
                Double(bitPattern: (870 + random.next(below: 280)) << 52 | random.next() >> 12)
                    .description
            )
        }
        for text in texts { #expect(try DecimalNumber(text: text).float == Float(text), "\(text)") }
        for text in ["3.4028236E38", "-1e39", "9e125"] {
            #expect(try DecimalNumber(text: text).float == nil)
        }
    }

    @Test func eachDistanceFunctionReturnsTheExpectedScore() {
        #expect(VectorDistance.cosine.score(between: [0.1, 0.7], and: [0.1, 0.7]) == 0)
        #expect(VectorDistance.cosine.score(between: [1, 0], and: [-10, 0]) == 2)
        #expect(VectorDistance.cosine.score(between: [1, 0], and: [0, 0]) == 1)
        #expect(VectorDistance.euclidean.score(between: [1, 1], and: [4, 5]) == 5)
        #expect(VectorDistance.dotProduct.score(between: [1, 2], and: [3, -4]) == -5)
        #expect(VectorDistance.dotProduct.score(between: [0x1p127], and: [0x1p127]) == 0x1p254)
    }

    @Test("an entry holds the projected attributes and four bytes per dimension") func entry() {
        let item = Item(["k": "a", "h": "t", "f": 1, "x": "in", "y": "out", "v": [3, 16_777_217]])
        let entry = self.index.projectItem(item, tableSchema: self.table)
        #expect(self.vector.readVector(from: entry) == [3, 16_777_216])
        #expect(entry.size == entry.removingAttribute(utf8("v")).size + 1 + 8)
        let expected = Item(["k": "a", "h": "t", "f": 1, "x": "in", "v": [3, 16_777_216]])
        #expect(self.vector.unpackingVectorToNumbers(in: entry) == expected)
    }

    @Test("only an item with a valid vector and HASH attribute has an entry") func sparse() throws {
        let valid = Item(["k": "a", "h": "t", "v": [1, 2]])
        let key = try ItemKey(self.table, from: valid)
        let entryKey = try #require(self.index.globalEntryKey(of: valid, at: key))
        let standIn = valid.settingAttribute(utf8("v"), to: AttributeValue.null)
        #expect(self.index.entryKeyOfOldItem(of: standIn, at: key) == entryKey)
        #expect(
            self.index.entryKeyOfOldItem(of: valid.removingAttribute(utf8("v")), at: key) == nil
        )
        for item in [valid.removingAttribute(utf8("v")), valid.removingAttribute(utf8("h"))] {
            try self.index.validateKeys(of: item)
            #expect(self.index.globalEntryKey(of: item, at: key) == nil)
        }
        let invalid: [(String, AttributeValue)] = [
            ("v", [1]), ("v", [1, "2"]), ("v", "text"), ("h", 1), ("h", ""), ("f", "1"),
        ]
        for (name, value) in invalid {
            let item = valid.settingAttribute(utf8(name), to: value)
            #expect(throws: IndexKeyError.self) { try self.index.validateKeys(of: item) }
            #expect(self.index.globalEntryKey(of: item, at: key) == nil)
        }
    }

    @Test("a definition keeps its format") func golden() throws {
        var writer = ByteWriter()
        self.index.encode(into: &writer)
        let golden = GoldenBytes("vector-index")
        #expect(try golden.differences([writer.bytes], from: FormatVersions.recordSections) == [])
        var reader = ByteReader(writer.bytes)
        #expect(try IndexDefinition(from: &reader) == self.index)
    }
}
