/// What a request names by an ARN.
public struct ResourceName: Equatable, Sendable {
    /// As the request has it.
    public var arn: String
    public var partition: String
    public var region: String
    public var account: String
    public var table: String
    /// Behind the table's name: `stream/…`.
    public var rest: String?

    public init(
        arn: String,
        partition: String,
        region: String,
        account: String,
        table: String,
        rest: String? = nil
    ) {
        self.arn = arn
        self.partition = partition
        self.region = region
        self.account = account
        self.table = table
        self.rest = rest
    }
}

extension ResourceName {
    /// Reads `ResourceArn`: `arn:aws:dynamodb:REGION:ACCOUNT:table/NAME`.
    init(_ tree: RequestTree) throws(ServiceError) {
        try self.init(arn: tree.string("ResourceArn") ?? "")
    }

    /// The same for operations on policies, which refuse other services' names in words of their
    /// own.
    init(policyOf tree: RequestTree) throws(ServiceError) {
        try self.init(arn: tree.string("ResourceArn") ?? "", refusal: "Invalid resource Arn")
    }

    init(
        arn: String,
        refusal: String = "Provided Arn is not a DynamoDB resource arn"
    ) throws(ServiceError) {
        guard arn.utf8.starts(with: "arn:".utf8) else {
            throw .invalid("ARNs must start with 'arn:': \(arn)")
        }
        let parts = arn.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        let path =
            parts.count == 6
            ? parts[5].split(separator: "/", omittingEmptySubsequences: false) : []
        guard parts.count == 6, parts[2] == "dynamodb", path.count >= 2, path[0] == "table",
            RequestedTable.isName(String(path[1])), path.count < 3 || path[2] != "backup"
        else { throw .invalid("\(refusal): \(arn)") }
        guard path.count == 2 || path[2] == "stream" else {
            throw .invalid(
                "Invalid resource arn provided, only table or stream is accepted. Provided "
                    + "resource arn: \(arn)"
            )
        }
        self.init(
            arn: arn,
            partition: String(parts[1]),
            region: String(parts[3]),
            account: String(parts[4]),
            table: String(path[1]),
            rest: path.count > 2 ? path[2...].joined(separator: "/") : nil
        )
    }

    /// Of a stream: `2015-05-11T21:21:33.291`.
    public var streamLabel: String? {
        guard let rest = self.rest, rest.hasPrefix("stream/") else { return nil }
        return String(rest.dropFirst("stream/".count))
    }
}
