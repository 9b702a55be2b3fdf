import UserText

/// An `atoll up` as somebody asked for it, to name commands that start the same again.
public struct StartCommand: Sendable {
    private var command: ParsedCommand

    public static let defaultTopology = "three-regions"
    /// What a start says once about data that are there.
    public static let aboutData = ["--fresh", "--fresh-region"]

    public init(_ command: ParsedCommand) { self.command = command }

    public var isFresh: Bool { self.command.has("--fresh") }

    /// The `atoll local` command line that became this `atoll up`, if there was one.
    public var localCommand: String? { self.command.value("--local-command") }

    /// The lines that launchers of DynamoDB Local wait for.
    public var localBanner: String? { self.command.value("--local-banner") }

    /// Somebody else started this process and waits until it serves.
    public var isDetached: Bool { self.command.has("--detached") }

    /// The words behind `atoll` for the process that goes on in the background.
    public var detachedWords: [String] {
        var other = self
        other.command.options.removeAll { ["--detach", "--die-with-parent"].contains($0.name) }
        other.command.options.append(("--detached", ""))
        return other.words
    }

    /// The words behind `atoll` that start a running cluster again, with the data that it has then.
    public func wordsToGoOn(under topology: String, as cluster: String) -> [String] {
        var other = self
        other.command.positionals = [topology]
        other.command.options.removeAll { (Self.aboutData + ["--cluster"]).contains($0.name) }
        other.command.options.append(("--cluster", cluster))
        return other.words
    }

    /// The options that say how the cluster runs, and that no file remembers; with their values.
    public var settings: [String] {
        [
            "--replication", "--time", "--global-endpoint", "--listen", "--api-listen", "--traces",
            "--trace-share",
        ]
        .flatMap { name in self.command.value(name).map { [name, $0] } ?? [] }
            + ["--attach", "--immediate"].filter(self.command.has)
    }

    private var words: [String] {
        let options = self.command.options.flatMap { option -> [String] in
            let spec = self.command.spec.options.first { $0.name == option.name }
            return spec?.value == nil ? [option.name] : [option.name, option.value]
        }
        return self.command.spec.path + self.command.positionals + options
    }

    /// The same command with other options, as a line for a shell.
    ///
    /// - Parameters:
    ///   - left: options that it is to go without.
    ///   - added: options that it gets, in place of those of the same names.
    /// - Returns: `atoll up ./mine.yaml --port-offset 1000`.
    public func line(
        without left: [String] = [],
        adding added: [(name: String, value: String)] = []
    ) -> String {
        if added.isEmpty, let line = self.localCommand { return line }
        var other = self
        other.command.options.removeAll { option in
            left.contains(option.name) || added.contains { $0.name == option.name }
                // A recording is never written over.
                || (option.name == "--record" && !Recording(option.value).parts.isEmpty)
        }
        for index in other.command.options.indices
        where other.command.options[index].name == "--detached" {
            other.command.options[index].name = "--detach"
        }
        other.command.options += added
        return (["atoll"] + other.words.map(Escape.shell)).joined(separator: " ")
    }

    /// The same with empty tables.
    public var beginningAnew: String {
        self.line(without: Self.aboutData, adding: [("--fresh", "")])
    }
}
