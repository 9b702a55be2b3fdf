public import JSON
import Primitives

/// The definition of a named function, read from a file in the cluster's directory.
///
/// No request can set it; that takes write access to the directory.
public enum FunctionDefinition: Equatable, Sendable {
    /// A command that receives each event on standard input; `path` is its search path.
    case command([String], directory: String, path: String)
    /// A file that receives one line per event.
    case file(String)

    public init?(_ json: JSONValue) {
        if let file = json["file"]?.string {
            self = .file(file)
            return
        }
        let arguments = json["command"]?.array?.compactMap(\.string) ?? []
        guard !arguments.isEmpty, let directory = json["directory"]?.string else { return nil }
        self = .command(arguments, directory: directory, path: json["path"]?.string ?? "")
    }

    public var json: JSONValue {
        switch self {
        case .file(let file): ["file": .string(file)]
        case .command(let arguments, let directory, let path):
            [
                "command": .array(arguments.map { .string($0) }), "directory": .string(directory),
                "path": .string(path),
            ]
        }
    }

    /// Returns a function's file name; nil if the function's name is invalid.
    public static func fileName(of function: String) -> String? {
        NameValidator.isValid(function) ? function + ".json" : nil
    }
}
