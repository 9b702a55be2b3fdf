import CommandKit
import OperatingSystem
import UserText

/// A zip archive with the code of a function or a layer, whose size and paths are valid.
struct CodeArchive {
    /// Lambda's limit on unpacked code.
    private static let bytesMax = 250 << 20
    private static let pathBytesMax = 1_024

    private let archive: ZipArchive

    init(_ path: String) throws(InputError) {
        self.archive = try ZipArchive(path: path)
        guard self.archive.members.reduce(0, { $0 + $1.size }) <= Self.bytesMax else {
            throw InputError(path, "unpacks to more than 250 MiB, Lambda's limit", hint: "")
        }
        for member in self.archive.members {
            let bytes = Array(member.name.utf8)
            guard bytes.count <= Self.pathBytesMax, !bytes.contains(0),
                bytes.first != UInt8(ascii: "/"), !Self.split(member.name).contains("..")
            else {
                let name = TextEscaper.escapeForTerminal(member.name, max: 200)
                let message = "has the path '\(name)', which is too long or leaves its folder"
                throw InputError(path, message, hint: "")
            }
        }
    }

    /// Splits a path by bytes, because a slash and a combining mark form one character.
    private static func split(_ path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
            .filter { $0 != "." }
    }

    func hasProgram(_ path: String) -> Bool {
        let parts = Self.split(path)
        return self.archive.members.contains {
            $0.kind != .folder && ($0.permissions ?? 0o755) & 0o100 != 0
                && Self.split($0.name) == parts
        }
    }

    /// Writes the members into a new folder, whose parent must belong to Atoll.
    ///
    /// Links come last, when all folders exist, so nothing is ever written through a link.
    func unpack(into folder: String) throws(ClusterError) {
        var links: [(path: String, target: [UInt8])] = []
        do {
            try Files.createDirectory(folder)
            for member in self.archive.members {
                let parts = Self.split(member.name)
                let path = ([folder] + parts).joined(separator: "/")
                try Self.createFolders(parts, of: member, in: folder)
                switch member.kind {
                case .folder: break
                case .link: links.append((path, try self.archive.read(member)))
                case .file:
                    let mode = mode_t((member.permissions ?? 0o755) | 0o400)
                    try Self.write(try self.archive.read(member), to: path, mode: mode)
                }
            }
            for (path, target) in links
            where symlink(String(decoding: target, as: UTF8.self), path) != 0 {
                throw FileError("create the link", path)
            }
            // Without this file, Node.js would use the module type of the user's project.
            try Files.write(Array("{}".utf8), to: folder + "/../package.json")
        } catch let error as InputError {
            throw ClusterError(error)
        } catch {
            throw ClusterError("\(error)", hint: "Check the archive, and free disk space: df -h .")
        }
    }

    private static func createFolders(
        _ parts: [String],
        of member: ZipArchive.Member,
        in folder: String
    ) throws(FileError) {
        var path = folder
        for part in parts.dropLast(member.kind == .folder ? 0 : 1) {
            path += "/" + part
            guard mkdir(path, 0o755) == 0 || errno == EEXIST else {
                throw FileError("create directory", path)
            }
        }
    }

    private static func write(_ bytes: [UInt8], to path: String, mode: mode_t) throws(FileError) {
        // A later member replaces an earlier one of the same name, which may be read-only.
        unlink(path)
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard file >= 0 else { throw FileError("write", path) }
        defer { close(file) }
        guard Files.write(bytes, to: file), fchmod(file, mode) == 0 else {
            throw FileError("write", path)
        }
    }
}
