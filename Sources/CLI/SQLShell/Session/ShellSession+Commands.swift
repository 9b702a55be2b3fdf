import CommandKit
import JSON
import UserText

/// The commands of the shell itself, which begin with a backslash.
extension ShellSession {
    /// Each command's name, arguments and help text.
    static let commands: [(name: String, argument: String, help: String)] = [
        ("\\regions", "[SELECT …]", "query every region and mark differences (single line only)"),
        ("\\region", "[NAME]", "show or change the current region"),
        ("\\tables", "", "list the region's tables and their keys"),
        ("\\more", "", "show the next page of results"),
        ("\\watch", "[2s] [SELECT …]", "repeat the last query, or this one, until Ctrl-C"),
        ("\\x", "", "toggle expanded output (one attribute per line)"),
        ("\\json", "", "toggle JSON output"),
        ("\\?", "", "show this help"),
        ("\\q", "", "quit (or Ctrl-D)"),
    ]

    /// Aliases familiar from other shells.
    static let commandAliases = [
        "help": "\\?", "\\h": "\\?", "\\help": "\\?", "exit": "\\q", "quit": "\\q",
        "show tables": "\\tables", "\\dt": "\\tables", "\\d": "\\tables",
    ]

    /// The command that a line is, with or without a semicolon; nil for a statement.
    static func parseShellCommand(in line: String) -> String? {
        var line = line.trimmed
        while line.last == ";" || line.last?.isWhitespace == true { line.removeLast() }
        return self.commandAliases[line.lowercased()] ?? (line.first == "\\" ? line : nil)
    }

    static func isQuit(_ step: String) -> Bool { self.parseShellCommand(in: step) == "\\q" }

    func runCommand(_ text: String) throws(ClusterError) -> ShellOutcome {
        let name = String(text.prefix { !$0.isWhitespace })
        let argument = String(text.dropFirst(name.count)).trimmed
        switch name {
        case "\\regions": return try self.compareRegions(argument)
        case "\\region": return try self.switchRegion(to: argument)
        case "\\tables", "\\d": return try self.listTables()
        case "\\more": return try self.printMoreResults()
        case "\\watch": return try self.runWatchCommand(argument)
        case "\\x":
            self.isVertical.toggle()
            self.isJSON = false
            try self.print(self.isVertical ? "one attribute per line\n" : "items as tables\n")
        case "\\json":
            self.isJSON.toggle()
            try self.print(self.isJSON ? "items as JSON\n" : "items as tables\n")
        case "\\?": try self.print(self.help)
        default:
            return self.reportError("there is no command \(name)", hint: "\\? lists the commands.")
        }
        return .done
    }

    private var help: String {
        var table = ReportTable()
        for command in Self.commands {
            table.addRow([.plain("\(command.name) \(command.argument)"), .plain(command.help)])
        }
        return "SELECT, INSERT INTO, UPDATE and DELETE FROM, ended by ; or an empty line.\n"
            + table.rendered(self.console.style)
    }

    /// Switches to the region with this name or unique prefix, or lists the regions.
    func switchRegion(to name: String) throws(ClusterError) -> ShellOutcome {
        guard !name.isEmpty else {
            for region in self.endpoints.regions {
                try self.print((region == self.region ? "* " : "  ") + region + "\n")
            }
            return .done
        }
        let fitting = self.endpoints.regions.filter { $0.hasPrefix(name) }
        guard let region = fitting.first(where: { $0 == name }) ?? fitting.first,
            fitting.count == 1 || region == name
        else {
            let known = self.endpoints.regions.joined(separator: ", ")
            return self.reportError("there is no region \(name)", hint: "Regions are \(known).")
        }
        self.region = region
        self.tables.invalidate()
        return .done
    }

    private func listTables() throws(ClusterError) -> ShellOutcome {
        self.tables.invalidate()
        if let rejection = self.tables.fetchNames(self.endpoints, in: self.region) {
            return self.reportError("\(self.region): \(rejection.message)")
        }
        let entries = self.tables.names.map { name in
            (name, self.tables.schema(of: name, using: self.endpoints, in: self.region))
        }
        if self.isJSON {
            let lines = entries.map { name, entry -> JSONValue in
                [
                    "table": .string(name), "keys": .array((entry?.keys ?? []).map { .string($0) }),
                    "indexes": .array((entry?.indexes ?? []).map { .string($0) }),
                ]
            }
            try self.print(ShellItemFormatter.formatJSONLines(plain: lines))
            return .done
        }
        guard !entries.isEmpty else {
            try self.print("\(self.region) has no tables\n")
            return .done
        }
        var table = ReportTable(headings: ["table", "key", "indexes"])
        for (name, entry) in entries {
            table.addRow([
                .plain(name), .plain(entry.map { self.formatNameList($0.keys) } ?? "?"),
                .plain(entry.map { self.formatNameList($0.indexes) } ?? "?"),
            ])
        }
        try self.print(table.rendered(self.console.style))
        return .done
    }

    private func formatNameList(_ names: [String]) -> String {
        TextEscaper.escapeForTerminal(names.joined(separator: ", "), max: .max)
    }

    // MARK: Every region

    private func compareRegions(_ argument: String) throws(ClusterError) -> ShellOutcome {
        let last = self.lastQuery.map { $0.hasPrefix("\\regions") ? $0.dropFirst(8) : $0[...] }
        let statement = argument.isEmpty ? String(last ?? "").trimmed : argument
        guard !statement.isEmpty else {
            return self.reportError(
                "\\regions needs a SELECT",
                hint: "For example: \\regions SELECT * FROM music"
            )
        }
        guard self.validateSyntax(statement) else { return .rejected }
        guard Self.isRead(statement) else {
            return self.reportError("\\regions is read-only: it takes a SELECT")
        }
        self.lastQuery = "\\regions \(statement)"
        let comparison = try RegionComparison(statement, self.endpoints, &self.tables)
        guard !InterruptSignal.wasReceived else { return self.reportError("stopped") }
        if let rejection = comparison.rejection { return self.reportError(rejection.message) }
        let view = RegionComparisonView(comparison: comparison, style: self.console.style)
        try self.print(self.isJSON ? view.json : view.text)
        return comparison.hasAnyResult ? .done : .rejected
    }
}
