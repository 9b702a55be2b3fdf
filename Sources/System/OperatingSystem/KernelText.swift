/// Splits the text of the files in `/proc` and `/sys`.
package enum KernelText {
    /// Returns the words that follow `label` on the first line that starts with it.
    package static func words(in bytes: [UInt8], after label: String = "") -> [String] {
        let line = bytes.split(separator: 0x0A).first { $0.starts(with: label.utf8) } ?? []
        return line.dropFirst(label.utf8.count).split { $0 == 0x20 || $0 == 0x09 }
            .map { String(decoding: $0, as: UTF8.self) }
    }

    /// Returns null-terminated strings, including empty ones; the last may lack its terminator.
    package static func strings(in bytes: [UInt8]) -> [String] {
        var parts = bytes.split(separator: 0, omittingEmptySubsequences: false)
        if parts.last?.isEmpty == true { parts.removeLast() }
        return parts.map { String(decoding: $0, as: UTF8.self) }
    }

    static func words(inFile path: String, after label: String = "") -> [String] {
        self.words(in: readFileBytes(path) ?? [], after: label)
    }
}
