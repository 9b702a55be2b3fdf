extension ServiceOperation {
    public static let updateContinuousBackups = ServiceOperation(
        ofBackups: "UpdateContinuousBackups",
        "PITR is set per replica",
        members: "TableName string, PointInTimeRecoverySpecification!"
    ) { (tree) throws(ServiceError) in
        let specification = tree.structure("PointInTimeRecoverySpecification")
        if specification?.bool("PointInTimeRecoveryEnabled") == false,
            specification?.has("RecoveryPeriodInDays") == true
        {
            throw .invalidRequest(
                "Cannot specify RecoveryPeriodInDays when disabling point-in-time recovery."
            )
        }
    }
}
