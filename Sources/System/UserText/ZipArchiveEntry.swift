import OperatingSystem

/// A file in a zip archive, as the central directory describes it (APPNOTE.TXT, 4.3).
///
/// Zip and gzip share the deflate format and the checksum. ``ByteStream`` therefore wraps the
/// member as gzip, and zlib decompresses and verifies it.
struct ZipArchiveEntry {
    static let gzipHeader: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 0xFF]
    static let storedBlockBytes = 0xFFFF

    private static let directoryBytesMax = 1 << 20

    let name: String
    /// The member's bytes in the archive.
    let range: Range<Int>
    /// Whether the member is not compressed, so that its pieces need
    /// ``makeStoredDeflateBlock(_:isLast:)``.
    let isStored: Bool
    let gzipTrailer: [UInt8]

    /// Wraps uncompressed bytes as a deflate block (RFC 1951, 3.2.4).
    static func makeStoredDeflateBlock(_ bytes: [UInt8], isLast: Bool = false) -> [UInt8] {
        let length = [UInt8(bytes.count & 0xFF), UInt8(bytes.count >> 8)]
        return [isLast ? 1 : 0] + length + length.map { ~$0 } + bytes
    }

    init(onlyFileIn file: Int32, name: String) throws(InputError) {
        let unzip = "Unpack it first: unzip \(TextEscaper.quoteForShell(name))"
        let unsupported = InputError(
            name,
            "is a zip archive that is damaged, encrypted, over 4 GB or not compressed with deflate",
            hint: unzip
        )
        guard let entries = Self.readCentralDirectory(of: file, bytesMax: Self.directoryBytesMax)
        else { throw unsupported }
        if entries.contains(where: { ["xl/workbook.xml", "content.xml"].contains($0.name) }) {
            throw InputError(name, "is a spreadsheet", hint: "Save the sheet as CSV.")
        }
        let files = entries.filter { !$0.name.hasSuffix("/") && !$0.name.hasPrefix("__MACOSX/") }
        guard files.count == 1, let (member, header) = files.first else {
            throw InputError(name, "is a zip archive of \(files.count) files, not one", hint: unzip)
        }
        guard let entry = Self(member, header: header, in: file) else { throw unsupported }
        self = entry
    }

    /// Returns nil if the entry is damaged, encrypted, over 4 GB or not compressed with deflate.
    init?(_ member: String, header: [UInt8], in file: Int32) {
        let (method, start) = (
            header.readLittleEndian(at: 10, length: 2), header.readLittleEndian(at: 42, length: 4)
        )
        let local = Self.read(file, at: start, count: 30)
        let isEncrypted = header.readLittleEndian(at: 8, length: 2) & 1 != 0
        let isZip64 = [20, 24].contains {
            header.readLittleEndian(at: $0, length: 4) == 0xFFFF_FFFF
        }
        guard local.count == 30, !isEncrypted, !isZip64, method == 0 || method == 8 else {
            return nil
        }
        let data =
            start + 30 + local.readLittleEndian(at: 26, length: 2)
            + local.readLittleEndian(at: 28, length: 2)
        self.name = member
        self.range = data..<data + header.readLittleEndian(at: 20, length: 4)
        self.isStored = method == 0
        self.gzipTrailer =
            (method == 0 ? Self.makeStoredDeflateBlock([], isLast: true) : []) + header[16..<20]
            + header[24..<28]
    }

    /// Returns the name and the fixed part of each entry, or nil if the directory is damaged.
    static func readCentralDirectory(of file: Int32, bytesMax: Int)
        -> [(name: String, header: [UInt8])]?
    {
        let size = Int(lseek(file, 0, SEEK_END))
        let tail = self.read(file, at: max(0, size - 22 - 0xFFFF), count: 22 + 0xFFFF)
        let end = tail.indices.dropLast(21).last {
            tail.readLittleEndian(at: $0, length: 4) == 0x0605_4B50
        }
        guard let end, tail.readLittleEndian(at: end + 12, length: 4) <= bytesMax
        else { return nil }
        let bytes = self.read(
            file,
            at: tail.readLittleEndian(at: end + 16, length: 4),
            count: tail.readLittleEndian(at: end + 12, length: 4)
        )
        var (entries, offset) = ([(name: String, header: [UInt8])](), 0)
        while offset + 46 <= bytes.count,
            bytes.readLittleEndian(at: offset, length: 4) == 0x0201_4B50
        {
            let header = Array(bytes[offset..<offset + 46])
            let name = bytes[(offset + 46)...].prefix(header.readLittleEndian(at: 28, length: 2))
            entries.append((String(decoding: name, as: UTF8.self), header))
            offset +=
                46 + header.readLittleEndian(at: 28, length: 2)
                + header.readLittleEndian(at: 30, length: 2)
                + header.readLittleEndian(at: 32, length: 2)
        }
        return entries.count == tail.readLittleEndian(at: end + 10, length: 2) ? entries : nil
    }

    static func read(_ file: Int32, at offset: Int, count: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let read = pread(file, &bytes, count, off_t(offset))
        return Array(bytes.prefix(max(0, read)))
    }
}

extension [UInt8] {
    /// Reads a little-endian number of `length` bytes.
    func readLittleEndian(at offset: Int, length: Int) -> Int {
        self[offset..<offset + length].reversed().reduce(0) { $0 << 8 | Int($1) }
    }
}
