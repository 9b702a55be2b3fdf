import DataModel
import Expressions

extension ServiceOperation {
    public static let exportTableToPointInTime = ServiceOperation(
        ofBackups: "ExportTableToPointInTime",
        "full and incremental, with filters",
        members: """
            TableArn! string(1..1024), ExportTime timestamp, ClientToken token
            S3Bucket! bucket(0..255), S3BucketOwner account, S3Prefix string(0..1024)
            S3SseAlgorithm AES256|KMS, S3SseKmsKeyId string(1..2048)
            ExportFormat ION|DYNAMODB_JSON, ExportType FULL_EXPORT|INCREMENTAL_EXPORT
            IncrementalExportSpecification, FilterSpecification
            """
    ) { (tree) throws(ServiceError) in
        try BackupRequestValidation.checkTableARN(tree)
        try tree.checkExportType()
        if tree.hasMember("S3SseKmsKeyId"), tree.string(named: "S3SseAlgorithm") != "KMS" {
            throw .invalidRequest("KMS Key Id is not supported for this encryption type")
        }
        // Leave room for the rest of the object key.
        if let prefix = tree.string(named: "S3Prefix"), prefix.utf8.count > 948 {
            throw .invalidRequest("S3 Prefix is too long")
        }
        try tree.structure(named: "FilterSpecification")?.checkExportFilter()
    }
}

extension ValidatedRequestJSON {
    private static let filterMembers = ItemParameterSet([
        .projectionExpression, .filterExpression, .keyConditionExpression,
        .expressionAttributeNames, .expressionAttributeValues,
    ])

    fileprivate func checkExportType() throws(ServiceError) {
        switch (
            self.string(named: "ExportType"),
            self.structure(named: "IncrementalExportSpecification")
        ) {
        case ("INCREMENTAL_EXPORT", nil):
            throw .invalidRequest(
                "Incremental Export Specification expected when export type is set as Incremental "
                    + "Export"
            )
        case ("INCREMENTAL_EXPORT", let period?):
            guard !period.hasMember("ExportFromTime") else { return }
            throw .invalidRequest(
                "ExportFromTime must be provided in IncrementalExportSpecification"
            )
        case (nil, _?):
            throw .invalidRequest(
                "Export Type expected to be Incremental Export when incremental export "
                    + "specification is provided"
            )
        case (_?, _?):
            throw .invalidRequest(
                "When Export Type is Full Export , Incremental Export Specification should not be "
                    + "provided"
            )
        case (_, nil): return
        }
    }

    /// Parses the expressions to reject invalid ones early; the export checks them against the key
    /// schema.
    fileprivate func checkExportFilter() throws(ServiceError) {
        let filter = try self.text.withUnsafeBufferPointer { (text) throws(ServiceError) in
            var reader = RequestReader(text)
            return try ItemParameters(request: "FilterSpecification", &reader, Self.filterMembers)
        }
        try filter.checkExpressionValues()
        do throws(ExpressionError) {
            var names = try ExpressionPlaceholders(filter.bindings)
            if let text = filter.filter {
                _ = try ConditionExpression(parsing: text, kind: .filter, &names)
            }
            if let text = filter.projection { _ = try ProjectionExpression(parsing: text, &names) }
            if let text = filter.keyCondition {
                _ = try KeyConditionExpression(parsing: text, &names)
            }
            try names.requireAllUsed()
        } catch {
            throw .validation(error.message)
        }
    }
}
