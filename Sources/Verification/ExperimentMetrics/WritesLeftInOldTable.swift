import Checkers
import History

/// Acknowledged writes whose effect exists only in a table that clients no longer use.
///
/// The history shows where each write went. The write names in the final table's items show what a
/// restore or copy carried over. Corrupt writes do not count.
struct WritesLeftInOldTable: Sendable {
    /// In the order of their acknowledgement.
    private(set) var writes: [HistoryOperation] = []
    /// The reason why the list may be incomplete, or nil if it is complete.
    private(set) var inconclusiveReason: String?

    private let tableSwitch: TableOperationResults.TableCutover
    private let names: HistoryStringTable

    init(
        _ tableSwitch: TableOperationResults.TableCutover,
        _ evidence: CheckerInput,
        _ names: HistoryStringTable
    ) {
        self.tableSwitch = tableSwitch
        self.names = names
        guard let held = tableSwitch.held else {
            self.inconclusiveReason = "\(tableSwitch.table) was not read at the end"
            return
        }
        var items: [[UInt8]: [HistoryOperation]] = [:]
        for operation in evidence.operations where operation.kind.isWrite {
            let table = self.tableName(of: operation)
            guard table == tableSwitch.table || tableSwitch.former.contains(table) else { continue }
            items[names.bytes(of: operation.key), default: []].append(operation)
        }
        var unnamed = 0
        for writes in items.values {
            guard let missing = self.writesMissingFromNewTable(among: writes, held: held) else {
                unnamed += 1
                continue
            }
            self.writes += missing
        }
        self.writes.sort { ($0.returnedAt, $0.id) < ($1.returnedAt, $1.id) }
        guard unnamed > 0 else { return }
        self.inconclusiveReason =
            "cannot look up the writes to \(unnamed) items in \(tableSwitch.table); give each "
            + "write a unique ID in the attribute w"
    }

    private func tableName(of operation: HistoryOperation) -> String {
        self.names.displayName(tableOf: operation.key)
    }

    private func writeID(of operation: HistoryOperation) -> String {
        operation.write.map { self.names.displayName($0) } ?? ""
    }

    /// Returns one item's stranded writes, or nil if they cannot be identified.
    private func writesMissingFromNewTable(among writes: [HistoryOperation], held: Set<String>)
        -> [HistoryOperation]?
    {
        let writes = writes.sorted { ($0.invokedAt, $0.id) < ($1.invokedAt, $1.id) }
        let done = writes.filter { $0.outcome == .ok }
        let here = done.filter { self.tableName(of: $0) == self.tableSwitch.table }
        var elsewhere = done.filter { write in
            !here.contains { $0.write == write.write }
                && !self.writeID(of: write).hasPrefix(TableOperationResults.corruptWritePrefix)
        }
        guard !elsewhere.isEmpty else { return [] }
        // A delete has no attributes, so its client cannot name it.
        let isUnnamed = done.contains {
            $0.kind != .delete && self.writeID(of: $0).hasPrefix("operation-")
        }
        guard !isUnnamed else { return nil }
        var base = writes.first { held.contains(self.writeID(of: $0)) }
        // An update builds only on the version that it found, not on every earlier write.
        for update in here.reversed() where update.kind == .update && update.write == base?.write {
            guard update.seen != .unknown else { return nil }
            base = writes.first { $0.write == update.seen.name }
        }
        if let base = base ?? here.last(where: { $0.kind == .delete }) {
            elsewhere.removeAll { !Self.isWrite($0, newerThan: base) }
        }
        // A put or a delete replaces all before it.
        let first = elsewhere.lastIndex { $0.kind != .update } ?? 0
        let isGoneAnyway = base == nil && elsewhere.last?.kind == .delete
        return isGoneAnyway ? [] : Array(elsewhere[first...])
    }

    private static func isWrite(_ write: HistoryOperation, newerThan other: HistoryOperation)
        -> Bool
    {
        guard write.write != other.write else { return false }
        if let mine = write.timestamp, let theirs = other.timestamp { return mine > theirs }
        return write.invokedAt > other.invokedAt
    }
}
