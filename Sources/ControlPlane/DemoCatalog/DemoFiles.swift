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
        let demos = paths.map { path in
            let name = String(path.dropFirst(folder.count).prefix { $0 != "." })
            return read(path).addingMembers([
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
