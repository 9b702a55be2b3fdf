public import History

/// The cache requests that clients made, kept separately because hits reach no gateway.
public struct CacheAccessLog: Sendable {
    /// A request to a cache that succeeded.
    public struct Access: Sendable {
        public enum Kind: Sendable { case write, hit, miss }

        public var kind: Kind
        public var span: HistoryInterval
        public var region: RegionRank
        /// The same for all requests for one item.
        public var item: String
        /// The name of the write that it made, or whose item it read; nil for no item.
        public var write: String?

        public init(
            _ kind: Kind,
            _ span: HistoryInterval,
            in region: RegionRank,
            item: String,
            write: String?
        ) {
            self.kind = kind
            self.span = span
            self.region = region
            self.item = item
            self.write = write
        }
    }

    /// The requests, in any order.
    public var accesses: [Access] = []
    /// The time and target region of each client failover.
    public var failovers: [(time: HistoryTime, region: RegionRank)] = []

    public init() {}
}
