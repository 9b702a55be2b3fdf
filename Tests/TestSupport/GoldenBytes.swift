import Foundation

/// Bytes as the first binary of a format wrote them: `Tests/Formats/FORMAT/NAME.txt`.
///
/// A line is one message, entry or record in hexadecimal, and begins with its kind. `REWRITE=1`
/// makes the files of a format that has none, and changes no file:
/// `Tests/README.md` says why.
package struct GoldenBytes {
    private let name: String

    package init(_ name: String) { self.name = name }

    private func file(of format: UInt16) -> URL {
        URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .appendingPathComponent("Formats/\(format)/\(self.name).txt")
    }

    /// A format without a file of this name has them as the one before it.
    package func lines(of format: UInt16) throws -> [[UInt8]] {
        let files = (0...format).reversed().map(self.file)
        let file = files.first { FileManager.default.fileExists(atPath: $0.path) } ?? files[0]
        return try Data(contentsOf: file).split(separator: 0x0A).map { line in
            stride(from: line.startIndex, to: line.endIndex, by: 2).compactMap {
                UInt8(String(decoding: line[$0..<$0 + 2], as: UTF8.self), radix: 16)
            }
        }
    }

    /// How what is written now differs from what the format is; nothing when it does not.
    ///
    /// There may be more samples than there were, but none of a new kind.
    package func differences(_ samples: [[UInt8]], from format: UInt16) throws -> [String] {
        let file = self.file(of: format)
        let isWanted = ProcessInfo.processInfo.environment["REWRITE"] != nil
        if isWanted, !FileManager.default.fileExists(atPath: file.path) {
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(),
                withIntermediateDirectories: true
            )
            try Data(samples.map { Self.text($0) + "\n" }.joined().utf8).write(to: file)
        }
        let lines = try self.lines(of: format)
        let lost = lines.indices.filter { !samples.contains(lines[$0]) }.map {
            "line \($0 + 1) of \(file.path) is not written any more"
        }
        let kinds = Set(samples.compactMap(\.first)).subtracting(lines.compactMap(\.first))
        let found = lost + kinds.sorted().map { "format \(format) has no kind \($0)" }
        return found.isEmpty
            ? [] : found + ["see \"Change a format\" in Tests/README.md"]
    }

    private static func text(_ bytes: [UInt8]) -> String {
        bytes.map { String(String(0x100 + Int($0), radix: 16).dropFirst()) }.joined()
    }
}
