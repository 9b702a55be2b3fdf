public import DataModel
public import Primitives

/// Estimates the hottest partition keys with a fixed number of counters.
///
/// This is Space-Saving (Metwally, Agrawal and El Abbadi, 2005): a new key takes over the smallest
/// counter and inherits its count as error. A count is never too low and is too high by at most its
/// error. No error exceeds the total divided by the number of counters.
public struct HotKeySketch: Sendable {
    public struct Counter: Equatable, Sendable {
        public var token: HashToken
        public var count: UInt64
        /// The part of the count that may belong to other keys.
        public var error: UInt64
    }

    public static let countersMax = 16

    private var counters: [Counter] = []
    /// One storage key per counter, stored separately so that a search reads only numbers.
    private var keys: [ItemKey] = []

    public init() {}

    public mutating func add(_ key: ItemKey, weight: UInt64) {
        let token = key.token
        var least = 0
        var leastCount = UInt64.max
        for index in self.counters.indices {
            if self.counters[index].token == token {
                self.counters[index].count += weight
                return
            }
            if self.counters[index].count < leastCount {
                (least, leastCount) = (index, self.counters[index].count)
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

    /// An upper bound on the weight of any key without a counter.
    public var othersMax: UInt64 {
        self.counters.contains { $0.error > 0 } ? self.counters.map(\.count).min() ?? 0 : 0
    }
}
