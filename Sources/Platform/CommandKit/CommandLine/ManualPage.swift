/// atoll(1), in the macros of `man`, from the same specifications that the parser reads.
public enum ManualPage {
    public static func render(commands: [CommandSpec], version: String) -> String {
        let lines =
            [
                ".TH ATOLL 1 \"\" \"atoll \(version)\"", ".SH NAME",
                "atoll \\- \(HelpText.purpose)",
                ".SH SYNOPSIS", ".B atoll", "NOUN [VERB] [ARGUMENTS] [options]", ".SH COMMANDS",
            ] + commands.shown.flatMap(self.renderCommand) + [".SH ENVIRONMENT"]
            + self.renderListItem(
                "ATOLL_DIR",
                help: "where clusters and runs are kept (default .atoll)"
            )
            + self.renderListItem(
                "ATOLL_HOME",
                help: "where topologies and experiments are looked up by name"
            )
            + self.renderListItem("NO_COLOR", help: "disables colored output") + [
                ".SH EXIT STATUS", HelpText.exits,
            ]
        return lines.joined(separator: "\n") + "\n"
    }

    private static func renderCommand(of spec: CommandSpec) -> [String] {
        var lines = [".SS " + self.escapeRoff(spec.usage), self.escapeRoff(spec.summary)]
        lines += spec.positionals.flatMap { self.renderListItem($0.name, help: $0.help) }
        lines += spec.shownOptions.flatMap { self.renderListItem($0.synopsis, help: $0.help) }
        lines += spec.exitStatuses.enumerated().flatMap {
            self.renderListItem("exit status \($0)", help: $1)
        }
        lines += spec.examples.flatMap { self.renderListItem("$ " + $0.line, help: $0.purpose) }
        return lines
    }

    private static func renderListItem(_ name: String, help: String) -> [String] {
        [".TP", "\\fB\(self.escapeRoff(name))\\fR", self.escapeRoff(help)]
    }

    /// Escapes text for roff, keeping dashes and quotes valid for a shell.
    private static func escapeRoff(_ text: String) -> String {
        let names: [Character: String] = [
            "\\": "\\e", "-": "\\-", "\"": "\\(dq", "'": "\\(aq", "…": "...",
        ]
        return "\\&" + text.map { names[$0] ?? String($0) }.joined()
    }
}
