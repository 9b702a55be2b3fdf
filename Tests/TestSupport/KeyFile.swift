import Foundation

/// A file of master keys for one test, removed with it.
package final class KeyFile {
    package let path = "/tmp/atoll-keys-\(UUID().uuidString)"

    /// The first key is all of this digit.
    package init(_ digit: Character = "a") { self.write(String(repeating: digit, count: 64)) }

    deinit { unlink(self.path) }

    package func write(_ text: String, mode: UInt32 = 0o600) {
        _ = FileManager.default.createFile(atPath: self.path, contents: Data(text.utf8))
        chmod(self.path, mode)
    }
}
