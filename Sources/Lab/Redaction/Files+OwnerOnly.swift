public import CommandKit
import OperatingSystem

extension Files {
    /// Writes a file that can hold an application's data, which only its owner may read.
    public static func writeForOwner(_ bytes: [UInt8], to path: String) throws(FileError) {
        try self.write(bytes, to: path)
        // The owner's call fails only on a file system that has no modes.
        chmod(path, 0o600)
    }
}
