import Topology

/// The specification of one `atoll` command, shared by the parser, help and suggestions.
public struct CommandSpec: Sendable {
    /// A positional argument.
    public struct Positional: Sendable {
        public var name: String
        public var help: String
        public var isOptional: Bool
        /// Whether this last positional takes all remaining arguments.
        public var isRepeated: Bool
    }

    /// An option that starts with two dashes, with or without a value.
    public struct Option: Sendable {
        public var name: String
        /// How help names the value; nil for a switch.
        public var value: String?
        public var help: String
        /// Given by other commands or by tests of Atoll itself; absent from help.
        public var isInternal: Bool

        /// `--for DURATION`.
        var synopsis: String { self.name + (self.value.map { " " + $0 } ?? "") }
    }

    /// A command line that works as printed, and what it is for.
    public struct Example: Sendable {
        public var line: String
        public var purpose: String
    }

    /// The words that select the command: `["fault", "kill"]`.
    public var path: [String]
    public var summary: String
    public var positionals: [Positional] = []
    public var options: [Option] = []
    public var examples: [Example] = []
    /// The meanings of the exit statuses from 0, if they go beyond success and failure.
    public var exitStatuses: [String] = []
    /// Whether the command takes a program and its arguments after `--`.
    public var runsProgram = false
    /// Started by other commands or by tests of Atoll itself; absent from the list of commands.
    public var isInternal: Bool

    public var name: String { self.path.joined(separator: " ") }

    /// The subcommand's name; empty for a one-word command.
    public var verb: String { self.path.dropFirst().first ?? "" }

    /// `fault slow A B`.
    var synopsis: String {
        (self.path + self.positionals.map { $0.isOptional ? "[\($0.name)]" : $0.name })
            .joined(separator: " ")
    }

    var shownOptions: [Option] { self.options.filter { !$0.isInternal } }

    func option(named name: String) -> Option? { self.options.first { $0.name == name } }

    /// `atoll fault slow A B [options]`.
    public var usage: String {
        var words = ["atoll", self.synopsis]
        if !self.options.isEmpty { words.append("[options]") }
        if self.runsProgram { words.append("[-- PROGRAM …]") }
        return words.joined(separator: " ")
    }
}

extension [CommandSpec] {
    /// The commands that are not internal.
    var shown: Self { self.filter { !$0.isInternal } }

    /// Returns a noun's subcommands.
    func subcommands(of noun: String) -> Self {
        self.filter { $0.path[0] == noun && $0.path.count > 1 }
    }

    /// Advice for a word that is not a command, ready to precede another sentence; may be empty.
    func suggestCommand(for word: String) -> String {
        if let advice = Self.hintForMissingCommand(word) { return advice + "\n  " }
        let synonyms = [
            "start": "up", "stop": "down", "pause": "fault pause-replication",
            "outage": "fault region-down", "clusters": "cluster list",
        ]
        let exactMatches = self.shown.filter { $0.verb == word }
        let near =
            synonyms[word] ?? SpellingSuggestion.nearest(to: word, among: self.nouns + ["help"])
        let names = exactMatches.isEmpty ? near.map { [$0] } ?? [] : exactMatches.map(\.name)
        let list = names.map { "\"\($0)\"" }.joined(separator: " or ")
        return list.isEmpty ? "" : "Did you mean \(list)? "
    }

    /// Explains how to do a task that has no command of its own.
    private static func hintForMissingCommand(_ word: String) -> String? {
        let lines: [String]
        switch word {
        case "dashboard", "ui", "web":
            lines = [
                "\"atoll up\" prints the dashboard's address, by default http://127.0.0.1:8090",
                "Monitor the cluster in the terminal: atoll top",
            ]
        case "failover":
            lines = [
                "Measure your program's failover: atoll run -- PROGRAM",
                "Take a region down: atoll fault region-down REGION",
                "Move the global endpoint's clients out of a region: atoll route off REGION",
            ]
        default: return nil
        }
        return lines.joined(separator: "\n  ")
    }

    /// The first words, each once, in order.
    var nouns: [String] {
        var seen: Set<String> = []
        return self.shown.map { $0.path[0] }.filter { seen.insert($0).inserted }
    }
}

extension CommandSpec {
    /// Reads commands as people write them down, an empty line between two.
    ///
    ///     fault kill: kill -9 a node            first the command
    ///     TARGET: a region, a zone or a node    words that it takes; in brackets they may lack
    ///     [MORE…]: others                       any number of words
    ///     --wipe: its disk is lost too          options, some with a value
    ///     --for DURATION: how long
    ///     (--worker): be a child                in parentheses what users do not type
    ///     $ atoll fault kill us-east-1-a # why  examples
    ///     -- PROGRAM …: what is run             it takes a program behind two dashes
    ///     = it is dead                          what the exit statuses mean, from 0 on
    public static func parse(_ text: String) -> [CommandSpec] {
        // Every process parses the catalog, and splitting bytes is much faster than characters.
        let lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        return lines.map { Substring($0) }.split(whereSeparator: \.isEmpty).map {
            CommandSpec(lines: $0)
        }
    }

    private init(lines: ArraySlice<Substring>) {
        let head = Self.parseSpecLine(lines[lines.startIndex])
        self.init(path: head.words, summary: head.text, isInternal: head.isInternal)
        for line in lines.dropFirst() {
            switch line.first {
            case "$":
                let parts = line.utf8.split(separator: UInt8(ascii: "#"), maxSplits: 1).map {
                    Substring($0)
                }
                self.examples.append(
                    Example(
                        line: String(parts[0].dropFirst(2).dropLast()),
                        purpose: String(parts[1].dropFirst())
                    )
                )
            case "=": self.exitStatuses.append(String(line.dropFirst(2)))
            default: self.addArgument(Self.parseSpecLine(line))
            }
        }
    }

    private typealias SpecLine = (words: [String], text: String, isInternal: Bool)

    /// Splits a line at its first colon into names and a description.
    private static func parseSpecLine(_ line: Substring) -> SpecLine {
        let parts = line.utf8.split(separator: UInt8(ascii: ":"), maxSplits: 1).map {
            Substring($0)
        }
        let isInternal = line.first == "("
        let words = isInternal ? parts[0].dropFirst().dropLast() : parts[0]
        let text = String(parts[1].dropFirst())
        return (words.split(separator: " ").map(String.init), text, isInternal)
    }

    private mutating func addArgument(_ entry: SpecLine) {
        let name = entry.words[0]
        guard name != "--" else {
            self.runsProgram = true
            return
        }
        guard name.first != "-" else {
            let value = entry.words.count > 1 ? entry.words[1] : nil
            self.options.append(
                Option(name: name, value: value, help: entry.text, isInternal: entry.isInternal)
            )
            return
        }
        let isOptional = name.first == "["
        let word = isOptional ? String(name.dropFirst().dropLast()) : name
        self.positionals.append(
            Positional(
                name: word,
                help: entry.text,
                isOptional: isOptional,
                isRepeated: word.last == "…"
            )
        )
    }
}
