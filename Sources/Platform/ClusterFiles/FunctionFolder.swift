public import CommandKit
import JSON
import Primitives
public import Topology

/// The functions that a cluster knows by name, as files of its directory.
public struct FunctionFolder {
    private let path: String

    public init(_ directory: ClusterDirectory) { self.path = directory.functions }

    public func definition(of name: String) -> FunctionDefinition? {
        guard let file = FunctionDefinition.fileName(of: name),
            let bytes = try? Files.read("\(self.path)/\(file)"),
            let json = try? JSONValue(parsing: bytes)
        else { return nil }
        return FunctionDefinition(json)
    }

    /// Defines a function, under a name like the wished one that no other function has.
    public func define(
        _ definition: FunctionDefinition,
        like wish: String
    ) throws(FileError) -> String {
        let letters = wish.filter { PlainName.isPlain(String($0), marks: "-_") }
        let stem = letters.isEmpty ? "function" : String(letters.prefix(48))
        var name = stem
        var number = 2
        try Files.createDirectory(self.path)
        // Somebody else may define one at the same moment.
        while try !Files.create(definition.json.serialized(), at: "\(self.path)/\(name).json"),
            self.definition(of: name) != definition
        {
            name = "\(stem)-\(number)"
            number += 1
        }
        // The trigger that calls it may be on disk next.
        for path in ["\(self.path)/\(name).json", self.path, Files.directory(of: self.path)] {
            try Files.sync(path)
        }
        return name
    }

    /// Where a function's output is kept; nil while there is none.
    public func log(of name: String) -> String? {
        let path = "\(self.path)/\(name).log"
        return Files.exists(path) ? path : nil
    }
}

extension FunctionDefinition {
    /// For people.
    public var text: String {
        switch self {
        case .command(let words, _, _): words.joined(separator: " ")
        case .file(let file): "→ \(file)"
        }
    }
}
