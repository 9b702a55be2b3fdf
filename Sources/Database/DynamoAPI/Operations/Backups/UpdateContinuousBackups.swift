extension ServiceOperation {
    public static let updateContinuousBackups = ServiceOperation(
        ofBackups: "UpdateContinuousBackups",
        "PITR is set per replica",
        members: "TableName string, PointInTimeRecoverySpecification!"
    ) { (tree) throws(ServiceError) in
        let wish = tree.structure("PointInTimeRecoverySpecification")
        if wish?.bool("PointInTimeRecoveryEnabled") == false,
            wish?.has("RecoveryPeriodInDays") == true
        {
            throw .request(
                "Cannot specify RecoveryPeriodInDays when disabling point-in-time recovery."
            )
        }
    }
}
