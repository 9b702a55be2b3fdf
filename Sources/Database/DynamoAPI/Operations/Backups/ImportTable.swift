extension ServiceOperation {
    public static let importTable = ServiceOperation(
        ofBackups: "ImportTable",
        "DynamoDB JSON, Ion text and CSV",
        members: """
            ClientToken token, S3BucketSource!, InputFormat! DYNAMODB_JSON|ION|CSV
            InputFormatOptions, InputCompressionType ZSTD|NONE|GZIP, TableCreationParameters!
            """
    ) { (tree) throws(ServiceError) in
        if let format = tree.string(named: "InputFormat"), format != "CSV",
            tree.structure(named: "InputFormatOptions")?.hasMember("Csv") == true
        {
            throw .invalidRequest(
                "Unsupported InputFormatOptions for the given input format: \(format)."
            )
        }
        // The request that creates the table validates the remaining parameters.
    }
}
