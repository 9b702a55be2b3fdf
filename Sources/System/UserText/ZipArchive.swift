import Compression
import OperatingSystem
import Primitives

/// An open zip archive with any number of members.
public final class ZipArchive {
    /// A file, a folder or a symbolic link.
    public struct Member {
        public enum Kind: Sendable { case file, folder, link }

        public let name: String
        public let kind: Kind
        /// The size after decompression, which ``ZipArchive/read(_:)`` enforces.
        public let size: Int
        /// The permission bits; nil if the archive has none.
        public let permissions: Int?
        fileprivate let header: [UInt8]

        fileprivate init(name: String, header: [UInt8]) {
            // Only an archive made on Unix or macOS has modes (APPNOTE.TXT, 4.4.2).
            let mode = [3, 19].contains(header[5]) ? header.readLittleEndian(at: 40, length: 2) : 0
            self.name = name
            self.kind = name.hasSuffix("/") ? .folder : mode & 0o170000 == 0o120000 ? .link : .file
            self.size = header.readLittleEndian(at: 24, length: 4)
            self.permissions = mode & 0o777 == 0 ? nil : mode & 0o777
            self.header = header
        }
    }

    private static let directoryBytesMax = 32 << 20

    public let members: [Member]
    private let path: String
    private let file: Int32

    /// Reads the list of members; the format limits it to 65,535.
    public init(path: String) throws(InputError) {
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { throw InputError(cannotRead: path) }
        let bytesMax = Self.directoryBytesMax
        guard let entries = ZipArchiveEntry.readCentralDirectory(of: file, bytesMax: bytesMax)
        else {
            close(file)
            let message = "is no zip archive, is damaged, or has more than 65,535 files"
            throw InputError(path, message, hint: "")
        }
        (self.path, self.file) = (path, file)
        self.members = entries.map { Member(name: $0.name, header: $0.header) }
    }

    deinit { close(self.file) }

    /// Returns a member's content, or a link's target, after verifying its size and checksum.
    public func read(_ member: Member) throws(InputError) -> [UInt8] {
        // Deflate adds far less than half to data that it cannot compress.
        if let entry = ZipArchiveEntry(member.name, header: member.header, in: self.file),
            entry.range.count <= member.size * 3 / 2 + 1_024
        {
            let (start, count) = (entry.range.lowerBound, entry.range.count)
            let data = ZipArchiveEntry.read(self.file, at: start, count: count)
            let bytes =
                entry.isStored
                ? data
                : try? Inflater.decompressGzip(
                    (ZipArchiveEntry.gzipHeader + data + entry.gzipTrailer)[...],
                    limit: member.size
                )
            if let bytes, bytes.count == member.size,
                CRC32.checksum(bytes) == member.header.readLittleEndian(at: 16, length: 4)
            {
                return bytes
            }
        }
        throw InputError(
            self.path,
            "has a file, \(TextEscaper.escapeForTerminal(member.name, max: 200)), that is damaged, "
                + "encrypted or not compressed with deflate",
            hint: "Create the archive again."
        )
    }
}
