public import JSON

extension InputError {
    /// Locates and explains an error in a JSON text whose first line has the number `firstLine`.
    public init(_ name: String, _ error: JSONError, in text: [UInt8], firstLine: Int = 1) {
        var (offset, cause) = (min(error.offset, text.count), error.reason.rawValue)
        let isSpace = { (byte: UInt8) in " \t\r\n".utf8.contains(byte) }
        let rest = text[offset...].drop(while: isSpace)
        let previous = text[..<offset].lastIndex { !isSpace($0) }
        if error.reason == .duplicateName,
            let member = Self.findDuplicateMember(in: text, at: offset)
        {
            offset = member.offset
            cause =
                "the member \"\(TextEscaper.escapeForTerminal(member.name, max: 60))\" "
                + "appears twice"
        } else if error.reason == .unexpectedByte || error.reason == .trailingBytes {
            if let previous, text[previous] == UInt8(ascii: ","),
                rest.first.map("]}".utf8.contains) == true
            {
                (offset, cause) = (previous, "a comma follows the last element")
            } else if rest.starts(with: "//".utf8) || rest.starts(with: "/*".utf8) {
                cause = "JSON has no comments"
            } else if !rest.isEmpty {
                let found = String(decoding: rest.prefix { $0 != 0x0A }.prefix(80), as: UTF8.self)
                cause += " at " + TextEscaper.escapeForTerminal(found, max: 20)
            }
        }
        let position = TextPosition(offset: offset, in: text, firstLine: firstLine)
        self.init(name, at: position, "invalid JSON: " + cause, hint: "")
    }

    /// Finds the second occurrence of a name in the object that begins at `start`.
    private static func findDuplicateMember(
        in text: [UInt8],
        at start: Int
    ) -> (name: String, offset: Int)? {
        text[start...].withUnsafeBufferPointer { buffer in
            var (reader, names) = (JSONReader(buffer), Set<[UInt8]>())
            guard (try? reader.beginObject()) != nil else { return nil }
            var end = reader.offset
            while let name = (try? reader.nextName()).map({ reader.decodeString($0) }) {
                if !names.insert(Array(name.utf8)).inserted {
                    return (name, text[(start + end)...].firstIndex(of: 0x22) ?? start)
                }
                guard (try? JSONValue(reading: &reader)) != nil else { break }
                end = reader.offset
            }
            return nil
        }
    }
}
