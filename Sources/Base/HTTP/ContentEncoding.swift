/// How a response's body may be compressed.
public enum ContentEncoding: Equatable, Sendable {
    case gzip
    /// zlib's format, which HTTP calls deflate.
    case deflate

    /// The size below which DynamoDB sends responses uncompressed, per ScyllaDB's
    /// test_compressed_response.py.
    public static let bytesMin = 4_096

    public var name: String {
        switch self {
        case .gzip: "gzip"
        case .deflate: "deflate"
        }
    }

    /// Returns the encoding that an `Accept-Encoding` header prefers, if any.
    ///
    /// The highest weight wins. On a tie, the first named coding wins, and named codings beat `*`.
    /// As in DynamoDB, the weight of `identity` is ignored.
    public static func negotiate(_ bytes: [UInt8], acceptEncoding value: Range<Int>)
        -> ContentEncoding?
    {
        var named: [(encoding: ContentEncoding, weight: Double)] = []
        var anyWeight: Double?
        HTTPSyntax.forEachListElement(bytes, in: value) { element in
            let parts = bytes[element].split(separator: UInt8(ascii: ";"), maxSplits: 1)
            guard let first = parts.first else { return }
            var name = first.indices
            while let last = name.last, bytes[last] <= 0x20 { name.removeLast() }
            let weight = parts.count > 1 ? self.parseQValue(parts[1]) : 1
            if HTTPSyntax.equalsIgnoringCase(bytes, name, "gzip") {
                named.append((.gzip, weight))
            } else if HTTPSyntax.equalsIgnoringCase(bytes, name, "deflate") {
                named.append((.deflate, weight))
            } else if HTTPSyntax.equalsIgnoringCase(bytes, name, "*") {
                anyWeight = weight
            }
        }
        if let anyWeight {
            for encoding in [ContentEncoding.gzip, .deflate]
            where !named.contains(where: { $0.encoding == encoding }) {
                named.append((encoding, anyWeight))
            }
        }
        var best: (encoding: ContentEncoding, weight: Double)?
        for candidate in named where candidate.weight > best?.weight ?? 0 { best = candidate }
        return best?.encoding
    }

    /// Returns the first `q=` value, capped at 1; as in DynamoDB, an invalid value counts as 1.
    private static func parseQValue(_ parameters: ArraySlice<UInt8>) -> Double {
        for start in parameters.indices.dropLast()
        where parameters[start] | 0x20 == UInt8(ascii: "q")
            && parameters[start + 1] == UInt8(ascii: "=")
        {
            let text = parameters[(start + 2)...].prefix { $0 != UInt8(ascii: ";") }
            let number = String(decoding: text, as: UTF8.self)
            let trimmed = number.drop { $0 == " " }.split(separator: " ", maxSplits: 1)
            guard trimmed.count == 1, let weight = Double(trimmed[0]) else { return 1 }
            return min(weight, 1)
        }
        return 1
    }
}
