import UserText

/// A parsed `atoll up` command, from which restart command lines are derived.
public struct StartCommand: Sendable {
    private var command: ParsedCommand

    public static let defaultTopology = "three-regions"
    /// The options that erase or rewrite data, which a restart must not repeat.
    public static let dataResetOptions = ["--fresh", "--fresh-region", "--repair"]

    public init(_ command: ParsedCommand) { self.command = command }

    public var isFresh: Bool { self.command.hasOption("--fresh") }

    /// The `atoll local` command line that became this `atoll up`, if there was one.
    public var localCommand: String? { self.command.optionValue("--local-command") }

    /// The lines that launchers of DynamoDB Local wait for.
    public var localBanner: String? { self.command.optionValue("--local-banner") }

    /// Whether a parent process started this one and is waiting until it serves.
    public var isDetached: Bool { self.command.hasOption("--detached") }

    /// The arguments for the background process.
    public var detachedArguments: [String] {
        var other = self
        other.command.options.removeAll {
            ["--detach", "--die-with-parent", "--repair"].contains($0.name)
        }
        other.command.options.append(("--detached", ""))
        return other.arguments
    }

    /// Returns the arguments that restart a running cluster and keep its data.
    public func restartArguments(topology: String, cluster: String) -> [String] {
        var other = self
        other.command.positionals = [topology]
        other.command.options.removeAll {
            (Self.dataResetOptions + ["--cluster", "--regions", "--nodes"]).contains($0.name)
        }
        other.command.options.append(("--cluster", cluster))
        return other.arguments
    }

    /// The runtime options that no file stores, with their values.
    public var settings: [String] {
        [
            "--time", "--global-endpoint", "--listen", "--api-listen", "--traces", "--trace-share",
        ]
        .flatMap { name in self.command.optionValue(name).map { [name, $0] } ?? [] }
            + ["--attach", "--immediate", "--keep-credentials"].filter(self.command.hasOption)
    }

    private var arguments: [String] {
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
    public func commandLine(
        without left: [String] = [],
        adding added: [(name: String, value: String)] = []
    ) -> String {
        if added.isEmpty, let line = self.localCommand { return line }
        var other = self
        other.command.options.removeAll { option in
            left.contains(option.name) || added.contains { $0.name == option.name }
                // A recording is never written over.
                || (option.name == "--record" && !HistoryRecordingFiles(option.value).parts.isEmpty)
        }
        for index in other.command.options.indices
        where other.command.options[index].name == "--detached" {
            other.command.options[index].name = "--detach"
        }
        other.command.options += added
        return (["atoll"] + other.arguments.map(TextEscaper.quoteForShell)).joined(separator: " ")
    }

    /// This command line with `--repair`.
    public var repairLine: String {
        self.commandLine(without: Self.dataResetOptions, adding: [("--repair", "")])
    }

    /// This command line with `--fresh`.
    public var freshStartLine: String {
        self.commandLine(without: Self.dataResetOptions, adding: [("--fresh", "")])
    }
}
