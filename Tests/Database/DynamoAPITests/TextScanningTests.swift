import HTTP
import JSON
import Testing

/// The scanners read 1, 16 or 64 bytes at a time, so each test puts a byte at every offset.
@Suite("Vectorized text scanning") struct TextScanningTests {
    static let lengths = [1, 15, 16, 17, 64, 127, 128, 211]

    static func text(length: Int, with part: [UInt8], at offset: Int) -> [UInt8] {
        var text = [UInt8](repeating: UInt8(ascii: "a"), count: length)
        text.replaceSubrange(offset...offset, with: part)
        return text
    }

    static func isAccepted(header: [UInt8]) -> Bool {
        var parser = RequestParser()
        parser.append(bytes("GET / HTTP/1.1\r\nHost: h\r\n") + header + bytes("\r\n\r\n"))
        return (try? parser.next()) != nil
    }

    @Test("a forbidden byte is found anywhere in a header", arguments: lengths)
    func headers(length: Int) {
        let (inNames, inValues) = (bytes("AZz-0_`"), bytes("\t @[{\u{FF}"))
        let forbidden = bytes("\0\r\u{1F}\u{7F}")
        for offset in 0..<length {
            for byte in inNames + inValues + forbidden {
                let text = Self.text(length: length, with: [byte], at: offset)
                let isName = Self.isAccepted(header: text + bytes(": v"))
                let isValue = Self.isAccepted(header: bytes("n:") + text)
                #expect(isName == inNames.contains(byte), "\(byte) at \(offset)")
                #expect(isValue != forbidden.contains(byte), "\(byte) at \(offset)")
            }
        }
    }

    @Test("an escape is written and read anywhere in a JSON string", arguments: lengths)
    func strings(length: Int) {
        let pairs = [("\"", "\\\""), ("\\", "\\\\"), ("\u{1F}", "\\u001f"), ("é", "é"), (" ", " ")]
        let quote = bytes("\"")
        for offset in 0..<length {
            for (plain, escaped) in pairs {
                let text = Self.text(length: length, with: bytes(plain), at: offset)
                let json =
                    quote + Self.text(length: length, with: bytes(escaped), at: offset) + quote
                var writer = JSONWriter()
                writer.writeString(text)
                let written = writer.bytes
                #expect(written == json)
                #expect(Self.readString(json) == text)
            }
            for byte: UInt8 in [0x1F, 0x80, 0xFF] {
                let json = quote + Self.text(length: length, with: [byte], at: offset) + quote
                #expect(Self.readString(json) == nil)
            }
        }
    }

    static func readString(_ json: [UInt8]) -> [UInt8]? {
        json.withUnsafeBufferPointer {
            var reader = JSONReader($0)
            guard let span = try? reader.readString() else { return nil }
            return reader.bytes(of: span)
        }
    }
}
