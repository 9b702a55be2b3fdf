import DynamoAPI
import NodeCore
import Tracing

/// What spans say of answers.
extension Span {
    private static let notLeader = "not the leader"

    mutating func take(_ answer: Answer) {
        switch answer {
        case .success: break
        case .failure(let error): self.take(error)
        case .relayed(let status, _, let body): self.answered(status: Int(status), body: body[...])
        case .notLeader: self.set(outcome: Self.notLeader)
        }
    }

    mutating func take(_ answer: OperationAnswer) {
        switch answer {
        case .told: break
        case .refused(let error): self.take(error)
        case .answered(let status, _, let body): self.answered(status: Int(status), body: body[...])
        case .notLeader: self.set(outcome: Self.notLeader)
        }
    }

    mutating func take(_ result: WorkResult) {
        if case .notLeader = result { self.set(outcome: Self.notLeader) }
        if case .unknown = result { self.set(outcome: "unknown") }
        if case .throttled = result { self.failure = "throttled" }
        if case .failed = result { self.failure = "the remote node failed" }
    }

    private mutating func take(_ error: ServiceError) {
        let name = error.kind.typeName.drop { $0 != "#" }.dropFirst()
        self.refused(String(name), status: error.kind.status)
    }
}

extension PartitionWork {
    /// What a partition does for a request.
    var verb: String {
        switch self {
        case .read, .page, .transaction(.look): "read"
        case .write: "write"
        case .transaction(.prepare): "prepare"
        case .transaction(.commit), .transaction(.carryOut): "commit"
        case .transaction(.cancel): "cancel"
        case .transaction(.settle), .transaction(.forget): "settle"
        case .shards: "list shards"
        default: "keep books"
        }
    }
}
