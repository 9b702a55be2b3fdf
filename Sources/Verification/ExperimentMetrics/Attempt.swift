public import History

/// A request as a client counts it: when it began, and whether it was served.
public struct Attempt: Equatable, Sendable {
    /// From the best to the worst.
    public enum Answer: UInt8, Sendable {
        /// The service did its work; also where it says that a condition does not hold.
        case served
        /// The request was malformed, and would fail on any day.
        case invalid
        /// There is no such table, here or elsewhere: the client's own affair.
        case absent
        /// It answered with an error of its own.
        case failed
        /// Nothing came, or nothing yet.
        case none

        public var isServed: Bool { self != .failed && self != .none }
    }

    /// When it began, or should have begun.
    public var start: HistoryTime
    /// When it was answered or given up; the end of time while it waits.
    public var end: HistoryTime
    public var region: RegionRank
    public var kind: RequestKind
    public var answer: Answer
    /// Identifies what a read of at most one item asked for; nil for any other request.
    var target: UInt64?
    /// Whether it changes nothing; unlike its kind, this tells the two transactions apart.
    public var isRead: Bool

    public init(
        start: HistoryTime,
        end: HistoryTime = .max,
        region: RegionRank,
        kind: RequestKind,
        answer: Answer = .none
    ) {
        self.start = start
        self.end = end
        self.region = region
        self.kind = kind
        self.answer = answer
        self.isRead = kind.isRead
    }

    /// How long a client waits before it counts a request as lost.
    public static let patience: HistoryTime = 1_000_000_000

    /// It was served in time.
    var isGood: Bool { self.answer.isServed && self.end - self.start <= Self.patience }

    /// When its client knows how it went: at its end, or when patience is over.
    var knownAt: HistoryTime { min(self.end, self.start + Self.patience) }
}

/// What a request did, as figures tell requests apart.
public enum RequestKind: UInt8, CaseIterable, Sendable {
    case getItem, putItem, updateItem, deleteItem, page, transaction, scan

    public var isRead: Bool { self == .getItem || self == .page || self == .scan }

    /// As people write it.
    public var name: String {
        switch self {
        case .getItem: "GetItem"
        case .putItem: "PutItem"
        case .updateItem: "UpdateItem"
        case .deleteItem: "DeleteItem"
        case .page: "Query"
        case .scan: "Scan"
        case .transaction: "Transaction"
        }
    }

    init(_ operation: OperationKind) {
        switch operation {
        case .get: self = .getItem
        case .put: self = .putItem
        case .update: self = .updateItem
        case .delete: self = .deleteItem
        }
    }
}
