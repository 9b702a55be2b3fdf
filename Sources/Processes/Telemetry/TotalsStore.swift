import CommandKit
import ControlAPI
import JSON

/// Keeps the measurements that must outlive nodes and partitions, and saves them for the next run.
@MainLoop final class TotalsStore {
    private struct Contents: Codable {
        var transactions: TransactionTotals
        var triggers: TriggerTotals
        var lags: [CollectedLagLog.SavedEntry]
    }

    private static let fileBytesMax = 64 << 20

    private(set) var transactions = TransactionTotals()
    private(set) var triggers = TriggerTotals()
    private let path: String
    /// Whether the file is loaded and has not had its final write.
    private var isOpen = false
    private var hasChanged = false

    init(path: String) { self.path = path }

    /// Loads or discards the file, and returns its lag samples; nil if it is unreadable.
    func open(discarding: Bool) -> [CollectedLagLog.SavedEntry]? {
        self.isOpen = true
        guard Files.exists(self.path) else { return [] }
        guard !discarding else {
            try? Files.remove(self.path)
            return []
        }
        guard Files.size(self.path) <= Self.fileBytesMax,
            let json = try? JSONValue(parsing: Files.read(self.path)),
            let contents = try? json.decoded(as: Contents.self)
        else { return nil }
        (self.transactions, self.triggers) = (contents.transactions, contents.triggers)
        return contents.lags
    }

    func record(_ usage: NodeAPI.UsageMetrics, of node: String, in region: String) {
        if self.transactions.record(usage, of: node, in: region) { self.hasChanged = true }
    }

    func update(from summary: ClusterReplicationSummary) {
        let former = self.triggers
        self.triggers.update(from: summary)
        self.transactions.removeDeletedTables(summary)
        if self.triggers != former { self.hasChanged = true }
    }

    func saveIfChanged() {
        if self.hasChanged { self.save(lags: []) }
    }

    /// Writes the file for the last time; lag samples are too large to save every second.
    func close(lags: [CollectedLagLog.SavedEntry]) {
        if self.hasChanged || !lags.isEmpty { self.save(lags: lags) }
        self.isOpen = false
    }

    private func save(lags: [CollectedLagLog.SavedEntry]) {
        guard self.isOpen else { return }
        let contents = Contents(
            transactions: self.transactions,
            triggers: self.triggers,
            lags: lags
        )
        let bytes = JSONValue(encoding: contents).serialized()
        // A failed write is repeated after the next poll.
        self.hasChanged = (try? Files.write(bytes, to: self.path)) == nil
    }
}
