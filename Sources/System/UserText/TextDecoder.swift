/// Converts a text to UTF-8, one piece at a time.
///
/// UTF-8 passes through unchecked, because an SQL dump may contain binary values.
struct TextDecoder {
    /// A byte sequence that the encoding does not define.
    struct MalformedTextError: Error {
        var message: String
    }

    let encoding: TextEncoding
    /// Whether a byte that a code page does not define becomes the scalar of the same value.
    var keepsUndefinedBytes = false
    /// The bytes of a character that the next piece completes.
    private var pending: [UInt8] = []

    init(_ encoding: TextEncoding) { self.encoding = encoding }

    /// Appends the piece's text to `output`, which after an error ends just before the bad bytes.
    mutating func decode(_ piece: [UInt8], into output: inout [UInt8]) throws(MalformedTextError) {
        switch self.encoding {
        case .detected, .utf8: output = output.isEmpty ? piece : output + piece
        case .codePage(let name, let upperHalf):
            for byte in piece {
                var scalar = byte < 0x80 ? Unicode.Scalar(byte) : upperHalf[Int(byte - 0x80)]
                if scalar == "\u{FFFD}" {
                    guard self.keepsUndefinedBytes else {
                        let hex = TextEscaper.hexadecimal(byte)
                        throw MalformedTextError(message: "\(name) has no byte 0x\(hex)")
                    }
                    scalar = Unicode.Scalar(byte)
                }
                UTF8.encode(scalar) { output.append($0) }
            }
        case .unicode(let width, let isBigEndian):
            let bytes = self.pending + piece
            func codeUnit(at start: Int) -> UInt32 {
                (0..<width).reduce(0) {
                    $0 << 8 | UInt32(bytes[start + (isBigEndian ? $1 : width - 1 - $1)])
                }
            }
            var offset = 0
            while offset + width <= bytes.count {
                var (value, length) = (codeUnit(at: offset), width)
                if width == 2, (0xD800..<0xDC00).contains(value) {
                    guard offset + 4 <= bytes.count else { break }
                    let low = codeUnit(at: offset + 2)
                    if (0xDC00..<0xE000).contains(low) {
                        (value, length) = (0x10000 + (value - 0xD800) << 10 + (low - 0xDC00), 4)
                    }
                }
                guard let scalar = Unicode.Scalar(value) else {
                    throw MalformedTextError(message: "not valid UTF-\(width * 8)")
                }
                UTF8.encode(scalar) { output.append($0) }
                offset += length
            }
            self.pending = Array(bytes[offset...])
        }
    }

    /// Checks that the text does not end inside a character.
    func finish() throws(MalformedTextError) {
        guard self.pending.isEmpty else {
            throw MalformedTextError(message: "ends inside a character")
        }
    }
}

extension TextEncoding {
    /// Converts a whole text to UTF-8, or returns nil if it is malformed.
    ///
    /// With `keepsUndefinedBytes`, a gap in a code page becomes the scalar of the same value.
    public func convertToUTF8(_ bytes: [UInt8], keepsUndefinedBytes: Bool) -> [UInt8]? {
        var decoder = TextDecoder(self)
        decoder.keepsUndefinedBytes = keepsUndefinedBytes
        var text: [UInt8] = []
        do {
            try decoder.decode(bytes, into: &text)
            try decoder.finish()
        } catch { return nil }
        return text
    }
}
