import DataModel
import Testing

@Suite("Entries of indexes are weighed without being made")
struct IndexEntrySizeTests {
    private static let names = ["a", "b", "c", "d", "e"].map(utf8)
    private static let table = KeySchema(
        partitionKey: KeyAttribute(name: utf8("c2"), type: .string)
    )
    private static let keys = IndexKeys(
        partition: [KeyAttribute(name: utf8("b"), type: .string)],
        sort: [KeyAttribute(name: utf8("d"), type: .string)]
    )

    /// Few values, so that two items often agree; one is empty and one of the wrong type.
    private func item(_ samples: inout Samples, other: AttributeValue) -> Item {
        let values: [AttributeValue?] = [
            .string(utf8("x")), .string(utf8("x")), .string(utf8("x")), .string(utf8("x\0")),
            .string([]), other, nil,
        ]
        var map = AttributeMap()
        map[Self.table.partitionKey.name] = .string(utf8("key"))
        for name in Self.names { map[name] = values[samples.below(values.count)] }
        return Item(map)
    }

    @Test(
        "index entry sizes and comparisons agree with the entries that are built",
        arguments: [IndexProjection.all, .keysOnly, .include(["e", "a", "b", "z"].map(utf8))]
    )
    func agrees(projection: IndexProjection) throws {
        let index = IndexDefinition(name: "index", keys: Self.keys, projection: projection)
        var samples = Samples(seed: 20)
        var alike = Set<Bool>()
        for _ in 0..<2_000 {
            let value = samples.value()
            let old = self.item(&samples, other: value)
            let new = samples.below(10) == 0 ? old : self.item(&samples, other: value)
            let key = try ItemKey(Self.table, from: old)
            let places = [old, new].map { index.globalEntryKey(of: $0, at: key) }
            let images = [old, new].map { index.projectItem($0, tableSchema: Self.table) }
            #expect(index.hasEntry(for: old) == (places[0] != nil))
            #expect(index.projectedSize(of: old, tableSchema: Self.table) == images[0].size)
            guard !places.contains(nil) else { continue }
            #expect(index.hasSameKey(old, new) == (places[0] == places[1]))
            guard places[0] == places[1] else { continue }
            #expect(index.hasSameProjection(old, new) == (images[0] == images[1]))
            alike.insert(images[0] == images[1])
        }
        #expect(alike == (projection == .keysOnly ? [true] : [true, false]))
    }
}
