import Topology

/// Help for people, made from the same specifications that the parser reads.
public struct HelpText {
    public var commands: [CommandSpec]
    public var style: TextStyle

    public init(commands: [CommandSpec], style: TextStyle) {
        self.commands = commands
        self.style = style
    }

    /// Help for one command, for a group such as `fault`, or for everything.
    public func text(for path: [String]) throws(UsageError) -> String {
        if path.isEmpty { return self.overview() }
        let group = self.commands.filter { $0.path.starts(with: path) && $0.path != path }
        if let spec = self.commands.first(where: { $0.path == path }) {
            let others = spec.isInternal && !group.isEmpty ? self.list(group) + "\n" : ""
            return others + self.help(spec)
        }
        if !group.isEmpty {
            return self.list(group) + "\n\"atoll \(path.joined(separator: " ")) "
                + "\(group[0].path.last ?? "") --help\" explains one.\n"
        }
        let known = self.commands.map(\.name)
        let word = path.joined(separator: " ")
        let near = Suggestion.nearest(to: word, among: known)
        throw UsageError(
            "no command \"\(word)\"",
            hint: (near.map { "Did you mean \"\($0)\"? " } ?? "") + "\"atoll --help\" lists all."
        )
    }

    private func overview() -> String {
        var text = self.style.bold("atoll") + ": a DynamoDB-compatible, multi-region cluster on "
        text += "this machine that you can break on purpose.\n\n"
        let commands = self.commands.filter { !$0.isInternal }
        text += self.list(commands.filter { !$0.isOfLaboratory })
        let laboratory = commands.filter(\.isOfLaboratory)
        if !laboratory.isEmpty {
            text += "\nLaboratory: clusters in virtual time, and judges of what any cluster did\n"
            text += self.list(laboratory)
        }
        text += "\nBegin with \"atoll up\". \"atoll COMMAND --help\" explains one, with examples.\n"
        text += "Exit status: 0 done, 1 failed, 2 not understood, or not decided by a check.\n"
        return text
    }

    private func list(_ commands: [CommandSpec]) -> String {
        var table = ReportTable(indent: 2)
        for spec in commands {
            let usage =
                (spec.path + spec.positionals.map { $0.isOptional ? "[\($0.name)]" : $0.name })
            table.row([.plain(usage.joined(separator: " ")), .plain(spec.summary)])
        }
        return table.rendered(self.style)
    }

    private func help(_ spec: CommandSpec) -> String {
        func section(_ title: String, _ rows: [(name: String, help: TableCell)]) -> String {
            guard !rows.isEmpty else { return "" }
            var table = ReportTable(indent: 2)
            for row in rows { table.row([.plain(row.name), row.help]) }
            return title + table.rendered(self.style)
        }
        var options: [(String, TableCell)] = spec.options.filter { !$0.isInternal }.map { option in
            (option.value.map { "\(option.name) \($0)" } ?? option.name, .plain(option.help))
        }
        options.append(("--help", .plain("this text")))
        return "\(self.style.bold("atoll " + spec.name)): \(spec.summary)\n\n"
            + "usage: \(spec.usage)\n"
            + section("", spec.positionals.map { ($0.name, .plain($0.help)) })
            + section("\noptions:\n", options)
            + section("\nexamples:\n", spec.examples.map { ($0.line, .dim("# " + $0.purpose)) })
            + section("\nexit status:\n", spec.exits.enumerated().map { ("\($0)", .plain($1)) })
    }
}
