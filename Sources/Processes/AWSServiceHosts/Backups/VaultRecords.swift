import BackupService
import CommandKit
import JSON
import Primitives

/// Reads and writes `record.json`, the copy of an index entry in each backup's or archive's folder.
struct VaultRecords {
    /// A record holds one table description.
    private static let bytesMax = 4 << 20

    let vault: String
    let isSynced: Bool

    private static func path(in folder: String) -> String { folder + "/record.json" }

    /// Returns every backup and archive folder in the vault, with its record if that is readable.
    func scan() -> [VaultEntry] {
        var entries: [VaultEntry] = []
        for region in Files.names(in: self.vault) where PlainName.isOne(region) {
            for kind in VaultEntry.Kind.allCases {
                let parent = "\(self.vault)/\(region)/\(kind.rawValue)"
                for name in Files.names(in: parent) {
                    guard let id = UInt64(name), String(id) == name else { continue }
                    let record = Self.read(Self.path(in: parent + "/" + name))
                    entries.append(VaultEntry(kind, id: id, region: region, record: record))
                }
            }
        }
        return entries
    }

    private static func read(_ path: String) -> JSONValue? {
        guard (1...self.bytesMax).contains(Files.size(path)) else { return nil }
        return try? JSONValue(parsing: Files.read(path))
    }

    /// Writes a folder's record, unless the folder is gone or already has that record.
    func write(_ record: JSONValue, in folder: String) throws(FileError) {
        let path = Self.path(in: folder)
        guard Files.isDirectory(folder), Self.read(path) != record else { return }
        guard self.isSynced else { return try Files.write(record.serialized(), to: path) }
        try Files.keep(record.serialized(), in: path)
    }
}
