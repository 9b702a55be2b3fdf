public import HTTP

/// A body in the coding `aws-chunked`, of which each chunk has a signature of its own.
///
/// ```
/// 400;chunk-signature=HEX⏎DATA⏎ … 0;chunk-signature=HEX⏎⏎
/// ```
public struct ChunkedBody {
    /// Ranges of the request's bytes; the last chunk has no data.
    private(set) var chunks: [(data: Range<Int>, signature: Range<Int>)] = []
    /// The `Content-Encoding` values other than `aws-chunked`.
    private let codings: [UInt8]

    /// The limit on chunks, each of which costs an HMAC.
    ///
    /// The largest body needs half as many at S3's minimum chunk size.
    private static let chunksMax = 4_096
    private static let signaturePrefix = Array(";chunk-signature=".utf8)

    /// Fails if the request is not `aws-chunked` or its chunks are malformed.
    public init?(_ request: HTTPRequest, _ bytes: [UInt8]) {
        guard !request.contentEncoding.isEmpty else { return nil }
        let named = bytes[request.contentEncoding].split { $0 == UInt8(ascii: ",") || $0 == 0x20 }
        let others = named.filter { !$0.elementsEqual("aws-chunked".utf8) }
        guard others.count == named.count - 1 else { return nil }
        self.codings = Array(others.joined(separator: ",".utf8))
        var rest = bytes[request.body]
        while self.chunks.last?.data.isEmpty != true {
            guard self.chunks.count < Self.chunksMax, let chunk = Self.readChunk(&rest) else {
                return nil
            }
            self.chunks.append(chunk)
        }
        guard rest.isEmpty else { return nil }
    }

    private static func readChunk(
        _ rest: inout ArraySlice<UInt8>
    ) -> (data: Range<Int>, signature: Range<Int>)? {
        func readField(_ count: Int, before end: [UInt8]) -> Range<Int>? {
            guard rest.dropFirst(count).starts(with: end) else { return nil }
            defer { rest = rest.dropFirst(count + end.count) }
            return rest.startIndex..<rest.startIndex + count
        }
        let digits = rest.prefix(8).prefix { Unicode.Scalar($0).properties.isASCIIHexDigit }
        guard let size = Int(digits.text, radix: 16),
            readField(digits.count, before: self.signaturePrefix) != nil,
            let signature = readField(64, before: [0x0D, 0x0A]),
            let data = readField(size, before: [0x0D, 0x0A])
        else { return nil }
        return (data, signature)
    }

    /// Returns the request with its chunks joined, for which the signature is no longer valid.
    public func dechunkedRequest(_ request: HTTPRequest, _ bytes: [UInt8]) -> [UInt8] {
        var headers = HTTPHeaderIndex()
        headers.indexHeaders(of: request, in: bytes)
        let framing: [StaticString] = ["content-length", "transfer-encoding", "content-encoding"]
        var out = Array(bytes[request.head.lowerBound..<request.headers.lowerBound])
        bytes.withUnsafeBytes { bytes in
            for line in headers.lines
            where !framing.contains(where: { bytes.matchesHeaderName(.init($0), at: line.name) }) {
                out += bytes.slice(line.name.lowerBound..<line.value.upperBound)
                out += "\r\n".utf8
            }
        }
        if !self.codings.isEmpty {
            out += "Content-Encoding: ".utf8
            out += self.codings + [0x0D, 0x0A]
        }
        out += "Content-Length: \(self.chunks.reduce(0) { $0 + $1.data.count })\r\n\r\n".utf8
        for chunk in self.chunks { out += bytes[chunk.data] }
        return out
    }
}
