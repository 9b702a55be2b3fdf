/// atoll(1), in the macros of `man`, from the same specifications that the parser reads.
public enum ManualPage {
    public static func text(of commands: [CommandSpec], version: String) -> String {
        let lines =
            [
                ".TH ATOLL 1 \"\" \"atoll \(version)\"", ".SH NAME",
                "atoll \\- \(HelpText.purpose)",
                ".SH SYNOPSIS", ".B atoll", "NOUN [VERB] [ARGUMENTS] [options]", ".SH COMMANDS",
            ] + commands.shown.flatMap(self.lines) + [".SH ENVIRONMENT"]
            + self.item("ATOLL_DIR", "where clusters and runs are kept (default .atoll)")
            + self.item("ATOLL_HOME", "where topologies and experiments are looked up by name")
            + self.item("NO_COLOR", "disables colored output") + [
                ".SH EXIT STATUS", HelpText.exits,
            ]
        return lines.joined(separator: "\n") + "\n"
    }

    private static func lines(of spec: CommandSpec) -> [String] {
        var lines = [".SS " + self.escaped(spec.usage), self.escaped(spec.summary)]
        lines += spec.positionals.flatMap { self.item($0.name, $0.help) }
        lines += spec.shownOptions.flatMap { self.item($0.synopsis, $0.help) }
        lines += spec.exitStatuses.enumerated().flatMap { self.item("exit status \($0)", $1) }
        lines += spec.examples.flatMap { self.item("$ " + $0.line, $0.purpose) }
        return lines
    }

    private static func item(_ name: String, _ help: String) -> [String] {
        [".TP", "\\fB\(self.escaped(name))\\fR", self.escaped(help)]
    }

    /// Escapes text for roff, keeping dashes and quotes valid for a shell.
    private static func escaped(_ text: String) -> String {
        let names: [Character: String] = [
            "\\": "\\e", "-": "\\-", "\"": "\\(dq", "'": "\\(aq", "…": "...",
        ]
        return "\\&" + text.map { names[$0] ?? String($0) }.joined()
    }
}
