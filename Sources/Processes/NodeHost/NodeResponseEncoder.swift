import DynamoAPI
import NodeCore

extension OperationResponse {
    /// Whether this is a transaction's response, which carries its own item versions.
    fileprivate var isTransaction: Bool {
        switch self {
        case .transactGetItems, .transactWriteItems: true
        default: false
        }
    }
}

/// Encodes an operation's result as an HTTP status, headers and body.
enum NodeResponseEncoder {
    typealias Encoded = (status: UInt16, fields: [UInt8], body: [UInt8])

    /// Encodes a response, or an error if it exceeds `bytesMax` and would break its connection.
    ///
    /// Items are limited by their size as DynamoDB counts it, and their JSON may be sixty times
    /// that.
    static func encode(_ response: OperationOutcome, bytesMax: Int) -> Encoded {
        let encoded = self.encode(response)
        guard encoded.body.count > bytesMax else { return encoded }
        let text =
            "The response would be \(encoded.body.count) bytes of JSON (limit \(bytesMax)); "
            + "request fewer items or attributes at a time"
        return self.encode(.failure(.validation(text)))
    }

    private static func encode(_ reply: OperationOutcome) -> Encoded {
        switch reply {
        case .success(let response, let note):
            // Fast path: few requests need item versions.
            let fields =
                note == nil && !response.isTransaction
                ? [] : VersionHeaders.encodeHeaders(for: response, version: note)
            return (200, fields, ResponseEncoder.encode(response))
        case .failure(let error):
            let fields = VersionHeaders.encodeHeaders(for: error)
            return (UInt16(error.kind.status), fields, ResponseEncoder.encode(error))
        case .relayed(let status, let fields, let body):
            return (status, fields, body)
        case .notLeader:
            return self.encode(.failure(.internalServer))
        }
    }

    static func encodeForPeer(_ response: OperationOutcome) -> ForwardedResponse {
        if case .notLeader(let hint) = response { return .notLeader(hint: hint) }
        let encoded = self.encode(response, bytesMax: FrameFormat.frameMax - (1 << 20))
        return .http(status: encoded.status, fields: encoded.fields, body: encoded.body)
    }
}
