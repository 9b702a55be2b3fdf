public import DataModel
public import Primitives

/// The best boundary at which to split a partition, chosen from keys sampled by size or load.
public enum SplitPoint: Equatable, Sendable {
    case at(KeyBoundary)
    case blocked(UnsplittableReason)

    /// The reason why no split would help.
    public enum UnsplittableReason: String, Sendable {
        case noKeys = "there are no keys to go by: it is empty, or only scanned"
        case oneItem = "nearly all of it is one item, or queries of one partition key"
        case localIndex = "nearly all of it is one item collection, and there is a local index"
        /// All of the load would move to one child.
        case sequential = "nearly all of it follows the sort key of one item collection"
    }

    /// Keys from one source in sampling order, with their total weight.
    public struct WeightedKeySample: Equatable, Sendable {
        public var keys: [ItemKey]
        public var weight: UInt64

        public init(_ keys: [ItemKey], weight: UInt64) {
            self.keys = keys
            self.weight = weight
        }
    }

    /// A split between partition keys is preferred if the smaller side gets this fraction, because
    /// queries of an undivided item collection read only one partition.
    private static let goodDivisor: UInt64 = 4
    /// A split is worthwhile only if the smaller side gets at least this fraction.
    private static let leastDivisor: UInt64 = 8

    /// Chooses a split point from the samples of all replicas.
    ///
    /// Set `keepsCollections` if the table has a local index. Set `isChronological` if the keys
    /// come from requests, so that their order shows how the load moves.
    public init(_ samples: [WeightedKeySample], keepsCollections: Bool, isChronological: Bool) {
        let keys = samples.flatMap { sample in
            sample.keys.map { (key: $0, weight: max(1, sample.weight / UInt64(sample.keys.count))) }
        }.sorted { $0.key < $1.key }
        let total = keys.reduce(0) { $0 + $1.weight }
        // The most even split of each kind: the smaller side's weight and the first key above it.
        var between = (lesser: UInt64(0), place: 0)
        var inside = between
        var below: UInt64 = 0
        for place in keys.indices.dropFirst() {
            below += keys[place - 1].weight
            let (low, high) = (keys[place - 1].key, keys[place].key)
            let lesser = min(below, total - below)
            if low.token != high.token {
                if lesser > between.lesser { between = (lesser, place) }
            } else if low != high, lesser > inside.lesser {
                inside = (lesser, place)
            }
        }
        func isBalancedEnough(_ lesser: UInt64, _ divisor: UInt64) -> Bool {
            lesser > 0 && lesser * divisor >= total
        }
        var blocker = keys.isEmpty ? UnsplittableReason.noKeys : .oneItem
        if !isBalancedEnough(between.lesser, Self.goodDivisor), inside.lesser > between.lesser,
            isBalancedEnough(inside.lesser, Self.leastDivisor)
        {
            let key = keys[inside.place].key
            if keepsCollections {
                blocker = .localIndex
            } else if isChronological, Self.isSequentialAccess(samples, in: key.token) {
                blocker = .sequential
            } else {
                self = .at(KeyBoundary(key: key.bytes))
                return
            }
        }
        guard isBalancedEnough(between.lesser, Self.leastDivisor) else {
            self = .blocked(blocker)
            return
        }
        let (low, high) = (keys[between.place - 1].key.token, keys[between.place].key.token)
        self = .at(KeyBoundary(high - (high - low) / 2))
    }

    /// Whether the later requests for an item collection lie on one side of the earlier ones.
    ///
    /// Clients overtake each other, so a few may not.
    private static func isSequentialAccess(_ samples: [WeightedKeySample], in token: HashToken)
        -> Bool
    {
        let busiest = samples.max { $0.weight < $1.weight }?.keys ?? []
        let keys = busiest.filter { $0.token == token }
        let half = keys.count / 2
        guard half > 0 else { return false }
        let middle = keys[..<half].sorted()[half / 2]
        let later = keys[half...]
        let oneSide = max(later.count { $0 > middle }, later.count { $0 < middle })
        return oneSide * 8 >= later.count * 7
    }
}
