public import JSON
import Primitives

/// What a function's name stands for, as a file of the cluster's directory tells it.
///
/// No request can set it: whoever can write there runs the cluster.
public enum FunctionDefinition: Equatable, Sendable {
    /// Gets each event on its standard input; `path` is where programs are looked for.
    case command([String], directory: String, path: String)
    /// Gets a line for each event.
    case file(String)

    public init?(_ json: JSONValue) {
        if let file = json["file"]?.string {
            self = .file(file)
            return
        }
        let words = json["command"]?.array?.compactMap(\.string) ?? []
        guard !words.isEmpty, let directory = json["directory"]?.string else { return nil }
        self = .command(words, directory: directory, path: json["path"]?.string ?? "")
    }

    public var json: JSONValue {
        switch self {
        case .file(let file): ["file": .string(file)]
        case .command(let words, let directory, let path):
            [
                "command": .array(words.map { .string($0) }), "directory": .string(directory),
                "path": .string(path),
            ]
        }
    }

    /// The file of a function; nil for a name that none can have.
    public static func fileName(of function: String) -> String? {
        PlainName.isOne(function) ? function + ".json" : nil
    }
}
