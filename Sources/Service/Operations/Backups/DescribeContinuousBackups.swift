extension ServiceOperation {
    public static let describeContinuousBackups = ServiceOperation(
        ofBackups: "DescribeContinuousBackups",
        "the window reaches up to now",
        members: "TableName string"
    )
}
