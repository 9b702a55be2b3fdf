/// Renders help from the same specifications that the parser reads.
///
/// `atoll COMMAND --help` shows only the first options and examples, so specifications list the
/// most useful ones first. `atoll help COMMAND` shows all of them.
public struct HelpText {
    /// With these, the short help of a command fits a terminal of 24 rows.
    private static let briefOptionCount = 6
    private static let briefExampleCount = 3
    static let purpose = "DynamoDB global tables on one machine, with lag, conflicts and failover"
    static let exits = "0 success or PASS, 1 error or FAIL, 2 usage error or INCONCLUSIVE"

    private let commands: [CommandSpec]
    private var style: TextStyle
    private let width: Int

    public init(commands: [CommandSpec], style: TextStyle) {
        self.commands = commands
        self.width = min(max(style.width ?? 100, 60), 120)
        self.style = style
        self.style.width = self.width
    }

    /// Help for one command, for a noun such as `fault`, for `all` commands, or the overview.
    public func render(for path: [String], isFull: Bool = false) throws(UsageError) -> String {
        guard let noun = path.first else { return self.overview }
        guard path != ["all"] else { return self.index }
        let verbs = path.count == 1 ? self.commands.subcommands(of: noun) : []
        if let spec = self.commands.first(where: { $0.path == path }),
            verbs.isEmpty || !spec.isInternal
        {
            return isFull
                ? self.renderPage(spec, subcommands: verbs)
                : self.renderBriefPage(spec, subcommands: verbs)
        }
        if let first = verbs.first {
            return self.renderCommandList(self.commands.filter { $0.name == noun + "s" } + verbs)
                + "\n\"atoll \(first.name) --help\" shows a command's options.\n"
        }
        let word = path.joined(separator: " ")
        throw UsageError(
            "unknown command \"\(word)\"",
            hint: self.commands.suggestCommand(for: word) + "\"atoll help all\" lists the commands."
        )
    }

    /// The text of `atoll help`, which shows the main commands of each use on one screen.
    private var overview: String {
        let groups = HelpGroup.all.filter { !$0.featured.isEmpty }
        let nameWidth = groups.flatMap(\.featured).map(\.name.count).max() ?? 0
        var text = "\(self.style.bold("atoll")): \(Self.purpose)\n\n"
        for group in groups {
            text += self.style.bold(group.heading + ":") + "\n"
            for (name, summary) in group.featured {
                let gap = String(repeating: " ", count: nameWidth - name.count)
                text += "  \(name)\(gap)  \(summary)\n"
            }
            text += "\n"
        }
        return text + "\"atoll COMMAND --help\" shows a command's main options.\n"
            + "\"atoll help all\" lists every command, such as those for tables and resizing.\n"
    }

    /// The text of `atoll help all`, which lists every command and subcommand with its summary.
    private var index: String {
        let shown = self.commands.shown
        var text = ""
        for group in HelpGroup.allGroups(for: self.commands) {
            let members = group.words.flatMap { word in shown.filter { $0.path[0] == word } }
            guard !members.isEmpty else { continue }
            text +=
                self.style.bold(group.heading + ":") + "\n" + self.renderCommandList(members) + "\n"
        }
        return text + "\"atoll help COMMAND\" shows a command's options and examples.\n"
    }

    private func renderCommandList(_ commands: [CommandSpec]) -> String {
        self.renderTable(commands.map { ($0.synopsis, $0.summary) })
    }

    // MARK: One command

    /// Renders the first options and examples, and says where the others are.
    private func renderBriefPage(_ spec: CommandSpec, subcommands verbs: [CommandSpec]) -> String {
        var brief = spec
        brief.options = Array(spec.shownOptions.prefix(Self.briefOptionCount))
        brief.examples = Array(spec.examples.prefix(Self.briefExampleCount))
        let optionCount = spec.shownOptions.count
        let hasAllOptions = brief.options.count == optionCount
        guard !hasAllOptions || brief.examples.count < spec.examples.count else {
            return self.renderPage(spec, subcommands: verbs)
        }
        brief.exitStatuses = []
        let rest = hasAllOptions ? "more examples" : "all \(optionCount) options"
        return self.renderPage(brief, subcommands: verbs)
            + "\n\"atoll help \(spec.name)\" shows \(rest).\n"
    }

    private func renderPage(_ spec: CommandSpec, subcommands verbs: [CommandSpec]) -> String {
        func renderSection(_ title: String, _ body: String) -> String {
            body.isEmpty ? "" : "\n\(title):\n" + body
        }
        let title = ReportTable.wrapText("atoll \(spec.name): \(spec.summary)", at: self.width)
        let options = self.renderTable(spec.shownOptions.map { ($0.synopsis, $0.help) })
        return title.map { self.style.bold($0) + "\n" }.joined() + "\nusage: \(spec.usage)\n"
            + self.renderTable(spec.positionals.map { ($0.name, $0.help) })
            + renderSection("options", options)
            + renderSection("examples", self.renderExamples(spec.examples))
            + renderSection(
                "exit status",
                self.renderTable(spec.exitStatuses.enumerated().map { ("\($0)", $1) })
            )
            + renderSection("subcommands", self.renderCommandList(verbs))
    }

    /// Renders examples without wrapping, so that they can be copied.
    private func renderExamples(_ examples: [CommandSpec.Example]) -> String {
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

    private func renderTable(_ rows: [(String, String)]) -> String {
        var table = ReportTable(indent: 2)
        for (name, help) in rows { table.addRow([.plain(name), .plain(help)]) }
        return table.rendered(self.style)
    }
}
