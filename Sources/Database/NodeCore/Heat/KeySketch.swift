public import DataModel
public import Primitives

/// The partition keys that take the most, in a fixed number of counters.
///
/// Space-Saving (Metwally, Agrawal and El Abbadi, 2005): a key without a counter takes over the
/// least one, and what that had counted is its error. So a count is never too low, it is too high
/// by its error at most, and no error exceeds the total divided by the number of counters.
public struct KeySketch: Sendable {
    public struct Counter: Equatable, Sendable {
        public var token: Token
        public var count: UInt64
        /// So much of the count may belong to other keys.
        public var error: UInt64
    }

    public static let countersMax = 16

    private var counters: [Counter] = []
    /// For each counter a storage key with its token; apart, so that a search touches only numbers.
    private var keys: [ItemKey] = []

    public init() {}

    public mutating func add(_ key: ItemKey, weight: UInt64) {
        let token = key.token
        var least = 0
        var leastCount = UInt64.max
        for place in self.counters.indices {
            if self.counters[place].token == token {
                self.counters[place].count += weight
                return
            }
            if self.counters[place].count < leastCount {
                (least, leastCount) = (place, self.counters[place].count)
            }
        }
        if self.counters.count < Self.countersMax {
            self.counters.append(Counter(token: token, count: weight, error: 0))
            self.keys.append(key)
        } else {
            self.counters[least] =
                Counter(token: token, count: leastCount + weight, error: leastCount)
            self.keys[least] = key
        }
    }

    /// The greatest count first, each with one of the keys that it has counted.
    public var hottest: [(key: ItemKey, counter: Counter)] {
        zip(self.keys, self.counters).sorted { ($1.1.count, $0.1.token) < ($0.1.count, $1.1.token) }
            .map { (key: $0, counter: $1) }
    }

    /// No key without a counter has taken more.
    public var othersMax: UInt64 {
        self.counters.contains { $0.error > 0 } ? self.counters.map(\.count).min() ?? 0 : 0
    }
}
