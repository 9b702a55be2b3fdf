public import JSON
import OperatingSystem

/// The largest size of one kind of file, after decompression.
public struct FileSizeLimit: Equatable, Sendable {
    /// The kind of file, with its article: "a template".
    public var subject: String
    public var mebibytes: Int

    public init(_ subject: String, mebibytes: Int) {
        self.subject = subject
        self.mebibytes = mebibytes
    }

    public var bytes: Int { self.mebibytes << 20 }
}

/// A whole text file that a user provides, as valid UTF-8 with LF line endings.
public struct TextFile: Equatable, Sendable {
    /// The file's name as the user gave it.
    public let name: String
    public let bytes: [UInt8]

    /// Reads a file, a pipe or a built-in file.
    ///
    /// `encoding` is nil for a command without `--encoding`, so that no hint recommends it.
    public init(
        _ path: String,
        limit: FileSizeLimit,
        encoding: TextEncoding? = nil
    ) throws(InputError) {
        if let bytes = BuiltInFiles.bytes(at: path) {
            try self.init(name: path, utf8: bytes)
            return
        }
        let tooLarge = InputError(
            path,
            "is too large: \(limit.subject) may have at most \(limit.mebibytes) MiB",
            hint: "Check that this is the right file."
        )
        // UTF-16 takes at most twice the space of UTF-8.
        var status = stat()
        if stat(path, &status) == 0, status.st_size > 2 * limit.bytes + 2 { throw tooLarge }
        let stream = try TextStream(path: path, name: path, encoding: encoding ?? .detected)
        var bytes: [UInt8] = []
        while let piece = try stream.next() {
            bytes += piece
            guard bytes.count <= limit.bytes else { throw tooLarge }
        }
        try self.init(name: path, utf8: bytes, hasEncodingOption: encoding != nil)
    }

    /// Validates text that is already in memory, and converts its line endings.
    public init(name: String, utf8: [UInt8], hasEncodingOption: Bool = false) throws(InputError) {
        var afterCR = false
        self.name = name
        self.bytes =
            utf8.contains(0x0D) ? TextStream.normalizeLineEndings(utf8, afterCR: &afterCR) : utf8
        if let offset = Self.firstInvalidUTF8(in: self.bytes) {
            throw self.makeError(
                at: offset,
                "not valid UTF-8 (byte 0x\(TextEscaper.hexadecimal(self.bytes[offset])))",
                hint: TextEncoding.conversionHint(for: name, hasOption: hasEncodingOption)
            )
        }
    }

    public var text: String { String(decoding: self.bytes, as: UTF8.self) }

    /// Parses the file as one JSON value.
    public func parseJSON() throws(InputError) -> JSONValue {
        do { return try JSONValue(parsing: self.bytes) } catch {
            throw InputError(self.name, error, in: self.bytes)
        }
    }

    /// Returns an error at a byte of the text.
    public func makeError(at offset: Int, _ message: String, hint: String = "") -> InputError {
        InputError(self.name, at: TextPosition(offset: offset, in: self.bytes), message, hint: hint)
    }

    /// Returns the offset of the first byte that does not begin a valid UTF-8 sequence.
    public static func firstInvalidUTF8(in bytes: [UInt8]) -> Int? {
        if String(validating: bytes, as: UTF8.self) != nil { return nil }
        var (parser, iterator, offset) = (UTF8.ForwardParser(), bytes.makeIterator(), 0)
        while case .valid(let scalar) = parser.parseScalar(from: &iterator) {
            offset += scalar.count
        }
        return offset
    }
}
