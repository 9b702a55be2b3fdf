import Foundation
import Synchronization

/// The package's own files, as the tidy tests read them.
enum SourceTree {
    static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent()

    /// A Swift target, and the folder of `Sources` that holds it.
    struct Target: CustomStringConvertible {
        var folder: String
        var name: String

        var description: String { "\(self.folder)/\(self.name)" }
    }

    static let targets: [Target] = entries(of: "Sources").filter { $0 != "CShims" }
        .flatMap { folder in
            entries(of: "Sources/\(folder)").map { Target(folder: folder, name: $0) }
        }

    /// The sorted names in a folder, without its README.
    static func entries(of folder: String) -> [String] {
        let path = self.root.appendingPathComponent(folder).path
        let names = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        return names.filter { $0 != "README.md" }.sorted()
    }

    struct File {
        var path: String
        var lines: [String]

        var imports: [String] {
            self.lines.compactMap { line in
                guard !line.hasPrefix(" ") else { return nil }
                let words = line.split(separator: " ")
                guard let at = words.firstIndex(of: "import"), at <= 1, words.count > at + 1
                else { return nil }
                return String(words[at + 1])
            }
        }

        /// Lines with their numbers, without comments and string literals.
        var codeLines: [(Int, String)] {
            self.lines.enumerated().compactMap { index, line in
                let code = line.trimmingCharacters(in: .whitespaces)
                guard !code.hasPrefix("//") else { return nil }
                guard code.utf8.contains(UInt8(ascii: "\"")) else { return (index + 1, code) }
                let bare = code.replacingOccurrences(
                    of: #""[^"]*""#,
                    with: "\"\"",
                    options: .regularExpression
                )
                return (index + 1, bare)
            }
        }
    }

    static func swiftFiles(of target: Target) throws -> [File] {
        try self.files(below: "Sources/\(target)", ending: ".swift")
    }

    /// Most tests read all sources, which takes seconds each time.
    private static let filesByPath = Mutex<[String: File]>([:])

    static func files(below folder: String, ending: String) throws -> [File] {
        let base = self.root.appendingPathComponent(folder)
        let names = try FileManager.default.subpathsOfDirectory(atPath: base.path)
        return try names.filter { $0.hasSuffix(ending) }.sorted().map { name in
            let path = "\(folder)/\(name)"
            if let file = self.filesByPath.withLock({ $0[path] }) { return file }
            let text = try String(contentsOf: base.appendingPathComponent(name), encoding: .utf8)
            let file = File(path: path, lines: text.components(separatedBy: "\n"))
            self.filesByPath.withLock { $0[path] = file }
            return file
        }
    }
}
