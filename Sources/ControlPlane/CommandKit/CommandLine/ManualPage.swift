/// atoll(1), in the macros of `man`, from the same specifications that the parser reads.
public enum ManualPage {
    public static func render(commands: [CommandSpec], version: String) -> String {
        let lines =
            [
                ".TH ATOLL 1 \"\" \"atoll \(version)\"", ".SH NAME",
                "atoll \\- \(HelpText.purpose)",
                ".SH SYNOPSIS", ".B atoll", "NOUN [VERB] [ARGUMENTS] [options]", ".SH COMMANDS",
            ] + commands.shown.flatMap(self.renderCommand) + [".SH ENVIRONMENT"]
            + self.variables.flatMap { self.renderListItem($0.key, help: $0.value) } + [
                ".SH EXIT STATUS", HelpText.exits,
            ]
        return lines.joined(separator: "\n") + "\n"
    }

    private static let variables: KeyValuePairs = [
        "ATOLL_DIR": "where clusters and runs are kept (default .atoll)",
        "ATOLL_CLUSTER": "the cluster to use if several are running; atoll env sets it",
        "ATOLL_HOME": "where topologies and experiments are looked up by name",
        "ATOLL_CONTAINER": "if 1, --listen and --api-listen default to 0.0.0.0",
        "ATOLL_API_TOKEN": "the token for --api-listen (default: a generated one)",
        "ATOLL_DASHBOARD_URL": "with --api-listen: the address in the printed link",
        "NO_COLOR": "disables colored output",
    ]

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
