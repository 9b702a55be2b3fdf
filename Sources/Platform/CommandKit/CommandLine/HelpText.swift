/// Help for people, made from the same specifications that the parser reads.
///
/// `--help` fits a screen, so specifications name first what is needed most; `atoll help` is whole.
public struct HelpText {
    public static let screenRows = 24
    static let purpose = "DynamoDB global tables on one machine, with lag, conflicts and failover"
    static let exits = "0 success or PASS, 1 error or FAIL, 2 usage error or INCONCLUSIVE"

    /// What does nine tenths of the work; these alone may be verbs without a noun.
    private static let daily = [
        ("up", "start a cluster: three regions, nine nodes"),
        ("down", "stop the cluster and keep its data"),
        ("status", "show regions, nodes, tables, leaders and active faults"),
        ("top", "monitor the cluster live in the terminal"),
        ("fault", "inject a fault: region outage, network partition, clock skew, …"),
        ("heal", "remove a fault and verify recovery"),
        ("lag", "show replication lag between regions"),
        ("diff", "compare a table's replicas and list the keys that differ"),
        ("run", "inject faults while your program runs; measure RPO and RTO"),
        ("demo", "play a 30-second demo of multi-region behavior"),
    ]

    private let commands: [CommandSpec]
    private var style: TextStyle
    private let width: Int

    public init(commands: [CommandSpec], style: TextStyle) {
        self.commands = commands
        self.width = min(max(style.width ?? 100, 60), 120)
        self.style = style
        self.style.width = self.width
    }

    /// Help for one command, for a noun such as `fault`, or for everything.
    public func text(for path: [String], isWhole: Bool = false) throws(UsageError) -> String {
        guard let noun = path.first else {
            return isWhole ? self.list(self.commands.shown) : self.overview
        }
        let verbs = path.count == 1 ? self.commands.verbs(of: noun) : []
        if let spec = self.commands.first(where: { $0.path == path }),
            verbs.isEmpty || !spec.isInternal
        {
            return isWhole ? self.page(spec, verbs) : self.screen(spec, verbs)
        }
        if let first = verbs.first {
            return self.list(self.commands.filter { $0.name == noun + "s" } + verbs)
                + "\n\"atoll \(first.name) --help\" shows a command's options.\n"
        }
        let word = path.joined(separator: " ")
        throw UsageError(
            "unknown command \"\(word)\"",
            hint: self.commands.suggestion(for: word) + "\"atoll help\" lists all commands."
        )
    }

    private var overview: String {
        let others = self.commands.nouns.filter { noun in !Self.daily.contains { $0.0 == noun } }
        let nouns = others.filter { !self.commands.verbs(of: $0).isEmpty }
        return "\(self.style.bold("atoll")): \(Self.purpose)\n\n"
            + self.table(Self.daily)
            + "\nCommands with subcommands (atoll NOUN VERB):\n" + self.flowing(nouns)
            + "Other reports and tools:\n"
            + self.flowing(others.filter { !nouns.contains($0) })
            + "\n\"atoll COMMAND --help\" shows options; \"atoll help\" lists all commands.\n"
    }

    private func list(_ commands: [CommandSpec]) -> String {
        self.table(commands.map { ($0.synopsis, $0.summary) })
    }

    // MARK: One command

    /// The page, or as much of it as fits.
    private func screen(_ spec: CommandSpec, _ verbs: [CommandSpec]) -> String {
        var brief = spec
        var text = self.page(spec, verbs)
        var explained = spec.shownOptions.count
        while text.count(where: { $0 == "\n" }) > Self.screenRows, explained > 0 {
            if brief.examples.count > 3 || !brief.exits.isEmpty {
                (brief.examples, brief.exits) = (Array(brief.examples.prefix(3)), [])
            } else {
                explained -= 1
            }
            brief.options = Array(spec.shownOptions.prefix(explained))
            text =
                self.page(brief, verbs, naming: spec.shownOptions.dropFirst(explained).map(\.name))
                + "\n\"atoll help \(spec.name)\" shows the full help.\n"
        }
        return text
    }

    private func page(_ spec: CommandSpec, _ verbs: [CommandSpec], naming more: [String] = [])
        -> String
    {
        func section(_ title: String, _ body: String) -> String {
            body.isEmpty ? "" : "\n\(title):\n" + body
        }
        let title = ReportTable.broken("atoll \(spec.name): \(spec.summary)", at: self.width)
        let options = self.table(spec.shownOptions.map { ($0.synopsis, $0.help) })
        return title.map { self.style.bold($0) + "\n" }.joined() + "\nusage: \(spec.usage)\n"
            + self.table(spec.positionals.map { ($0.name, $0.help) })
            + section("options", options + self.flowing(more))
            + section("examples", self.examples(spec.examples))
            + section("exit status", self.table(spec.exits.enumerated().map { ("\($0)", $1) }))
            + section("subcommands", self.list(verbs))
    }

    /// Never broken, so that they can be copied.
    private func examples(_ examples: [CommandSpec.Example]) -> String {
        let widest = examples.map(\.line.count).max() ?? 0
        let isAligned = examples.allSatisfy { widest + $0.purpose.count + 6 <= self.width }
        return examples.map { example in
            let purpose = self.style.dim("# " + example.purpose)
            guard example.line.count + example.purpose.count + 6 <= self.width else {
                return "  \(purpose)\n  \(example.line)\n"
            }
            let gap = String(repeating: " ", count: isAligned ? widest - example.line.count : 0)
            return "  \(example.line)\(gap)  \(purpose)\n"
        }.joined()
    }

    private func table(_ rows: [(String, String)]) -> String {
        var table = ReportTable(indent: 2)
        for (name, help) in rows { table.row([.plain(name), .plain(help)]) }
        return table.rendered(self.style)
    }

    private func flowing(_ words: [String]) -> String {
        ReportTable.broken(words.joined(separator: " "), at: min(self.width, 80) - 2).map {
            "  \($0)\n"
        }
        .joined()
    }
}
