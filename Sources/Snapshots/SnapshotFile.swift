import CommandKit
import Fleet
import Glibc
import HTTP

/// A snapshot as one file: a tar archive of its manifest, and of what that lists in its order.
///
/// `tar` never makes a file here: it prints the members one after the other, and the manifest tells
/// where each goes. So no name, link, device or mode in an archive means anything.
struct SnapshotFile {
    /// Absolute.
    let path: String

    /// Packs a copy of a cluster, and replaces the file in one step.
    func pack(_ root: String, _ manifest: Manifest) throws(ClusterError) {
        let (list, packed) = (root + "/members", root + "/packed")
        let members = [Manifest.fileName] + manifest.folders + manifest.files.map(\.path)
        try attempt {
            let line = manifest.json.serialized() + [0x0A]
            try Files.write(line, to: root + "/" + Manifest.fileName)
            try Files.write(members.flatMap { Array($0.utf8) + [0] }, to: list)
        }
        let tar = try Tar([
            "--create", "--file", packed, "--directory", root, "--owner=0", "--group=0",
            "--numeric-owner", "--warning=no-file-changed", "--no-recursion", "--null",
            "--files-from", list,
        ])
        if let complaint = try tar.end() {
            throw ClusterError("cannot write \(self.path): \(complaint)", hint: "")
        }
        let beside = "\(self.path).\(getpid())"
        defer { for path in [list, packed, beside] { unlink(path) } }
        try attempt {
            if link(packed, beside) != 0 {
                try FileTree.copy(packed, bytes: Files.size(packed), to: beside)
            }
            let file = open(beside, O_RDONLY | O_CLOEXEC)
            defer { close(file) }
            guard fsync(file) == 0 else { throw FileError("write", self.path) }
            try Files.move(beside, to: self.path)
        }
    }

    /// Reads no more than the beginning.
    func manifest() throws(ClusterError) -> Manifest { try self.begin().manifest }

    /// Makes all files in an empty folder, and checks them.
    func unpack(into root: String, tell: (Manifest) -> Void) throws(ClusterError) -> Manifest {
        let (tar, manifest) = try self.begin()
        try manifest.checkFormat(of: self.path)
        var disk = statvfs()
        if statvfs(root, &disk) == 0, UInt(manifest.bytes) > disk.f_bavail * disk.f_frsize {
            throw ClusterError(
                "not enough disk space to unpack \(self.path): it needs "
                    + "\(Figures.bytes(UInt64(manifest.bytes)))",
                hint: "Free some space in \(ClusterDirectory.root), or set ATOLL_DIR to another "
                    + "directory."
            )
        }
        tell(manifest)
        try attempt {
            for folder in manifest.folders { try Files.createDirectory(root + "/" + folder) }
            for file in manifest.files {
                let path = root + "/" + file.path
                if let first = file.sameAs {
                    if link(root + "/" + first, path) != 0 { throw FileError("write", path) }
                    continue
                }
                let isWhole = try FileTree.make(path, bytes: file.bytes) {
                    Int(fread($0, 1, $1, tar.output))
                }
                guard isWhole else {
                    throw ClusterError.damaged(self.path, "the file is truncated")
                }
            }
            let line = manifest.json.serialized()
            try Files.write(line, to: root + "/" + Manifest.fileName)
        }
        guard fgetc(tar.output) == EOF else {
            throw .damaged(self.path, "it contains more data than its manifest lists")
        }
        if let complaint = try tar.end() { throw .damaged(self.path, complaint) }
        if let flaw = manifest.flaw(in: root, byChecksums: true) {
            throw .damaged(self.path, "\(CellText.line(flaw)) does not match its checksum")
        }
        return manifest
    }

    private func begin() throws(ClusterError) -> (tar: Tar, manifest: Manifest) {
        guard access(self.path, R_OK) == 0 else {
            throw ClusterError(file: FileError("read", self.path))
        }
        let tar = try Tar(["--extract", "--to-stdout", "--file", self.path])
        var line: [UInt8] = []
        while line.count < Manifest.bytesMax, line.first ?? 0x7B == 0x7B {
            let byte = fgetc(tar.output)
            guard byte != 0x0A else { return (tar, try Manifest(line, of: self.path)) }
            guard byte != EOF else {
                _ = try tar.end()
                break
            }
            line.append(UInt8(byte))
        }
        throw .foreign(self.path)
    }
}
