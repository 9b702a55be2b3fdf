/// A client's request and its result, as a gateway remembers it without recording a history.
///
/// It lacks what only a response's body or a node knows, such as the versions that it wrote.
public struct ObservedRequest: Sendable {
    /// An operation on one item.
    public struct Item: Sendable {
        public var key: InternedKey
        /// The key as a ``ReplicaTrace`` has it; nil if the item is unknown.
        public var hash: UInt64?
        public var operation: OperationKind
        public var request: WriteRequest?

        public init(key: InternedKey, hash: UInt64?, operation: OperationKind) {
            self.key = key
            self.hash = hash
            self.operation = operation
        }
    }

    public enum Subject: Sendable {
        case item(Item)
        /// Each item of a batch succeeds or fails by itself.
        case batch([Item])
        case transaction([Item])
        indirect case page(PageRequest)
    }

    public enum Result: Equatable, Sendable {
        case succeeded
        /// The request had no effect, and never will.
        case rejected(error: InternedString)
        /// A server error, after which the request may or may not take effect.
        case failed(error: InternedString)
        /// The client got no response, or is still waiting for it.
        case unanswered
    }

    public var start: HistoryTime
    /// The time of the response or of the client's disconnect; `.max` while the client waits.
    public var end: HistoryTime
    public var region: RegionRank
    /// Whether `atoll load` sent it.
    public var isGenerated = false
    public var subject: Subject
    public var result: Result

    public init(
        _ subject: Subject,
        in region: RegionRank,
        from start: HistoryTime,
        until end: HistoryTime,
        result: Result
    ) {
        precondition(start <= end, "a request ends after its start")
        self.subject = subject
        self.region = region
        self.start = start
        self.end = end
        self.result = result
    }

    public var items: [Item] {
        switch self.subject {
        case .item(let item): [item]
        case .batch(let items), .transaction(let items): items
        case .page: []
        }
    }
}
