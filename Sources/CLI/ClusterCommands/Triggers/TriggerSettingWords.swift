import CommandKit
import Glibc
import JSON

/// What a command line says of a trigger, in Lambda's words.
struct TriggerSettingWords {
    let json: JSONValue

    private static let second: UInt64 = 1_000_000_000

    init(_ command: ParsedCommand) throws(ClusterError) {
        var json: JSONValue = [
            "StartingPosition": .string(command.has("--from-start") ? "TRIM_HORIZON" : "LATEST"),
            // Who names no failures has none: so it costs nothing to listen.
            "FunctionResponseTypes": ["ReportBatchItemFailures"],
        ]
        for (option, name) in [
            ("--batch-size", "BatchSize"), ("--retries", "MaximumRetryAttempts"),
        ] {
            guard let text = command.value(option) else { continue }
            guard let number = Int(text) else {
                throw ClusterError(
                    "\(option) \(text) is not a number",
                    hint: "For example: \(option) 10"
                )
            }
            json[name] = .integer(number)
        }
        if let text = command.value("--batch-window") {
            let window = try OptionValue.duration("--batch-window", text)
            guard window % Self.second == 0 else {
                let hint = "For example: --batch-window 5s"
                throw ClusterError(
                    "--batch-window \(text) is not a whole number of seconds",
                    hint: hint
                )
            }
            json["MaximumBatchingWindowInSeconds"] = .integer(window / Self.second)
        }
        if let pattern = command.value("--filter") {
            json["FilterCriteria"] = ["Filters": [["Pattern": .string(pattern)]]]
        }
        for text in command.values("--set") {
            let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2 else {
                let hint = "For example: --set ParallelizationFactor=2"
                throw ClusterError("--set \(text) has no value", hint: hint)
            }
            json[parts[0]] = (try? JSONValue(parsing: Array(parts[1].utf8))) ?? .string(parts[1])
        }
        self.json = json
    }
}

/// A command that is to be called for a table's changes.
enum FunctionWords {
    /// Where programs are looked for, now and at each call.
    static var path: String {
        getenv("PATH").map { String(cString: $0) } ?? "/usr/bin:/bin"
    }

    /// What only a shell understands.
    private static let signs = ["|", "||", "&&", "&", ";", ">", ">>", "<", "2>"]

    /// - Throws: what would fail at the first change, with a way that works.
    static func checked(_ text: String) throws(ClusterError) -> [String] {
        guard let words = CommandText.words(text), let program = words.first, !program.isEmpty
        else {
            throw ClusterError(
                "--exec \"\(text)\" is not a valid command",
                hint: "For example: --exec \"python3 handler.py\""
            )
        }
        if let sign = words.first(where: self.signs.contains) {
            throw ClusterError(
                "the command does not run in a shell, so \(sign) is not supported",
                hint: "Run it in a shell: --exec \"sh -c '…'\""
            )
        }
        let places =
            program.contains("/")
            ? [program] : self.path.split(separator: ":").map { "\($0)/\(program)" }
        guard places.contains(where: { access($0, X_OK) == 0 && !Files.isDirectory($0) }) else {
            throw ClusterError(
                "\(program) is not an executable program",
                hint: program.contains("/")
                    ? "Check that the file exists and is executable."
                    : "Check that it is on the PATH."
            )
        }
        return words
    }
}
