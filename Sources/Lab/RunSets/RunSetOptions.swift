public import Primitives
public import Redaction
import UserText

/// The settings that all runs of a set share.
public struct RunSetOptions: Sendable {
    /// The experiment as the user named it; nil for the default experiment.
    public var experiment: String?
    /// The options of `atoll run` that apply to every run.
    public var arguments: [String] = []
    /// The arguments after `--`.
    public var program: [String] = []
    /// The files and folders that workers need in addition to the application's.
    public var included: [String] = []
    /// The most runs at a time; nil derives it from the machine.
    public var jobs: Int?
    /// The number of runs for each row.
    public var repeatCount = 1
    /// The time after which a run counts as hung.
    public var timeout: Nanoseconds = .seconds(900)
    /// The absolute path of the set's folder.
    public var directory = ""
    /// The command that repeats the whole set.
    public var command = ""
    /// ``arguments`` and ``program`` with a placeholder for each withheld value.
    public var shownArguments: [String] = [], shownProgram: [String] = []
    /// Removes the withheld values from the runs' output.
    public var redactor = Redactor()
    /// The names of `--vary`, whose values the runs may show.
    public var variedNames: [String] = []

    public init() {}

    /// Returns the arguments of `atoll` for a run with additional options.
    public func commandArguments(adding extra: [String]) -> [String] {
        let program = self.program.isEmpty ? [] : ["--"] + self.program
        return ["run"] + (self.experiment.map { [$0] } ?? []) + self.arguments + extra + program
    }

    /// Returns the shell command that repeats a run with additional options, as files show it.
    public func commandLine(adding extra: [String]) -> String {
        var shown = self
        (shown.arguments, shown.program) = (self.shownArguments, self.shownProgram)
        return (["atoll"] + shown.commandArguments(adding: extra)).map(TextEscaper.quoteForShell)
            .joined(separator: " ")
    }

    /// Returns the folder of a run.
    public func runDirectory(forKey key: String) -> String { "\(self.directory)/runs/\(key)" }
}
