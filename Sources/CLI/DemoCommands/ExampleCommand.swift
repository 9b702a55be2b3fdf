public import CommandKit
import Primitives
import Topology
import UserText

/// Implements `atoll example`, which copies an application out of the binary.
public enum ExampleCommand {
    public static let all = CommandSpec.parse(
        """
        example: copy an example application and its experiment into a new folder
        [EXAMPLE]: the name of an example (default: list them)
        --output FOLDER: a new or empty folder (default: the example's name)
        $ atoll example shop # an API, a stream worker and an audit, in Python
        """
    )

    /// Each example is a folder of `scripts/examples`; `start` names its first experiment.
    private static let examples = [
        (
            name: "shop", start: "shop",
            summary: "an API, a stream worker and an audit in two regions",
            requirements: "Python 3.9 or later, and boto3: pip install 'boto3>=1.28'"
        ),
        (
            name: "write-modes", start: "any-region",
            summary: "AWS's three write modes, each with its typical flaw and its fix",
            requirements: "Python 3.9 or later, and boto3: pip install 'boto3>=1.28'"
        ),
    ]

    public static var names: [String] { self.examples.map(\.name) }

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        guard let name = command.positional(at: 0) else {
            for example in self.examples { console.print("\(example.name): \(example.summary)\n") }
            console.print("Copy one with: atoll example \(self.names[0])\n")
            return ExitCode.success
        }
        guard let example = self.examples.first(where: { $0.name == name }) else {
            throw UsageError(
                "there is no example \(name)",
                hint: "Available: " + self.names.joined(separator: ", ")
            )
        }
        let folder = command.optionValue("--output") ?? name
        guard !folder.isEmpty else {
            throw UsageError("--output needs a folder", hint: "For example: --output \(name)")
        }
        let files = try self.copy(name, into: folder)
        let experiment = (folder.hasPrefix("-") ? "./" : "") + "\(folder)/\(example.start).yaml"
        console.print(
            """
            Copied \(files.joined(separator: ", ")).
            The example needs \(example.requirements)
            Next: atoll run \(TextEscaper.quoteForShell(experiment))

            """
        )
        return ExitCode.success
    }

    /// Writes an example's files without replacing any, and returns their names.
    private static func copy(_ name: String, into folder: String) throws(ClusterError) -> [String] {
        let hint = "Choose another folder with --output."
        let occupied = ClusterError("\(folder) exists and is not an empty folder", hint: hint)
        let isEmptyFolder = Files.isDirectory(folder) && Files.entryNames(in: folder).isEmpty
        guard isEmptyFolder || !Files.exists(folder) else { throw occupied }
        let prefix = "examples/\(name)/"
        let files = EmbeddedFiles.names.filter { $0.hasPrefix(prefix) }
            .map { String($0.dropFirst(prefix.count)) }
        for file in files {
            let isCreated: Bool
            do throws(FileError) {
                try Files.createDirectory(folder)
                let bytes = EmbeddedFiles.bytes(of: prefix + file)
                isCreated = try Files.createIfAbsent(bytes, at: "\(folder)/\(file)")
            } catch {
                throw ClusterError("\(error)", hint: hint)
            }
            guard isCreated else { throw occupied }
        }
        return files
    }
}
