import DataModel
import Primitives
import Testing

@Suite("Byte order")
struct ByteOrderTests {
    @Test("comparison equals the standard library's byte by byte", arguments: [1] as [UInt64])
    func compare(seed: UInt64) {
        var samples = Samples(seed: seed)
        for round in 0..<5_000 {
            let left = samples.bytes(max: 24)
            var right = samples.below(2) == 0 ? samples.bytes(max: 24) : left
            if samples.below(2) == 0, !right.isEmpty {
                right[samples.below(right.count)] = UInt8(samples.below(256))
            }
            if samples.below(4) == 0, !right.isEmpty { right.removeLast() }
            let expected: ScalarComparisonResult =
                left == right ? .equal : left.lexicographicallyPrecedes(right) ? .less : .greater
            #expect(ByteComparison.compare(left, right) == expected, "seed \(seed) round \(round)")
        }
    }

    private static func contains(_ whole: [UInt8], _ part: [UInt8]) -> Bool {
        whole.withUnsafeBytes { whole in
            part.withUnsafeBytes { ByteComparison.contains(whole, subsequence: $0) }
        }
    }

    /// Texts that repeat a few bytes, with a slip here and there: a part nearly occurs so often
    /// that the search changes its method on the way.
    @Test("a part is found where trying every place finds it", arguments: [1] as [UInt64])
    func search(seed: UInt64) {
        var samples = Samples(seed: seed)
        var found = 0
        for round in 0..<2_000 {
            let period = (0...samples.below(3)).map { _ in UInt8(samples.below(2)) }
            var whole = (0..<samples.below(120)).map { period[$0 % period.count] }
            for _ in 0..<samples.below(4) where !whole.isEmpty {
                whole[whole.count - 1 - samples.below(min(whole.count, 50))] ^= 1
            }
            var part = Array(whole.suffix(samples.below(70)).prefix(samples.below(40)))
            if samples.below(2) == 0, !part.isEmpty { part[samples.below(part.count)] ^= 1 }
            if samples.below(8) == 0 { part.append(0) }
            let expected = (0...whole.count).contains { whole[$0...].starts(with: part) }
            #expect(Self.contains(whole, part) == expected, "seed \(seed) round \(round)")
            found += expected ? 1 : 0
        }
        #expect((400...1_600).contains(found))
    }

    /// With a comparison at each place this takes minutes.
    @Test("a part that nearly occurs at each of 200,000 places")
    func repetitive() {
        let part = [UInt8](repeating: 0, count: 200_000) + [1]
        let whole = [UInt8](repeating: 0, count: 400_000)
        #expect(!Self.contains(whole, part))
        #expect(Self.contains(whole + [1], part))
    }

    @Test("the successor of a prefix follows everything that has the prefix")
    func successor() {
        #expect(ByteComparison.successor(ofPrefix: [1, 2]) == [1, 3])
        #expect(ByteComparison.successor(ofPrefix: [1, 0xFF, 0xFF]) == [2])
        #expect(ByteComparison.successor(ofPrefix: [0xFF, 0xFF]) == nil)
        #expect(ByteComparison.successor(ofPrefix: []) == nil)
    }
}
