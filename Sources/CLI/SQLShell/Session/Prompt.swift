import CommandKit
import PartiQL

/// The shell as people have it: it reads a line, does what it says, and reads the next.
@MainActor struct Prompt {
    let session: Session
    private let editor: LineEditor

    private static let rowsMax = 50
    /// How long completion waits for a region.
    private static let patience: UInt64 = 500

    init(_ session: Session) {
        self.session = session
        self.editor = LineEditor(historyFile: ClusterDirectory.root + "/sql_history")
        session.rowsMax = Self.rowsMax
        self.editor.complete = { line, word in
            session.completions(after: line, word, patience: Self.patience)
        }
    }

    func converse() throws(ClusterError) {
        let cluster = self.session.endpoints.cluster
        let console = self.session.console
        let help = "; or an empty line ends a statement · \\regions queries all · \\? for help"
        console.print(
            "\(cluster.name): \(cluster.regions.map(\.name).joined(separator: ", "))\n"
                + console.style.dim(help) + "\n"
        )
        try Interrupt.whileCaught { () throws(ClusterError) in
            while let text = self.nextInput() {
                guard try self.perform(text) else { break }
            }
        }
    }

    /// The next statements, of as many lines as they take, or a command; nil when all is said.
    private func nextInput() -> String? {
        var text = ""
        // The same in one line, where that means the same.
        var memory = ""
        while true {
            // The window may have another width by now.
            self.session.console.style = Console().style
            switch self.editor.read(self.prompt(after: text)) {
            case .end:
                self.session.console.print("\n")
                return nil
            case .dropped:
                (text, memory) = ("", "")
                self.session.console.print("\n")
            case .line(let line):
                let isFirst = text.isEmpty
                let isOpen = self.openQuote(in: text) != nil
                memory += (isFirst ? "" : isOpen || memory.contains("--") ? "\n" : " ") + line
                text += isFirst ? line : "\n" + line
                let isCommand = isFirst && Session.command(in: line) != nil
                let piece = StatementInput.openPiece(of: text)
                // An empty line ends a statement, unless it stands within quotes or brackets.
                let isWithin = piece.map { $0.openQuote != nil || $0.openBrackets > 0 } ?? false
                guard isCommand || piece == nil || line.trimmed.isEmpty && !isWithin else {
                    continue
                }
                self.editor.remember(memory.trimmed)
                return text
            }
        }
    }

    /// `us-east-1> `, and below it `…> `, or the quote that is open.
    private func prompt(after text: String) -> String {
        let region = self.session.region
        guard !text.isEmpty else { return region + "> " }
        let quote = self.openQuote(in: text) ?? "…"
        return String(repeating: " ", count: region.count - 1) + quote + "> "
    }

    private func openQuote(in text: String) -> String? {
        StatementInput.openPiece(of: text)?.openQuote.map { String(Unicode.Scalar($0)) }
    }

    /// - Returns: false when it was to leave.
    private func perform(_ text: String) throws(ClusterError) -> Bool {
        var steps = StepReader(Array(text.utf8))
        while let step = try steps.next() {
            guard !Session.isFarewell(step) else { return false }
            do throws(ClusterError) {
                if try self.session.perform(step) == .done, !Interrupt.hasCome { continue }
            } catch {
                self.session.console.error(error.message, hint: error.hint)
            }
            if let next = try steps.next() {
                self.session.console.error("skipped the remaining input: \(ItemText.echo(next))")
            }
            break
        }
        return true
    }
}

extension Session {
    /// What fits at the end of a line.
    fileprivate func completions(
        after line: String,
        _ word: String,
        patience: UInt64
    ) -> [String] {
        var endpoints = self.endpoints
        endpoints.patience = patience
        if self.tables.names.isEmpty { _ = self.tables.learnNames(endpoints, in: self.region) }
        return Completion(
            commands: Self.commands.map(\.name),
            regions: endpoints.regions,
            tables: self.tables.names
        ) { table in
            let attributes = self.tables.attributes(of: table, endpoints, in: self.region)
            let entry = self.tables.entry(of: table, endpoints, in: self.region)
            return (attributes, entry?.indexes ?? [])
        }.words(after: line, word)
    }
}
