import History

/// Tables that began with items: restored or imported.
///
/// Such an item bears the name of a write to another table, and has a stamp of its own. So there it
/// is another version, which no client made.
struct LoadedTables: Sendable {
    /// By the table's number: when it was made, as a position in the order of events.
    private var births: [UInt32: UInt32] = [:]
    /// Names that clients wrote to such a table although it may have begun with them.
    private(set) var ambiguous: Set<WriteName> = []

    private struct Copy: Hashable {
        var write: WriteName
        var table: UInt32
    }

    /// Gives the writes that such tables share with others names of their own: `w7 in restored`.
    init(_ evidence: inout Evidence, _ names: inout HistoryNames) {
        for (birth, rank) in evidence.births where birth.isLoaded {
            self.births[birth.table.number] = rank
        }
        guard !self.births.isEmpty else { return }
        var homes: [WriteName: UInt32] = [:]
        evidence.renameWrites { write, key in
            let table = names.tableNumber(of: key)
            if self.births[table] == nil { homes[write] = table }
            return write
        }
        var copies: [Copy: WriteName] = [:]
        let repeated = self.repeatedWrites(evidence, names)
        evidence.renameWrites { write, key in
            let table = names.tableNumber(of: key)
            if homes[write] == nil { homes[write] = table }
            guard self.births[table] != nil, homes[write] != table else { return write }
            let copy = Copy(write: write, table: table)
            if let known = copies[copy] { return known }
            let text = names.bytes(of: write) + " in ".utf8 + names.tableBytes(of: key)
            copies[copy] = names.write(text)
            return copies[copy] ?? write
        }
        self.ambiguous = Set(repeated.map { copies[$0] ?? $0.write })
    }

    func has(_ key: KeyName, _ names: HistoryNames) -> Bool {
        self.births[names.tableNumber(of: key)] != nil
    }

    /// Writes to such a table whose names were in use before it was made.
    private func repeatedWrites(_ evidence: Evidence, _ names: HistoryNames) -> [Copy] {
        var firstUses: [WriteName: UInt32] = [:]
        return evidence.operations.compactMap { operation in
            guard let write = operation.write else { return nil }
            guard let first = firstUses[write] else {
                firstUses[write] = operation.invoked
                return nil
            }
            // It found nothing there.
            if operation.condition == .exists(false), operation.outcome == .ok { return nil }
            let table = names.tableNumber(of: operation.key)
            return first < self.births[table] ?? 0 ? Copy(write: write, table: table) : nil
        }
    }
}

extension Evidence {
    /// Passes every mention of a write, with the item that it is about.
    fileprivate mutating func renameWrites(_ name: (WriteName, KeyName) -> WriteName) {
        func seen(_ observed: Observed, _ key: KeyName) -> Observed {
            observed.name.map { .write(name($0, key)) } ?? observed
        }
        for (row, operation) in self.operations.enumerated() {
            self.operations[row].write = operation.write.map { name($0, operation.key) }
            self.operations[row].seen = seen(operation.seen, operation.key)
            if case .previous(let write) = operation.condition {
                self.operations[row].condition = .previous(name(write, operation.key))
            }
        }
        for (row, record) in self.applied.enumerated() {
            self.applied[row].write = seen(record.write, record.key)
        }
        for (row, state) in self.finals.enumerated() {
            self.finals[row].write = seen(state.write, state.key)
        }
        self.pages.renameWrites(seen)
    }
}
