import Compression
import DynamoAPI
import HTTP

/// Decodes compressed request bodies.
extension NodeHTTPServer {
    /// Returns a buffer with the request's target followed by its decompressed body.
    ///
    /// An unknown coding and a damaged body are internal errors, as in DynamoDB (see ScyllaDB's
    /// test_compressed_request.py). An oversized body is a validation error, so that SDKs do not
    /// send it again.
    static func decompressRequest(
        _ request: HTTPRequest,
        bytes: [UInt8]
    ) throws(ServiceError) -> (bytes: [UInt8], target: Range<Int>, body: Range<Int>) {
        var joined = Array(bytes[request.operation])
        let (start, limit) = (joined.count, Inflater.requestBytesMax)
        do throws(CompressionError) {
            joined += try Inflater.decodeRequestBody(
                bytes[request.body],
                coding: bytes[request.contentEncoding]
            )
        } catch {
            let cause =
                switch error {
                case .malformed: "is damaged, or does not match its Content-Encoding"
                case .unknownCoding: "has a Content-Encoding other than gzip, deflate or identity"
                case .tooLarge:
                    "exceeds \(limit) bytes after decompression, or \(Inflater.membersMax) gzip "
                        + "members; send smaller requests"
                }
            let kind: ServiceError.Kind = error == .tooLarge ? .validation : .internalServer
            throw ServiceError(kind, "The request body \(cause)")
        }
        return (joined, 0..<start, start..<joined.count)
    }
}
