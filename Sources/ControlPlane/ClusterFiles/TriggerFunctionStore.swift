public import CommandKit
import JSON
import Primitives
public import Topology

/// The functions that a cluster knows by name, as files of its directory.
public struct TriggerFunctionStore {
    private let path: String

    public init(_ directory: ClusterDirectory) { self.path = directory.functions }

    public func definition(of name: String) -> FunctionDefinition? {
        guard let file = FunctionDefinition.fileName(of: name),
            let bytes = try? Files.read("\(self.path)/\(file)"),
            let json = try? JSONValue(parsing: bytes)
        else { return nil }
        return FunctionDefinition(json)
    }

    /// Defines a function under a unique name that is based on the desired one.
    public func defineFunction(
        _ definition: FunctionDefinition,
        preferredName desiredName: String
    ) throws(FileError) -> String {
        let letters = desiredName.filter {
            NameValidator.isAlphanumeric(String($0), allowing: "-_")
        }
        let stem = letters.isEmpty ? "function" : String(letters.prefix(48))
        var name = stem
        var number = 2
        try Files.createDirectory(self.path)
        // Another process may define a function concurrently.
        while try !Files.createIfAbsent(
            definition.json.serialized(),
            at: "\(self.path)/\(name).json"
        ),
            self.definition(of: name) != definition
        {
            name = "\(stem)-\(number)"
            number += 1
        }
        // The function must be durable before the trigger that calls it.
        for path in ["\(self.path)/\(name).json", self.path, Files.parentDirectory(of: self.path)] {
            try Files.sync(path)
        }
        return name
    }

    /// Where a function's output is kept; nil while there is none.
    public func logPath(of name: String) -> String? {
        let path = "\(self.path)/\(name).log"
        return Files.exists(path) ? path : nil
    }
}

extension FunctionDefinition {
    /// A description for display.
    public var text: String {
        switch self {
        case .command(let arguments, _, _): arguments.joined(separator: " ")
        case .file(let file): "→ \(file)"
        }
    }
}
