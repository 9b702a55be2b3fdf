import Compression
import OperatingSystem

/// Reads a file in pieces, and decompresses it if its first bytes show gzip, zstd or zip.
public final class ByteStream {
    private static let pieceBytes = 256 << 10

    /// Formats that are recognized only to name the program that unpacks them.
    private static let otherArchives: [(signature: [UInt8], name: String, command: String)] = [
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0], "xz", "xz -dk"),
        ([0x04, 0x22, 0x4D, 0x18], "LZ4", "lz4 -d"),
        ([0x37, 0x7A, 0xBC, 0xAF, 0x27, 0x1C], "7-Zip", "7z x"),
    ]

    /// The name of the file inside a zip archive.
    public private(set) var memberName: String?
    public private(set) var isCompressed = false

    private let name: String
    private let file: Int32
    private var decompressor: Decompressor?
    /// The bytes that were read to recognize the format.
    private var start: [UInt8] = []
    /// The number of bytes left to read, which only a zip member limits.
    private var remaining = Int.max
    /// The bytes that follow the file's, so that a zip member forms a gzip stream.
    private var trailer: [UInt8] = []
    private var isStored = false

    /// Opens a file or a pipe; `name` is used in errors.
    public init(path: String, name: String) throws(InputError) {
        self.name = name
        self.file = open(path, O_RDONLY | O_CLOEXEC)
        guard self.file >= 0 else { throw InputError(cannotRead: name) }
        let start = try self.read()
        let isBzip2 = start.starts(with: "BZh".utf8) && start.dropFirst(4).starts(with: "1AY&".utf8)
        let other = Self.otherArchives.first { start.starts(with: $0.signature) }
        if let (format, command) = isBzip2 ? ("bzip2", "bzip2 -dk") : other.map({ ($1, $2) }) {
            throw InputError(
                name,
                "is compressed with \(format); Atoll reads gzip, zstd and zip",
                hint: "Unpack it first: \(command) \(TextEscaper.quoteForShell(name))"
            )
        }
        self.start = start
        if start.starts(with: [0x1F, 0x8B]) {
            self.decompressor = Decompressor(.gzip)
        } else if start.starts(with: [0x28, 0xB5, 0x2F, 0xFD]) {
            self.decompressor = Decompressor(.zstd)
        } else if start.starts(with: [0x50, 0x4B, 3, 4]) {
            let member = try ZipArchiveEntry(onlyFileIn: self.file, name: name)
            lseek(self.file, off_t(member.range.lowerBound), SEEK_SET)
            (self.start, self.trailer) = (ZipArchiveEntry.gzipHeader, member.gzipTrailer)
            (self.memberName, self.remaining) = (member.name, member.range.count)
            self.isStored = member.isStored
            self.decompressor = Decompressor(.gzip)
        }
        self.isCompressed = self.decompressor != nil
    }

    deinit { if self.file >= 0 { close(self.file) } }

    /// Returns the next bytes, at least one, or nil at the end.
    public func next() throws(InputError) -> [UInt8]? {
        guard let decompressor = self.decompressor else { return try self.nextRawChunk() }
        while true {
            do {
                if let piece = try decompressor.nextChunk() { return piece }
            } catch { throw self.damaged }
            guard let piece = try self.nextRawChunk() else { break }
            decompressor.append(piece)
        }
        do { try decompressor.finish() } catch { throw self.damaged }
        return nil
    }

    private var damaged: InputError {
        InputError(
            self.name,
            "cannot be decompressed: it is damaged or truncated",
            hint: "Copy or download it again."
        )
    }

    /// Returns the next bytes before decompression.
    private func nextRawChunk() throws(InputError) -> [UInt8]? {
        var piece: [UInt8] = []
        swap(&piece, &self.start)
        if piece.isEmpty {
            piece = try self.read(
                max: self.isStored ? ZipArchiveEntry.storedBlockBytes : Self.pieceBytes
            )
            if self.isStored, !piece.isEmpty {
                piece = ZipArchiveEntry.makeStoredDeflateBlock(piece)
            }
        }
        if piece.isEmpty { swap(&piece, &self.trailer) }
        return piece.isEmpty ? nil : piece
    }

    /// Reads until the piece is full or the file ends, since a pipe delivers less at a time.
    private func read(max: Int = pieceBytes) throws(InputError) -> [UInt8] {
        let (wanted, file) = (min(max, self.remaining), self.file)
        var last = 0
        let piece = [UInt8](unsafeUninitializedCapacity: wanted) { buffer, filled in
            while filled < wanted {
                last = OperatingSystem.read(
                    file,
                    buffer.baseAddress?.advanced(by: filled),
                    wanted - filled
                )
                guard last > 0 else { return }
                filled += last
            }
        }
        guard last >= 0 else { throw InputError(cannotRead: self.name) }
        self.remaining = piece.count < wanted ? 0 : self.remaining - wanted
        return piece
    }
}
