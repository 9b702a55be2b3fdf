extension ServiceOperation {
    public static let restoreTableToPointInTime = ServiceOperation(
        ofBackups: "RestoreTableToPointInTime",
        "to the microsecond; also into another region",
        members: """
            SourceTableArn string(1..1024), SourceTableName name, TargetTableName! name
            UseLatestRestorableTime boolean, RestoreDateTime timestamp
            \(BackupRequestValidation.overrides)
            """
    ) { (tree) throws(ServiceError) in
        switch (tree.string(named: "SourceTableArn"), tree.hasMember("SourceTableName")) {
        case (nil, true): break
        case (_?, true):
            throw .invalidRequest("Must provide exactly one of: sourceTableArn, sourceTableName")
        case (nil, false):
            throw .validation(
                "The parameter 'TableName' is required but was not present in the request"
            )
        case (let arn?, false):
            guard let parts = BackupRequestValidation.ParsedARN(arn), parts.isTableResource,
                parts.path.count == 2
            else {
                throw .invalidParameter("sourceTableArn is not a valid ARN")
            }
            guard parts.isOwnAccount else {
                throw .validation(
                    "This action is only supported by accounts that match the resource owner’s "
                        + "account."
                )
            }
        }
        switch (
            tree.hasMember("RestoreDateTime"), tree.bool(named: "UseLatestRestorableTime") ?? false
        ) {
        case (true, false), (false, true): break
        case (true, true):
            throw .invalidRequest(
                "Both RestoreDateTime and UseLatestRestorableTime cannot be set for point-in-time "
                    + "restore request. Please specify either RestoreDateTime time or "
                    + "UseLatestRestorableTime"
            )
        case (false, false):
            throw .invalidRequest(
                "Either one of RestoreDateTime or UseLatestRestorableTime must be specified, but "
                    + "not both"
            )
        }
    }
}
