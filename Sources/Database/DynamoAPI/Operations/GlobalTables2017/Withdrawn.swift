/// Errors for global tables version 2017.11.29, which DynamoDB no longer creates, so none can
/// exist.
///
/// The messages are those recorded by aws-emulator-evaluation-suite and ack-api-quirks.
extension ServiceError {
    static let withdrawn = ServiceError.invalidParameter(
        "DynamoDB global tables version 2017.11.29 is not supported. We recommend using DynamoDB "
            + "global tables version 2019.11.21, instead of version 2017.11.29 (Legacy)."
    )

    static func globalTableNotFound(_ tree: ValidatedRequestJSON, prefix: String = "")
        -> ServiceError
    {
        let name = tree.string(named: "GlobalTableName") ?? ""
        let text = prefix + "Global table with name: '\(name)' does not exist."
        return ServiceError(.globalTableNotFound, text)
    }
}

extension ServiceOperation {
    static let withdrawnNote = "rejected, as on AWS; use UpdateTable"
}
