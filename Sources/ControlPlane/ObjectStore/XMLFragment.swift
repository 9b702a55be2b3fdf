/// As much of XML as S3's listings and errors need: elements without attributes, by their names.
public struct XMLFragment {
    private static let entities: [String: UInt32] = [
        "amp": 0x26, "lt": 0x3C, "gt": 0x3E, "quot": 0x22, "apos": 0x27,
    ]

    let bytes: ArraySlice<UInt8>

    public init(_ bytes: [UInt8]) { self.bytes = bytes[...] }
    private init(part: ArraySlice<UInt8>) { self.bytes = part }

    /// Returns the contents of all elements with a name.
    public func elements(named name: String) -> [XMLFragment] {
        var found: [XMLFragment] = []
        var rest = self.bytes
        while let open = rest.firstRange(of: "<\(name)>".utf8),
            let close = rest[open.upperBound...].firstRange(of: "</\(name)>".utf8)
        {
            found.append(XMLFragment(part: rest[open.upperBound..<close.lowerBound]))
            rest = rest[close.upperBound...]
        }
        return found
    }

    /// Returns the decoded text of the first element with a name.
    public func elementText(named name: String) -> String? {
        guard let bytes = self.elements(named: name).first?.bytes else { return nil }
        let parts = bytes.split(separator: UInt8(ascii: "&"), omittingEmptySubsequences: false)
        var text = Array(parts[0])
        for part in parts.dropFirst() {
            let entity = part.prefix { $0 != UInt8(ascii: ";") }
            let name = String(decoding: entity, as: UTF8.self)
            let code =
                Self.entities[name] ?? UInt32(name.dropFirst())
                ?? UInt32(name.dropFirst(2), radix: 16)
            if let scalar = code.flatMap({ Unicode.Scalar($0) }) { text += scalar.utf8 }
            text += part.dropFirst(entity.count + 1)
        }
        return String(decoding: text, as: UTF8.self)
    }
}
