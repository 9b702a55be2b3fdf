public import JSON
import Primitives
import YAML

/// The demos' data files, which `atoll demo` and the dashboard both play.
public enum DemoFiles {
    private static let folder = "demos/"
    private static let sharedActions = "demos/actions.yaml"

    /// The shared `actions`, and the `demos` in the order of `embedded.c`.
    public static let catalog: JSONValue = {
        let paths = EmbeddedFiles.names.filter { $0.hasPrefix(folder) && $0 != sharedActions }
        var files = paths.map { path in
            (name: String(path.dropFirst(folder.count).prefix { $0 != "." }), file: read(path))
        }
        for listing in DemoFileTranslator.listings {
            var translator = DemoFileTranslator(read("demo-files/\(listing.name).yaml"))
            let place = files.prefix { $0.name != listing.follows }.count + 1
            files.insert((listing.name, translator.translate(as: listing)), at: place)
        }
        let demos = files.map { name, file in
            file.addingMembers([
                "name": .string(name), "regions": 2, "nodes": 1, "partitions": 1,
                "actions": [:], "readings": [:],
            ])
        }
        return ["actions": read(sharedActions), "demos": .array(demos)]
    }()

    private static func read(_ path: String) -> JSONValue {
        do {
            let document = try YAMLParser.parseDocument(
                in: EmbeddedFiles.bytes(of: path),
                rules: .template
            )
            return document.map(self.json) ?? .null
        } catch {
            fatalError("\(path):\(error.line ?? 1): \(error.message)")
        }
    }

    private static func json(_ node: YAMLNode) -> JSONValue {
        switch node.content {
        case .scalar(let text):
            Int(text).map { .integer($0) } ?? Bool(text).map { .bool($0) } ?? .string(text)
        case .sequence(let nodes): .array(nodes.map(self.json))
        case .mapping(let entries): .object(entries.map { .init($0.key, self.json($0.value)) })
        }
    }
}
