import Primitives

/// Makes ids from a seed, and numbers that put things in the order in which they were made.
struct Identifiers: Sendable {
    private var random: SplitMix64
    private var count = 0

    init(seed: UInt64) { self.random = SplitMix64(seed: seed) }

    mutating func serial() -> Int {
        self.count += 1
        return self.count
    }

    mutating func uuid() -> String {
        ResourceID(high: self.random.next(), low: self.random.next()).text
    }
}

extension WallTime {
    /// Of what was saved as seconds with a fraction.
    init(saved seconds: Double?) {
        self.init(
            nanoseconds: UInt64((min(max(seconds ?? 0, 0), 1e10) * 1_000).rounded()) * 1_000_000
        )
    }
}
