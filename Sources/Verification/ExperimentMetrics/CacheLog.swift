public import History

/// What clients of caches saw: a hit reaches no gateway, so that no record tells of it.
public struct CacheLog: Sendable {
    /// A request to a cache that succeeded.
    public struct Visit: Sendable {
        public enum Kind: Sendable { case write, hit, miss }

        public var kind: Kind
        public var span: Span
        public var region: RegionRank
        /// The same for all requests for one item.
        public var item: String
        /// The name of the write that it made, or whose item it read; nil for no item.
        public var write: String?

        public init(_ kind: Kind, _ span: Span, in region: RegionRank, item: String, write: String?)
        {
            self.kind = kind
            self.span = span
            self.region = region
            self.item = item
            self.write = write
        }
    }

    /// In any order.
    public var visits: [Visit] = []
    /// When clients turned to another region, and to which.
    public var failovers: [(time: HistoryTime, region: RegionRank)] = []

    public init() {}
}
