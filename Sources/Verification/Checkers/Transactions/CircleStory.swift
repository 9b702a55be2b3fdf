import History

/// A circle of acts in plain words: who they are, and why each comes before the next.
struct CircleStory {
    private let file: CaseFile
    private let acts: Acts
    private let circle: [Int]
    private let ties: [TieList.Edge]

    init(_ file: CaseFile, _ acts: Acts, _ circle: [Int], _ ties: [TieList.Edge]) {
        self.file = file
        self.acts = acts
        // Told from the act that began first.
        let begins = circle.map { acts.all[$0].begins }
        let first = begins.firstIndex(of: begins.min() ?? 0) ?? 0
        self.circle = Array(circle[first...] + circle[..<first])
        self.ties = Array(ties[first...] + ties[..<first])
    }

    var lines: [String] {
        self.circle.indices.map { self.introduction(of: $0) }
            + self.circle.indices.map { self.reason($0) }
    }

    private func name(_ index: Int) -> String { "T\(index % self.circle.count + 1)" }

    /// An act with those of its parts that the circle is about.
    private func introduction(of index: Int) -> String {
        let act = self.acts.all[self.circle[index]]
        guard act.row != CaseFile.none else {
            return "\(self.name(index)): a write recorded only by replicas"
        }
        let before = self.ties[(index + self.ties.count - 1) % self.ties.count]
        let keys = [before, self.ties[index]].filter { $0.tie != .over }.map(\.key)
        let parts = Set(keys).sorted().compactMap { self.part(of: index, on: $0) }
        let others = Int(act.partCount) - parts.count
        let rest = others > 0 ? "; and \(others) more" : ""
        let first = self.file.operation(act.row)
        let span = self.file.span(first.invokedAt, first.returnedAt)
        return "\(self.name(index)) \(span) client \(first.client): "
            + parts.map { self.file.part($0) }.joined(separator: "; ") + rest
    }

    private func part(of index: Int, on key: Int) -> Operation? {
        let act = self.circle[index % self.circle.count]
        let row = self.file.operations[key].first { self.acts[$0] == act }
        return row.map { self.file.operation($0) }
    }

    /// Why an act comes before the next one of the circle.
    private func reason(_ index: Int) -> String {
        let tie = self.ties[index]
        let (one, other) = (self.name(index), self.name(index + 1))
        let mine = self.part(of: index, on: tie.key)
        let yours = self.part(of: index + 1, on: tie.key)
        let item = self.file.text(tie.key)
        let why: String
        switch tie.tie {
        case .newer:
            why = "\(self.version(yours)) is a newer version of \(item) than \(self.version(mine))"
        case .saw:
            let isOwn = yours?.seen.name.map { $0 == mine?.write } ?? (mine?.kind == .delete)
            why =
                "\(other) saw \(self.sight(of: yours)) in \(item), "
                + (isOwn ? "as written by \(one)" : "which came after \(self.version(mine))")
        case .replaced:
            why = "\(one) saw \(self.sight(of: mine)) in \(item), before \(other) changed it"
        case .over: why = "\(one) finished before \(other) began"
        }
        return "\(one) comes before \(other): \(why)"
    }

    private func version(_ part: Operation?) -> String {
        guard let part, let write = part.write else { return "a write recorded only by replicas" }
        return part.kind == .delete ? "the delete" : self.file.names.display(write)
    }

    private func sight(of part: Operation?) -> String {
        guard let part else { return "something" }
        if part.seen == .unknown, part.kind == .get, let stamp = part.stamp {
            return "the version \(self.file.text(stamp))"
        }
        return self.file.text(part.seen)
    }
}

extension CaseFile {
    /// A part of a transaction by its item, without its times.
    func part(_ operation: Operation) -> String {
        "\(self.names.display(operation.key)) \(self.exchange(operation))"
    }

    /// An operation with its item.
    func line(_ operation: Operation) -> String {
        "\(self.names.display(operation.key)): \(self.text(operation))"
    }
}
