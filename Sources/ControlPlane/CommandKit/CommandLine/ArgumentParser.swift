import Topology
import UserText

/// A successfully parsed command line.
public struct ParsedCommand: Sendable {
    public var spec: CommandSpec
    public var positionals: [String]
    /// Options in the order given; switches have an empty value.
    public var options: [(name: String, value: String)]
    /// The arguments after `--`, for a command that runs another program.
    public var program: [String] = []

    /// The value of an option; the last one wins.
    public func optionValue(_ name: String) -> String? {
        self.options.last { $0.name == name }?.value
    }

    /// All values of an option that may be given several times.
    public func optionValues(_ name: String) -> [String] {
        self.options.filter { $0.name == name }.map(\.value)
    }

    public func hasOption(_ name: String) -> Bool { self.optionValue(name) != nil }

    /// The `--cluster` option to repeat in suggested commands; empty if none was given.
    public var clusterOption: String {
        self.optionValue("--cluster").map { " --cluster " + TextEscaper.quoteForShell($0) } ?? ""
    }

    /// The positional at an index, or nil when it was left out.
    public func positional(at index: Int) -> String? {
        index < self.positionals.count ? self.positionals[index] : nil
    }
}

/// The action that a command line requests.
public enum CommandLineAction: Sendable {
    case run(ParsedCommand)
    /// Help for one command, or for all whose path starts with these words.
    case help([String])
    /// The full help, which may exceed one screen.
    case manual([String])
}

/// A command line that cannot be understood; ends the process with status 2.
public struct UsageError: Error, Equatable, Sendable {
    public var message: String
    /// The suggested next step, in full sentences.
    public var hint: String

    public init(_ message: String, hint: String) {
        self.message = message
        self.hint = hint
    }
}

/// Parses arguments into a command: `--name value`, `--name=value`, and `--` to end the options.
public struct ArgumentParser: Sendable {
    public var commands: [CommandSpec]

    public init(commands: [CommandSpec]) { self.commands = commands }

    public func parse(_ argv: [String]) throws(UsageError) -> CommandLineAction {
        guard let first = argv.first else { return .help([]) }
        if first == "--help" || first == "-h" { return .help([]) }
        if first == "--version" { return try self.parse(["version"]) }
        if first == "help" { return .manual(Array(argv.drop { $0 == "help" })) }
        let spec = try self.findCommand(in: argv)
        guard let spec else { return .help(Array(argv.prefix { !$0.hasPrefix("-") })) }
        return try self.parse(Array(argv.dropFirst(spec.path.count)), of: spec)
    }

    /// Returns the command with the longest matching path; nil if a group's help was requested.
    private func findCommand(in argv: [String]) throws(UsageError) -> CommandSpec? {
        let matches = self.commands.filter { argv.starts(with: $0.path) }
        let group = self.commands.subcommands(of: argv[0])
        if let spec = matches.max(by: { $0.path.count < $1.path.count }) {
            // People who write "atoll node" mean the group, and not the process of that name.
            let isOfProcess = argv.count > 1 && argv[1].hasPrefix("--") && argv[1] != "--help"
            if !spec.isInternal || group.isEmpty || isOfProcess { return spec }
        }
        if group.isEmpty {
            throw UsageError(
                "unknown command \"\(argv[0])\"",
                hint: self.commands.suggestCommand(for: argv[0])
                    + "\"atoll help all\" lists the commands."
            )
        }
        let known = group.map(\.verb)
        let list = known.joined(separator: ", ")
        let showing = self.commands.first { $0.name == argv[0] + "s" }
        let more =
            (showing.map { "\"atoll \($0.name)\" shows the \($0.name). " } ?? "")
            + "\"atoll \(argv[0]) --help\" lists the subcommands."
        guard argv.count > 1 else {
            throw UsageError(
                "\"atoll \(argv[0])\" needs one of: \(list)",
                hint: self.suggestFaultCommand(for: argv) + more
            )
        }
        if argv[1] == "--help" || argv[1] == "-h" { return nil }
        let nearest = self.didYouMean(argv[1], among: known, prefix: argv[0] + " ")
        throw UsageError(
            "unknown command \"\(argv[0]) \(argv[1])\"; expected one of: \(list)",
            hint: (nearest.isEmpty ? self.suggestFaultCommand(for: argv) : nearest) + more
        )
    }

    /// Suggests the fault that shares its name with a noun, as `partition` does; may be empty.
    private func suggestFaultCommand(for argv: [String]) -> String {
        guard let fault = self.commands.first(where: { $0.path == ["fault", argv[0]] })
        else { return "" }
        let typed = argv.map { TextEscaper.quoteForShell($0) }.joined(separator: " ")
        let line = argv.count > 1 ? "fault " + typed : fault.synopsis
        return "To \(fault.summary): atoll \(line)\n  "
    }

    private func parse(_ argv: [String], of spec: CommandSpec) throws(UsageError)
        -> CommandLineAction
    {
        var parsed = ParsedCommand(spec: spec, positionals: [], options: [])
        var index = 0
        var optionsEnded = false
        while index < argv.count {
            let word = argv[index]
            index += 1
            if optionsEnded || !word.hasPrefix("-") || word == "-" {
                parsed.positionals.append(word)
            } else if word == "--", spec.runsProgram {
                parsed.program = Array(argv[index...])
                index = argv.count
            } else if word == "--" {
                optionsEnded = true
            } else if word == "--help" || word == "-h" {
                return .help(spec.path)
            } else {
                try self.parseOption(word, in: argv, at: &index, into: &parsed)
            }
        }
        try self.checkPositionals(of: parsed)
        return .run(parsed)
    }

    private func parseOption(
        _ word: String,
        in argv: [String],
        at index: inout Int,
        into parsed: inout ParsedCommand
    ) throws(UsageError) {
        let spec = parsed.spec
        let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        let name = String(parts[0])
        guard let option = spec.option(named: name) else {
            let known = spec.shownOptions.map(\.name) + ["--help"]
            throw UsageError(
                "\"atoll \(spec.name)\" has no option \"\(name)\"",
                hint: self.didYouMean(name, among: known)
                    + "\"atoll help \(spec.name)\" lists its options."
            )
        }
        guard let valueName = option.value else {
            if parts.count > 1 {
                throw UsageError("\"\(name)\" takes no value", hint: "Use \(name) without \"=\".")
            }
            parsed.options.append((option.name, ""))
            return
        }
        if parts.count > 1 {
            parsed.options.append((option.name, String(parts[1])))
        } else if index < argv.count, !argv[index].hasPrefix("--") {
            parsed.options.append((option.name, argv[index]))
            index += 1
        } else {
            throw UsageError(
                "\"\(name)\" needs a value: \(name) \(valueName)",
                hint: "\(name): \(option.help)."
            )
        }
    }

    private func checkPositionals(of parsed: ParsedCommand) throws(UsageError) {
        let spec = parsed.spec
        let isOpen = spec.positionals.last?.isRepeated ?? false
        if parsed.positionals.count > spec.positionals.count, !isOpen {
            let extra = parsed.positionals[spec.positionals.count]
            throw UsageError(
                "\"atoll \(spec.name)\" does not take \"\(extra)\"",
                hint: "Usage: \(spec.usage)"
            )
        }
        let missing = spec.positionals.dropFirst(parsed.positionals.count).first { !$0.isOptional }
        if let missing {
            throw UsageError(
                "\"atoll \(spec.name)\" needs \(missing.name): \(missing.help)",
                hint: "Usage: \(spec.usage)"
            )
        }
    }

    private func didYouMean(_ word: String, among known: [String], prefix: String = "") -> String {
        guard let near = SpellingSuggestion.nearest(to: word, among: known) else { return "" }
        return "Did you mean \"\(prefix)\(near)\"? "
    }
}
