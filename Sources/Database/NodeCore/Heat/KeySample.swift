public import DataModel
import Primitives

/// Some of the keys that were asked for, in the order of time; a key is the likelier to be among
/// them the more it took.
///
/// One key is taken for each stride of weight. When there are too many, half are dropped and the
/// stride doubles, so that most requests cost a subtraction. The strides vary by chance: clients
/// that go round a few keys would otherwise always be met at the same one.
public struct KeySample: Sendable {
    public static let keysMax = 128

    public private(set) var keys: [ItemKey] = []
    private var stride: UInt64 = 1
    /// Weight until the next key is taken.
    private var gap: Int64 = 1
    private var random: SplitMix64

    public init(seed: UInt64) { self.random = SplitMix64(seed: seed) }

    public mutating func add(_ key: ItemKey, weight: UInt64) {
        self.gap -= Int64(weight)
        while self.gap <= 0 {
            self.keys.append(key)
            if self.keys.count == Self.keysMax { self.thin() }
            self.gap += Int64(1 + self.random.below(2 * self.stride - 1))
        }
    }

    private mutating func thin() {
        for pair in 0..<Self.keysMax / 2 {
            self.keys[pair] = self.keys[2 * pair + Int(self.random.below(2))]
        }
        self.keys.removeLast(Self.keysMax / 2)
        self.stride *= 2
    }
}
