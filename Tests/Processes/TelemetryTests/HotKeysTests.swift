import ControlAPI
import JSON
import Primitives
import Telemetry
import Testing

@Suite("Hot keys of several nodes and times") struct HotKeysTests {
    @Test(
        "bounds hold however lists are cut, merged and cut again",
        arguments: 1...10 as ClosedRange<UInt64>
    )
    func bounds(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        var merged = HotKeys()
        var truth: [String: UInt64] = [:]
        for _ in 0..<20 {
            let writes = (0..<30).map {
                (key: "k\($0)", count: random.next(below: $0 == 0 ? 200 : 20))
            }
            .sorted { $0.count > $1.count }
            for (key, count) in writes { truth[key, default: 0] += 3 * count }
            let keys = writes.prefix(5).map { key, count -> JSONValue in
                ["key": .string(key), "writes": .integer(count)]
            }
            let list: JSONValue = [
                "total": .integer(writes.reduce(0) { $0 + 3 * $1.count }),
                "othersMax": .integer(3 * writes[5].count), "keys": .array(keys),
            ]
            merged.merge(HotKeys(list.filled(), .accessedKeys))
            merged.trim(to: 8)
        }
        #expect(merged.total == truth.values.reduce(0, +))
        #expect(merged.hottest.count == 8 && merged.hottest.first?.text == "k0")
        for key in merged.hottest {
            let weight = truth.removeValue(forKey: key.text) ?? 0
            #expect((key.minWeight...key.minWeight + key.error).contains(weight))
        }
        #expect(truth.values.allSatisfy { $0 <= merged.othersMax })
    }

    @Test("encoding preserves keys, partitions and bounds")
    func encoding() throws {
        let list: JSONValue = [
            "total": 900, "othersMax": 7, "keyCount": 40,
            "keys": [
                ["key": "größe", "partition": 3, "reads": 300, "writes": 2, "error": 5],
                ["key": "", "writes": 1],
            ],
        ]
        let keys = HotKeys(list.filled(), .accessedKeys)
        var writer = ByteWriter()
        keys.encode(into: &writer)
        var reader = ByteReader(writer.bytes)
        let decoded = try HotKeys(decoding: &reader)
        #expect(decoded == keys)
        #expect(decoded.hottest.map(\.minWeight) == [306, 3])
    }
}
