extension ServiceOperation {
    public static let updateContinuousBackups = ServiceOperation(
        ofBackups: "UpdateContinuousBackups",
        "PITR is set per replica",
        members: "TableName string, PointInTimeRecoverySpecification!"
    ) { (tree) throws(ServiceError) in
        let specification = tree.structure(named: "PointInTimeRecoverySpecification")
        if specification?.bool(named: "PointInTimeRecoveryEnabled") == false,
            specification?.hasMember("RecoveryPeriodInDays") == true
        {
            throw .invalidRequest(
                "Cannot specify RecoveryPeriodInDays when disabling point-in-time recovery."
            )
        }
    }
}
