/// A parsed table or stream ARN from a request.
public struct DynamoResourceARN: Equatable, Sendable {
    /// The ARN as the request spelled it.
    public var arn: String
    public var partition: String
    public var region: String
    public var account: String
    public var table: String
    /// The path after the table name, such as `stream/…`.
    public var subresource: String?

    public init(
        arn: String,
        partition: String,
        region: String,
        account: String,
        table: String,
        subresource: String? = nil
    ) {
        self.arn = arn
        self.partition = partition
        self.region = region
        self.account = account
        self.table = table
        self.subresource = subresource
    }
}

extension DynamoResourceARN {
    /// Reads `ResourceArn`: `arn:aws:dynamodb:REGION:ACCOUNT:table/NAME`.
    init(_ tree: ValidatedRequestJSON) throws(ServiceError) {
        try self.init(arn: tree.string(named: "ResourceArn") ?? "")
    }

    /// Reads `ResourceArn` for a policy operation, which has its own message for other services'
    /// ARNs.
    init(policyOf tree: ValidatedRequestJSON) throws(ServiceError) {
        try self.init(
            arn: tree.string(named: "ResourceArn") ?? "",
            rejection: "Invalid resource Arn"
        )
    }

    init(
        arn: String,
        rejection: String = "Provided Arn is not a DynamoDB resource arn"
    ) throws(ServiceError) {
        guard arn.utf8.starts(with: "arn:".utf8) else {
            throw .invalidParameter("ARNs must start with 'arn:': \(arn)")
        }
        let parts = arn.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        let path =
            parts.count == 6
            ? parts[5].split(separator: "/", omittingEmptySubsequences: false) : []
        guard parts.count == 6, parts[2] == "dynamodb", path.count >= 2, path[0] == "table",
            TableNameParser.hasValidCharacters(String(path[1])),
            path.count < 3 || path[2] != "backup"
        else { throw .invalidParameter("\(rejection): \(arn)") }
        guard path.count == 2 || path[2] == "stream" else {
            throw .invalidParameter(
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
            subresource: path.count > 2 ? path[2...].joined(separator: "/") : nil
        )
    }

    /// The label of a stream, such as `2015-05-11T21:21:33.291`.
    public var streamLabel: String? {
        guard let rest = self.subresource, rest.hasPrefix("stream/") else { return nil }
        return String(rest.dropFirst("stream/".count))
    }
}
