/// Reads a text file of any size in pieces of UTF-8, without its byte order mark.
///
/// A file whose first piece has CR but no LF gets LF line endings. Otherwise line endings stay as
/// they are, because a quoted value may contain them. UTF-8 is not validated here.
public final class TextStream {
    private static let sampleBytes = 64 << 10

    /// The file's bytes, after decompression.
    public let bytes: ByteStream

    private let name: String
    private var decoder: TextDecoder
    private var start: [UInt8]?
    private var hasCRLineEndings: Bool?
    private var wasLastCR = false
    /// The position of the next character, which only a conversion tracks.
    private var counter = LineCounter()

    /// Opens a file or a pipe; `name` is used in errors.
    ///
    /// With `keepsCR`, even a file without LF keeps its line endings.
    public init(
        path: String,
        name: String,
        encoding: TextEncoding = .detected,
        keepsCR: Bool = false
    ) throws(InputError) {
        self.name = name
        self.hasCRLineEndings = keepsCR ? false : nil
        self.bytes = try ByteStream(path: path, name: name)
        var start: [UInt8] = []
        while start.count < Self.sampleBytes, let piece = try self.bytes.next() { start += piece }
        let (encoding, markBytes) = encoding.detect(fromPrefix: start)
        self.decoder = TextDecoder(encoding)
        self.start = Array(start.dropFirst(markBytes))
    }

    /// Returns the next bytes, at least one, or nil at the end.
    public func next() throws(InputError) -> [UInt8]? {
        while true {
            let piece = self.start == nil ? try self.bytes.next() : self.start.take()
            var (text, failure) = ([UInt8](), String?.none)
            do {
                if let piece {
                    try self.decoder.decode(piece, into: &text)
                } else {
                    try self.decoder.finish()
                }
            } catch { failure = error.message }
            self.convertLineEndings(&text)
            if self.decoder.encoding != .utf8 { self.advancePosition(over: text) }
            if let failure {
                let hint = "The file is damaged, or has another encoding."
                throw InputError(self.name, at: self.counter.position, failure, hint: hint)
            }
            if piece == nil || !text.isEmpty { return piece == nil ? nil : text }
        }
    }

    private func convertLineEndings(_ text: inout [UInt8]) {
        // A final CR may be the first half of CR LF.
        let isCR = self.hasCRLineEndings ?? (!text.contains(0x0A) && text.dropLast().contains(0x0D))
        self.hasCRLineEndings = isCR
        if isCR { text = Self.normalizeLineEndings(text, afterCR: &self.wasLastCR) }
    }

    /// Replaces each CR and each CR LF with LF.
    static func normalizeLineEndings(_ text: [UInt8], afterCR: inout Bool) -> [UInt8] {
        text.compactMap { byte in
            defer { afterCR = byte == 0x0D }
            return byte == 0x0D ? 0x0A : byte == 0x0A && afterCR ? nil : byte
        }
    }

    private func advancePosition(over text: [UInt8]) {
        // A local copy avoids an exclusivity check for each byte.
        var counter = self.counter
        for byte in text { counter.advance(over: byte) }
        self.counter = counter
    }
}
