import DynamoAPI
import NodeCore

extension OperationResponse {
    /// Transactions carry their notes of versions themselves.
    fileprivate var isOfTransaction: Bool {
        switch self {
        case .transactGetItems, .transactWriteItems: true
        default: false
        }
    }
}

/// Turns answers into HTTP status and body.
enum AnswerEncoder {
    typealias Encoded = (status: UInt16, fields: [UInt8], body: [UInt8])

    /// An answer that is too long for its way becomes an error: it would end its connection.
    ///
    /// Items are bounded as the service counts them, and their JSON may be sixty times that.
    static func encode(_ answer: Answer, bytesMax: Int) -> Encoded {
        let encoded = self.encode(answer)
        guard encoded.body.count > bytesMax else { return encoded }
        let text =
            "The response would be \(encoded.body.count) bytes of JSON (limit \(bytesMax)); "
            + "request fewer items or attributes at a time"
        return self.encode(.failure(.validation(text)))
    }

    private static func encode(_ answer: Answer) -> Encoded {
        switch answer {
        case .success(let response, let note):
            // Few ask for versions.
            let fields =
                note == nil && !response.isOfTransaction
                ? [] : VersionFields.lines(of: response, note)
            return (200, fields, ResponseEncoder.encode(response))
        case .failure(let error):
            let fields = VersionFields.lines(of: error)
            return (UInt16(error.kind.status), fields, ResponseEncoder.encode(error))
        case .relayed(let status, let fields, let body):
            return (status, fields, body)
        case .notLeader:
            return self.encode(.failure(.internalServer))
        }
    }

    static func forPeer(_ answer: Answer) -> OperationAnswer {
        if case .notLeader(let hint) = answer { return .notLeader(hint: hint) }
        let encoded = self.encode(answer, bytesMax: FrameFormat.frameMax - (1 << 20))
        return .answered(status: encoded.status, fields: encoded.fields, body: encoded.body)
    }
}
