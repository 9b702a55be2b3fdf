extension ServiceOperation {
    public static let startBulkPutItems = ServiceOperation(
        ofBackups: "StartBulkPutItems",
        "both tiers behave the same",
        members: """
            TableName string, ClientToken token, InputS3Configuration!, OutputS3Configuration!
            MaxWriteRequestUnits long(1024..), PerformanceTier STANDARD|ACCELERATED
            """
    ) { (tree) throws(ServiceError) in
        let output = tree.structure(named: "OutputS3Configuration")
        guard output?.strings(named: "OutputType") != [] else {
            throw .invalidRequest("OutputS3Configuration.OutputType cannot be empty")
        }
        guard output?.hasMember("S3Bucket") == true else {
            throw .invalidRequest("OutputS3Configuration.S3Bucket is invalid")
        }
    }
}
