extension ServiceOperation {
    public static let describeContinuousBackups = ServiceOperation(
        ofBackups: "DescribeContinuousBackups",
        "the PITR window extends to the present",
        members: "TableName string"
    )
}
