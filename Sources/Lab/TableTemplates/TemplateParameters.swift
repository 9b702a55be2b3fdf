public import CommandKit
import Topology
import UserText

/// The values that the command line gives to a template's parameters.
public enum TemplateParameters {
    /// Returns the values of every `--parameter NAME=VALUE`.
    public static func parseOption(of command: ParsedCommand) throws(UsageError) -> [String: String]
    {
        var parameters: [String: String] = [:]
        for text in command.optionValues("--parameter") {
            guard let sign = text.firstIndex(of: "="), sign > text.startIndex else {
                throw UsageError(
                    "--parameter \(TextEscaper.escapeForTerminal(text)) has no value",
                    hint: "For example: --parameter Stage=dev"
                )
            }
            parameters[String(text[..<sign])] = String(text[text.index(after: sign)...])
        }
        return parameters
    }

    /// Returns a note for each parameter that is not among the names that the files use.
    public static func describeUnused(_ parameters: [String: String], among names: Set<String>)
        -> [String]
    {
        parameters.keys.sorted().filter { !names.contains($0) }.map {
            "--parameter \($0) is not used"
                + SpellingSuggestion.didYouMeanSuffix(for: $0, among: names.sorted(), otherwise: "")
        }
    }
}
