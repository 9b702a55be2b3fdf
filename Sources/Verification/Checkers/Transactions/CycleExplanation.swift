import History

/// Describes the transactions of a cycle and why each precedes the next.
struct CycleExplanation {
    private let file: HistoryIndex
    private let transactions: RegionTransactions
    private let cycle: [Int]
    private let edges: [DependencyList.Edge]

    init(_ file: HistoryIndex, _ transactions: RegionTransactions, _ cycle: [Int], _ edges: [DependencyList.Edge]) {
        self.file = file
        self.transactions = transactions
        // Start with the transaction that began first.
        let begins = cycle.map { transactions.all[$0].begins }
        let first = begins.firstIndex(of: begins.min() ?? 0) ?? 0
        self.cycle = Array(cycle[first...] + cycle[..<first])
        self.edges = Array(edges[first...] + edges[..<first])
    }

    var lines: [String] {
        self.cycle.indices.map { self.transactionText(of: $0) }
            + self.cycle.indices.map { self.reason($0) }
    }

    private func name(_ index: Int) -> String { "T\(index % self.cycle.count + 1)" }

    /// Describes a transaction and those of its operations that the cycle involves.
    private func transactionText(of index: Int) -> String {
        let transaction = self.transactions.all[self.cycle[index]]
        guard transaction.row != HistoryIndex.none else {
            return "\(self.name(index)): a write recorded only by replicas"
        }
        let before = self.edges[(index + self.edges.count - 1) % self.edges.count]
        let keys = [before, self.edges[index]].filter { $0.kind != .realTime }.map(\.key)
        let parts = Set(keys).sorted().compactMap { self.operation(of: index, on: $0) }
        let others = Int(transaction.partCount) - parts.count
        let rest = others > 0 ? "; and \(others) more" : ""
        let first = self.file.operation(transaction.row)
        let span = self.file.intervalText(from: first.invokedAt, until: first.returnedAt)
        return "\(self.name(index)) \(span) client \(first.client): "
            + parts.map { self.file.textWithoutTimes($0) }.joined(separator: "; ") + rest
    }

    private func operation(of index: Int, on key: Int) -> Operation? {
        let transaction = self.cycle[index % self.cycle.count]
        let row = self.file.operations[key].first { self.transactions[$0] == transaction }
        return row.map { self.file.operation($0) }
    }

    /// Explains why a transaction precedes the next one in the cycle.
    private func reason(_ index: Int) -> String {
        let edge = self.edges[index]
        let (one, other) = (self.name(index), self.name(index + 1))
        let mine = self.operation(of: index, on: edge.key)
        let yours = self.operation(of: index + 1, on: edge.key)
        let item = self.file.text(edge.key)
        let why: String
        switch edge.kind {
        case .writeWrite:
            why = "\(self.versionText(yours)) is a newer version of \(item) than \(self.versionText(mine))"
        case .writeRead:
            let isOwn = yours?.seen.name.map { $0 == mine?.write } ?? (mine?.kind == .delete)
            why =
                "\(other) saw \(self.observationText(of: yours)) in \(item), "
                + (isOwn ? "as written by \(one)" : "which came after \(self.versionText(mine))")
        case .readWrite:
            why = "\(one) saw \(self.observationText(of: mine)) in \(item), before \(other) changed it"
        case .realTime: why = "\(one) finished before \(other) began"
        }
        return "\(one) comes before \(other): \(why)"
    }

    private func versionText(_ part: Operation?) -> String {
        guard let part, let write = part.write else { return "a write recorded only by replicas" }
        return part.kind == .delete ? "the delete" : self.file.names.display(write)
    }

    private func observationText(of part: Operation?) -> String {
        guard let part else { return "something" }
        if part.seen == .unknown, part.kind == .get, let timestamp = part.timestamp {
            return "the version \(self.file.text(timestamp))"
        }
        return self.file.text(part.seen)
    }
}

extension HistoryIndex {
    /// A part of a transaction by its item, without its times.
    func textWithoutTimes(_ operation: Operation) -> String {
        "\(self.names.display(operation.key)) \(self.requestAndResponseText(operation))"
    }

    /// An operation with its item.
    func textWithKey(_ operation: Operation) -> String {
        "\(self.names.display(operation.key)): \(self.text(operation))"
    }
}
