import Primitives

/// The reason why an ARN does not name a table of this account and region.
enum TableARNError: String {
    /// It has too few fields, or continues after the table's name, as a stream's ARN does.
    case format
    case resourceType = "resource type"
    case partition = "AWS partition"
    case service = "vendor code"
    case region = "AWS region"
    case accountFormat = "subscriber ID"
    case otherAccount

    /// Checks an ARN in DynamoDB's order; returns nil for a valid one, and for a table name.
    ///
    /// A nil region matches every ARN: the node that forwarded the request has checked it.
    init?(_ text: String, in region: String?) {
        guard TableNameParser.isARN(text) else { return nil }
        let parts = Self.splitARN(text)
        let path = parts[parts.count - 1].utf8
            .split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        if parts.count < 6 || parts[2].isEmpty || path.count < 2 {
            self = .format
        } else if path[0] != "table" {
            self = .resourceType
        } else if path.count > 2 || !TableNameParser.isValidName(path[1]) {
            self = .format
        } else if parts[1] != "aws" {
            self = .partition
        } else if parts[2] != "dynamodb" {
            self = .service
        } else if parts[3] != region ?? parts[3] {
            self = .region
        } else if parts[4] != EmulatedAccount.id {
            let isID = parts[4].utf8.count == 12 && parts[4].utf8.allSatisfy { 0x30...0x39 ~= $0 }
            self = isID ? .otherAccount : .accountFormat
        } else {
            return nil
        }
    }

    /// Splits an ARN into at most six fields.
    static func splitARN(_ arn: String) -> [String] {
        arn.utf8.split(separator: UInt8(ascii: ":"), maxSplits: 5, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
    }

    /// The constraint that a validation error names.
    var constraint: String {
        self == .format ? "Valid ARN format is " + Self.form : "Invalid " + self.rawValue
    }

    fileprivate static let form =
        "'arn:<awsPartition>:<vendor>:<region>:<subscriber>:resourceType/resourceName', "
        + "where Resource name must have length less than or equal to 255, Resource name "
        + "must have length greater than or equal to 3, Resource name must satisfy regular "
        + "expression pattern: " + ConstraintValidator.namePattern

    /// The error that repeats the ARN after the invalid field.
    fileprivate func errorQuotingARN(_ arn: String) -> ServiceError {
        .singleValidationError("\(self.constraint) in '\(arn)'")
    }

    /// The error that reports the ARN as the value of `TableName`.
    fileprivate func tableNameError(_ arn: String) -> ServiceError {
        .singleValidationError(
            "Value '\(arn)' at 'tableName' failed to satisfy constraint: \(self.constraint)"
        )
    }
}

/// Each family of operations reports an invalid table ARN in its own words.
extension TableNameParser {
    /// Checks the `TableName` of a control plane operation, which looks at the account first.
    static func checkARN(_ text: String, in region: String?) throws(ServiceError) {
        guard let error = TableARNError(text, in: region) else { return }
        let parts = TableARNError.splitARN(text)
        guard parts.count < 6 || parts[4] == EmulatedAccount.id else { throw .otherAccount }
        throw error == .format ? error.tableNameError(text) : error.errorQuotingARN(text)
    }

    /// Checks the `TableName` of an operation on items.
    static func checkItemARN(_ text: String, in region: String?) throws(ServiceError) {
        guard let error = TableARNError(text, in: region) else { return }
        switch error {
        case .otherAccount: throw .otherAccount
        case .region: throw error.errorQuotingARN(text)
        default: throw error.tableNameError(text)
        }
    }

    /// Checks a key of a batch's `RequestItems`.
    static func checkBatchARN(_ text: String, in region: String?) throws(ServiceError) {
        guard let error = TableARNError(text, in: region) else { return }
        switch error {
        case .otherAccount: throw .otherAccount
        case .region: throw error.errorQuotingARN(text)
        default:
            throw .singleValidationError(
                "Value '{\(text)=[...]}' at 'requestItems' failed to satisfy constraint: Map keys "
                    + "must satisfy constraint: [Valid resource name or resource arn must be "
                    + "given. Valid resource arn format is \(TableARNError.form)]"
            )
        }
    }
}

extension ServiceError {
    /// The request names a resource of another account.
    public static let otherAccount = ServiceError(.accessDenied, "Access is denied")
}
