import CommandKit
public import DemoScripts
import Primitives

/// The demo files in the binary, in the order in which users see them.
public enum BuiltInDemos {
    private static let folder: String = "demos/"

    public static let names: [String] = EmbeddedFiles.names.filter { $0.hasPrefix(folder) }.map {
        String($0.dropFirst(folder.count).prefix { $0 != "." })
    }

    public static func text(of name: String) -> [UInt8]? {
        self.names.contains(name) ? EmbeddedFiles.bytes(of: "\(self.folder)\(name).yaml") : nil
    }

    public static let scripts: [DemoScript] = names.map { name in
        do { return try DemoScript(yaml: text(of: name) ?? [], path: name) } catch {
            preconditionFailure("a built-in demo is valid: \(error)")
        }
    }
}
