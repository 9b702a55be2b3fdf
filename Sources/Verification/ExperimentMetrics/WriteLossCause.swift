public import History

/// One write that lost a conflict or vanished, with what is known about the reason.
public struct ExplainedWriteLoss: Sendable {
    public var table: String
    /// The key in a history's notation, `pk|sk`.
    public var key: String
    /// The ID of the recorded operation, if any.
    var operation: UInt64?
    var sample: WriteLossCause.Sample?
    public var reason: WriteLossReason
    /// The attributes in which the losing item differs from the winning one, if known.
    public var attributes: [String] = []
    /// The entry of the conflict ledger that shows the item, and the timestamp of its loser.
    public var conflict: (id: String, loser: HistoryTimestamp)?

    public init(table: String, key: String, _ kind: WriteLossReason.Kind) {
        (self.table, self.key, self.reason) = (table, key, WriteLossReason(kind: kind))
    }
}

/// The kind of a loss, and the request behind it if a history recorded that.
public struct WriteLossReason: Hashable, Sendable {
    public enum Kind: String, Sendable {
        /// Two regions tested the same condition on the same version, and it passed in both.
        case condition
        case increment, append, update, put, delete
        /// No region has the write, and no other write replaced it.
        case vanished
        /// A put or an update; only its item is known.
        case write
        case writeToDelete = "write-to-delete"
        /// The items are equal, but the requests are unknown and may have been increments.
        case equalItems = "equal-items"
        /// Both regions read the item first, and each may have added to the value that it read.
        case sameValueAfterRead = "same-value-after-read"
        /// Both versions are deletions, but the requests and the earlier versions are unknown.
        case equalDeletes = "equal-deletes"
        /// Both regions made the same write, but not all concurrent writes were equal and blind.
        case sameResult = "same-result"
        case sameValue = "same-value"
        case bothDeleted = "both-deleted"

        /// `loss`, `unknown` or `harmless`.
        public var severity: String { ["loss", "loss", "unknown", "harmless"][self.rank] }

        /// Losses that no order of the writes could explain come first.
        var rank: Int {
            switch self {
            case .condition, .increment, .append, .vanished: 0
            case .update, .put, .delete, .write, .writeToDelete: 1
            case .equalItems, .equalDeletes, .sameValueAfterRead, .sameResult: 2
            case .sameValue, .bothDeleted: 3
            }
        }
    }

    public var kind: Kind
    public var api: String?
    public var update: String?
    public var condition: String?
}

/// The losses that share a table, a family of keys and a reason.
public struct WriteLossCause: Sendable {
    /// One recorded write that was lost, and the write that replaced it, if any.
    public struct Sample: Sendable {
        public typealias Side = (region: String, timestamp: UInt64, acknowledgedAt: HistoryTime?)

        public var key: String
        public var loser: Side
        public var winner: Side?
    }

    public let sample: Sample?
    public let table: String
    public let keyPattern: String
    public let reason: WriteLossReason
    public let count: Int
    /// The number of distinct keys.
    public let items: Int
    /// The ID of a conflict on one of the items.
    public let example: String?
    private let attributes: [String]

    private struct GroupingKey: Hashable {
        var table: String
        var family: [[UInt8]]
        var reason: WriteLossReason
    }

    /// Groups losses by cause, the most serious first, and then the most frequent.
    public static func groupLosses(_ losses: [ExplainedWriteLoss]) -> [WriteLossCause] {
        var indexes: [GroupingKey: Int] = [:]
        var groups: [[ExplainedWriteLoss]] = []
        for loss in losses {
            let family = KeyPatternInference.keyAttributePrefixes(of: loss.key)
            let group = GroupingKey(table: loss.table, family: family, reason: loss.reason)
            let index = indexes[group] ?? groups.count
            if index == groups.count {
                indexes[group] = index
                groups.append([])
            }
            groups[index].append(loss)
        }
        return groups.map(WriteLossCause.init).sorted {
            ($0.reason.kind.rank, $1.count, $0.table, $0.keyPattern)
                < ($1.reason.kind.rank, $0.count, $1.table, $1.keyPattern)
        }
    }

    private init(_ losses: [ExplainedWriteLoss]) {
        let keys = Set(losses.map(\.key))
        (self.table, self.reason) = (losses[0].table, losses[0].reason)
        (self.count, self.items) = (losses.count, keys.count)
        self.keyPattern = KeyPatternInference.inferPattern(of: keys)
        self.sample = losses.lazy.compactMap(\.sample).first
        self.example = losses.first { $0.conflict != nil }?.conflict?.id
        self.attributes = Set(losses.flatMap(\.attributes)).sorted()
    }

    /// A line such as `stock#*: UpdateItem ADD lost 41 increments`, with unescaped user text.
    public var text: String { "\(self.keyPattern): \(self.summary)" }

    private var summary: String {
        let times = self.count == 1 ? "once" : "\(self.count) times"
        switch self.reason.kind {
        case .condition: return "\(self.conditionName) passed in both regions \(times)"
        case .increment: return self.describeLosses(noun: "increment")
        case .append: return self.describeLosses(noun: "addition") + " to a list or set"
        case .update: return self.describeLosses(noun: "update")
        case .put: return self.describeLosses(noun: "write")
        case .delete: return self.describeLosses(noun: "delete")
        case .vanished: return self.describeLosses(noun: "write") + " that no other write replaced"
        case .writeToDelete: return self.describeLosses(noun: "write") + " to a delete"
        case .write:
            guard !self.attributes.isEmpty else { return self.describeLosses(noun: "write") }
            let names = self.attributes.prefix(3) + (self.attributes.count > 3 ? ["…"] : [])
            return self.describeLosses(noun: "write") + " that differed in "
                + names.joined(separator: ", ")
        case .equalItems:
            return "both regions wrote equal items \(times), which can hide lost increments or a "
                + "lock that both held"
        case .equalDeletes:
            return "both regions deleted the item \(times), which can hide a lock that both held"
        case .sameResult:
            return "both regions made the same write \(times), but with conditions, reads or other "
                + "writes that may have conflicted"
        case .sameValueAfterRead:
            return "both regions read the item and wrote the same value \(times), which is a lost "
                + "update if the value depends on the read"
        case .sameValue: return "both regions wrote the same value \(times)"
        case .bothDeleted: return "both regions deleted the item \(times)"
        }
    }

    private func describeLosses(noun: String) -> String {
        let words = (self.reason.update ?? "").split(whereSeparator: \.isWhitespace)
            .map { $0.uppercased() }
        let isAdd = [.increment, .append].contains(self.reason.kind) && words.contains("ADD")
        let verb = isAdd ? "ADD" : words.first
        return [self.reason.api, verb, "lost \(self.count) \(noun)\(self.count == 1 ? "" : "s")"]
            .compactMap { $0 }.joined(separator: " ")
    }

    /// The condition, or only the name of its function if it is one call.
    private var conditionName: String {
        let condition = self.reason.condition ?? ""
        let parts = condition.split { " ()".contains($0) }
        return parts.count == 2 && parts[0].hasPrefix("attribute_") ? String(parts[0]) : condition
    }
}
