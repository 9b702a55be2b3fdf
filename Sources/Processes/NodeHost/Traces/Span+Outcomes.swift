import DynamoAPI
import NodeCore
import Tracing

/// Records the outcome of a response in a span.
extension Span {
    private static let notLeader = "not the leader"

    mutating func recordOutcome(_ response: OperationOutcome) {
        switch response {
        case .success: break
        case .failure(let error): self.recordOutcome(error)
        case .relayed(let status, _, let body):
            self.recordResponse(status: Int(status), body: body[...])
        case .notLeader: self.set(outcome: Self.notLeader)
        }
    }

    mutating func recordOutcome(_ response: ForwardedResponse) {
        switch response {
        case .success: break
        case .failure(let error): self.recordOutcome(error)
        case .http(let status, _, let body):
            self.recordResponse(status: Int(status), body: body[...])
        case .notLeader: self.set(outcome: Self.notLeader)
        }
    }

    mutating func recordOutcome(_ result: PartitionRequestResult) {
        if case .notLeader = result { self.set(outcome: Self.notLeader) }
        if case .unknown = result { self.set(outcome: "unknown") }
        if case .throttled = result { self.failure = "throttled" }
        if case .failed = result { self.failure = "the remote node failed" }
    }

    private mutating func recordOutcome(_ error: ServiceError) {
        let name = error.kind.typeName.drop { $0 != "#" }.dropFirst()
        self.recordRejection(String(name), status: error.kind.status)
    }
}

extension PartitionRequest {
    /// The verb that names this work in a span.
    var verb: String {
        switch self {
        case .read, .page, .transaction(.read): "read"
        case .write: "write"
        case .transaction(.prepare): "prepare"
        case .transaction(.commit), .transaction(.applyDecisions): "commit"
        case .transaction(.cancel): "cancel"
        case .transaction(.resolve), .transaction(.deleteRecords): "settle"
        case .shards: "list shards"
        default: "keep books"
        }
    }
}
