import Checkers
import History

/// One part of a transaction, with what its client is told: `?` is nothing, nil is no item.
struct Part {
    var operation: OperationKind
    var key: String
    var write: String?
    var seen: String?
    var timestamp: HistoryTimestamp?

    static func put(
        _ write: String,
        _ key: String,
        over seen: String? = "?",
        at time: UInt64? = nil
    ) -> Part {
        Part(operation: .put, key: key, write: write, seen: seen, timestamp: timestamp(time))
    }

    static func delete(
        _ write: String,
        _ key: String,
        over seen: String? = "?",
        at time: UInt64? = nil
    ) -> Part {
        Part(operation: .delete, key: key, write: write, seen: seen, timestamp: timestamp(time))
    }

    static func get(_ seen: String?, _ key: String, at time: UInt64? = nil) -> Part {
        Part(operation: .get, key: key, seen: seen, timestamp: timestamp(time))
    }

    private static func timestamp(_ time: UInt64?) -> HistoryTimestamp? {
        time.map { HistoryTimestamp($0, 0) }
    }
}

extension Story {
    /// - Returns: the id of the first part.
    mutating func begin(
        _ parts: [Part],
        client: UInt32 = 1,
        region: RegionRank = 0
    ) -> UInt64 {
        let first = self.nextID
        for part in parts {
            self.begin(
                part.operation,
                part.write,
                key: part.key,
                client: client,
                region: region,
                transaction: first
            )
        }
        return first
    }

    mutating func commit(_ first: UInt64, _ parts: [Part]) {
        for (id, part) in zip(first..., parts) {
            if part.operation == .get {
                self.read(id, part.seen, at: part.timestamp)
            } else {
                self.wrote(id, over: part.seen, at: part.timestamp)
            }
        }
    }

    mutating func cancel(_ first: UInt64, _ parts: [Part]) {
        for (id, _) in zip(first..., parts) { self.failed(id, "TransactionCanceledException") }
    }

    /// The outcome of the writes is unknown; the reads have failed.
    mutating func lose(_ first: UInt64, _ parts: [Part]) {
        for (id, part) in zip(first..., parts) {
            if part.operation == .get { self.failed(id, "time-out") } else { self.lost(id) }
        }
    }

    /// A transaction, begun and ended.
    mutating func transact(_ parts: [Part], client: UInt32 = 1, region: RegionRank = 0) {
        let first = self.begin(parts, client: client, region: region)
        self.commit(first, parts)
    }
}
