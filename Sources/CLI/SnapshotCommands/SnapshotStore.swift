import CommandKit
import Glibc
import Primitives
import Topology

/// The snapshots that have names in this place, and an unpacked copy of each file that was used.
///
/// ```
/// .atoll/snapshots.d/NAME.tar.zst
/// .atoll/snapshots.d/unpacked/KEY/    while its file is there, and unchanged
/// ```
///
/// The copies lie beside the clusters, for hard links; and not beside the files, where a stranger
/// could bring one along.
struct SnapshotStore {
    /// An unpacked copy.
    struct Copy {
        var path: String
        var manifest: Manifest
        /// It was saved here, so the commands of its triggers are this user's own.
        var isOwn: Bool { Files.exists(self.path + "/own") }
    }

    private static let ending = ".tar.zst"
    /// With its dot no cluster's name.
    private let path = ClusterDirectory.root + "/snapshots.d"
    private var copies: String { self.path + "/unpacked" }

    var names: [String] {
        Files.names(in: self.path).filter { $0.hasSuffix(Self.ending) }
            .map { String($0.dropLast(Self.ending.count)) }
    }

    /// Where the snapshot is, or would be, that a word of the command line means.
    func file(_ word: String) throws(ClusterError) -> SnapshotFile {
        if word.contains("/") || word.contains(".") {
            let path = Files.absolute(word.hasPrefix("./") ? String(word.dropFirst(2)) : word)
            return SnapshotFile(path: Files.withoutLinks(path))
        }
        guard PlainName.isOne(word) else {
            throw ClusterError(
                "\"\(word)\" is not a valid snapshot name",
                hint: "Use up to 64 letters, digits, - and _. A file path must contain a dot or a "
                    + "slash."
            )
        }
        return SnapshotFile(path: "\(self.path)/\(word)\(Self.ending)")
    }

    /// The same of one that must be there.
    func existing(_ word: String) throws(ClusterError) -> SnapshotFile {
        let file = try self.file(word)
        guard Files.exists(file.path) else {
            throw ClusterError(
                "there is no snapshot \(word)"
                    + Suggestion.clause(for: word, among: self.names, otherwise: ""),
                hint: "\"atoll snapshots\" lists the names. A file path must contain a dot or a "
                    + "slash."
            )
        }
        return file
    }

    func prepare() throws(ClusterError) { try attempt { try Files.createDirectory(self.copies) } }

    /// The unpacked copy of a file, which is made if there is no whole one.
    func copy(of file: SnapshotFile, tell: (Manifest) -> Void) throws(ClusterError) -> Copy {
        let path = self.copies + "/" + Self.key(file.path)
        let line = (try? Files.read(path + "/" + Manifest.fileName)) ?? []
        // It is not synced, so a machine that went down may have lost any of its bytes.
        let boot = Array(ProcessTable.boot.utf8)
        let isTrusted = (try? Files.read(path + "/boot")) == boot
        if let manifest = try? Manifest(line, of: file.path),
            manifest.flaw(in: path, byChecksums: !isTrusted) == nil
        {
            if !isTrusted { try? Files.write(boot, to: path + "/boot") }
            try manifest.checkFormat(of: file.path)
            return Copy(path: path, manifest: manifest)
        }
        try attempt { try Files.remove(path) }
        let scratch = try Scratch(in: self.path + "/staging")
        let manifest = try file.unpack(into: scratch.path, tell: tell)
        try self.keep(scratch.path, of: file, isOwn: false)
        return Copy(path: path, manifest: manifest)
    }

    /// Takes a folder for the unpacked copy of a file.
    func keep(_ folder: String, of file: SnapshotFile, isOwn: Bool) throws(ClusterError) {
        let path = self.copies + "/" + Self.key(file.path)
        self.tidy()
        try self.prepare()
        try attempt {
            try Files.write(Array(file.path.utf8), to: folder + "/source")
            try Files.write(Array(ProcessTable.boot.utf8), to: folder + "/boot")
            if isOwn { try Files.write([], to: folder + "/own") }
            // Somebody else may have unpacked it meanwhile.
            if rename(folder, path) != 0, errno != ENOTEMPTY { throw FileError("write", path) }
        }
    }

    /// Deletes the copies of files that are gone or changed.
    func tidy() {
        for key in Files.names(in: self.copies) {
            let source = (try? Files.read("\(self.copies)/\(key)/source")) ?? []
            guard Self.key(String(decoding: source, as: UTF8.self)) != key else { continue }
            // What stays only takes room.
            try? Files.remove(self.copies + "/" + key)
        }
    }

    private static func key(_ path: String) -> String {
        "\(Files.inode(path) ?? ""):\(Files.size(path)):\(Files.modified(path))"
    }
}
