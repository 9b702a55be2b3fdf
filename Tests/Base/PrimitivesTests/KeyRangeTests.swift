import Primitives
import Testing

@Suite("Ranges of keys") struct KeyRangeTests {
    /// Few, so that they often meet; in ascending order.
    private static let boundaries: [KeyBoundary] = [0, 1, 1 << 63, HashToken.max].flatMap { token in
        [[], [0], [0, 0], [7]].map { KeyBoundary(token, rest: $0) }
    }
    private static let keys = Self.boundaries.map(\.bytes)

    private static func range(_ random: inout SplitMix64) -> KeyRange {
        let start = Int(random.next(below: UInt64(self.boundaries.count)))
        let end = start + 1 + Int(random.next(below: UInt64(self.boundaries.count - start)))
        return KeyRange(
            start: self.boundaries[start],
            end: end < self.boundaries.count ? self.boundaries[end] : nil
        )!
    }

    @Test("boundaries sort as their bytes do")
    func order() {
        for one in Self.boundaries {
            #expect(KeyBoundary(key: one.bytes) == one)
            for other in Self.boundaries {
                let isBefore = one.bytes.lexicographicallyPrecedes(other.bytes)
                #expect((one < other) == isBefore && other.isAfterKey(one.bytes) == isBefore)
            }
        }
    }

    @Test("key range operations agree with set operations")
    func sets() throws {
        var random = SplitMix64(seed: 1)
        func keys(_ range: KeyRange?) -> Set<[UInt8]> {
            Set(Self.keys.filter { range?.contains($0) == true })
        }
        for _ in 0..<500 {
            let (one, other) = (Self.range(&random), Self.range(&random))
            #expect(keys(one.intersection(other)) == keys(one).intersection(keys(other)))
            #expect(one.overlaps(other) == !keys(one).isDisjoint(with: keys(other)))
            #expect(one.covers(other) == keys(one).isSuperset(of: keys(other)))
            if let (lower, upper) = one.split(at: other.start) {
                #expect(lower.joined(with: upper) == one && !lower.overlaps(upper))
            }
            var writer = ByteWriter()
            one.encode(into: &writer)
            var reader = ByteReader(writer.bytes)
            #expect(try KeyRange(from: &reader) == one)
        }
    }

    @Test(
        "each key's watermark is the highest value set for a range that contains it",
        arguments: 1...20
    )
    func levels(seed: Int) {
        var random = SplitMix64(seed: UInt64(seed))
        var (levels, others) = (KeyRangeWatermarks(), KeyRangeWatermarks())
        var model = Self.keys.map { _ in UInt64(0) }
        for step in 0..<12 {
            let (range, level) = (Self.range(&random), random.next(below: 6))
            if step % 3 == 0 {
                others.advance(range, to: level)
                levels.mergeKeepingMaximum(with: others)
            } else {
                levels.advance(range, to: level)
            }
            for place in model.indices where range.contains(Self.keys[place]) {
                model[place] = max(model[place], level)
            }
            #expect(Self.keys.map(levels.progress) == model && levels.highest == model.max())
            let asked = Self.range(&random)
            let inside = model.indices.filter { asked.contains(Self.keys[$0]) }
            #expect(levels.minimumProgress(in: asked) == inside.map { model[$0] }.min())
        }
    }
}
