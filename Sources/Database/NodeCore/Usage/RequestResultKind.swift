import DynamoAPI

/// The outcome of a request, as DynamoDB's metrics classify it.
enum RequestResultKind {
    case success
    case throttled
    case failedCondition
    /// The request conflicted with a transaction, which also counts as a user error.
    case conflict
    case userError
    case systemError

    private static let kinds = Dictionary(
        ServiceError.Kind.allCases.map { (Array($0.typeName.utf8)[...], $0) },
        uniquingKeysWith: { first, _ in first }
    )
    private static let typeStart = #"{"__type":""#.utf8.count

    init(_ response: OperationOutcome) {
        switch response {
        case .success, .relayed(200, _, _): self = .success
        case .failure(let error): self.init(error.kind, error.reasons)
        case .relayed(_, _, let body):
            let name = body.dropFirst(Self.typeStart).prefix { $0 != UInt8(ascii: "\"") }
            self.init(Self.kinds[name] ?? .internalServer, [])
        case .notLeader: self = .systemError
        }
    }

    private init(_ kind: ServiceError.Kind, _ reasons: [CancellationReason]) {
        let has = { code in reasons.contains { $0.code == code } }
        switch kind {
        case .provisionedThroughputExceeded, .throttling, .requestLimitExceeded: self = .throttled
        case .transactionCancelled where has(.provisionedThroughputExceeded),
            .transactionCancelled where has(.throttlingError):
            self = .throttled
        case .conditionalCheckFailed: self = .failedCondition
        case .transactionConflict,
            .transactionCancelled where has(.transactionConflict):
            self = .conflict
        default: self = kind.status >= 500 ? .systemError : .userError
        }
    }
}

extension OperationOutcome {
    private static let countSuffix = Array(#","ScannedCount":"#.utf8)
    private static let noItems = Array(#"{"Items":[]"#.utf8)

    /// The number of items that a successful SELECT returned; a forwarded one reads at most one.
    var selectedCount: Int? {
        switch self {
        case .success(.statement(.page(let page)), _): page.items.count
        case .relayed(200, _, let body): body.starts(with: Self.noItems) ? 0 : 1
        default: nil
        }
    }

    /// The number of items that a successful Query or Scan returned.
    var itemCount: Int? {
        switch self {
        case .success(.page(let page), _): page.count
        case .relayed(200, _, let body): Self.parseItemCount(in: body)
        default: nil
        }
    }

    /// Parses `Count` from near the end of a page that another node encoded.
    private static func parseItemCount(in body: [UInt8]) -> Int? {
        let suffix = Self.countSuffix
        let isDigit = { (byte: UInt8) in byte &- UInt8(ascii: "0") < 10 }
        // Outside of strings only a count puts a digit before a comma.
        var end = body.count - suffix.count
        while end > 0 {
            if body[end] == suffix[0], isDigit(body[end - 1]), body[end...].starts(with: suffix) {
                let start = body[..<end].lastIndex { !isDigit($0) } ?? 0
                return Int(String(decoding: body[(start + 1)..<end], as: UTF8.self))
            }
            end -= 1
        }
        return nil
    }
}
