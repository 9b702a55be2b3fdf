import DataModel
import HTTP

/// Every operation of the service's model (botocore 1.44.5).
public enum OperationRegistry {
    /// Operations that belong together.
    public struct OperationGroup: Sendable {
        public let name: String
        public let operations: [ServiceOperation]

        init(_ name: String, _ operations: [ServiceOperation]) {
            self.name = name
            self.operations = operations
        }
    }

    /// The operations, grouped as in the documentation.
    public static let areas: [OperationGroup] = [
        OperationGroup(
            "items",
            [
                .getItem, .putItem, .updateItem, .deleteItem, .batchGetItem, .batchWriteItem,
                .query, .scan,
            ]
        ),
        OperationGroup("transactions", [.transactGetItems, .transactWriteItems]),
        OperationGroup(
            "PartiQL",
            [.executeStatement, .batchExecuteStatement, .executeTransaction]
        ),
        OperationGroup("vectors", [.searchVectors]),
        OperationGroup(
            "tables",
            [
                .createTable, .updateTable, .deleteTable, .describeTable, .listTables,
                .describeLimits, .describeEndpoints, .updateTimeToLive, .describeTimeToLive,
                .tagResource, .untagResource, .listTagsOfResource, .putResourcePolicy,
                .getResourcePolicy, .deleteResourcePolicy,
            ]
        ),
        OperationGroup(
            "global tables",
            [.describeTableReplicaAutoScaling, .updateTableReplicaAutoScaling]
        ),
        OperationGroup(
            "global tables of 2017",
            [
                .createGlobalTable, .updateGlobalTable, .describeGlobalTable, .listGlobalTables,
                .describeGlobalTableSettings, .updateGlobalTableSettings,
            ]
        ),
        OperationGroup("backups", Self.backups),
        OperationGroup("exports and imports", Self.transfers),
        OperationGroup("bulk operations", Self.bulk),
        OperationGroup(
            "Kinesis",
            [
                .enableKinesisStreamingDestination, .disableKinesisStreamingDestination,
                .describeKinesisStreamingDestination, .updateKinesisStreamingDestination,
            ]
        ),
        OperationGroup(
            "insights",
            [.updateContributorInsights, .describeContributorInsights, .listContributorInsights]
        ),
        OperationGroup("streams", [.listStreams, .describeStream, .getShardIterator, .getRecords]),
        OperationGroup(
            "triggers",
            [
                .createEventSourceMapping, .getEventSourceMapping, .listEventSourceMappings,
                .updateEventSourceMapping, .deleteEventSourceMapping, .listMappingTags,
                .tagMapping, .untagMapping,
            ]
        ),
    ]

    private static let backups: [ServiceOperation] = [
        .createBackup, .describeBackup, .deleteBackup, .listBackups, .restoreTableFromBackup,
        .updateContinuousBackups, .describeContinuousBackups, .restoreTableToPointInTime,
    ]
    private static let transfers: [ServiceOperation] = [
        .exportTableToPointInTime, .describeExport, .listExports, .importTable, .describeImport,
        .listImports,
    ]
    private static let bulk: [ServiceOperation] = [
        .startBulkPutItems, .describeBulkOperation, .listBulkOperations, .cancelBulkOperation,
    ]

    /// The operations that the supervisor's backup service executes.
    public static let backupServiceOperations = Self.backups + Self.transfers + Self.bulk

    public static let all = Self.areas.flatMap(\.operations)

    /// The operations that only the cluster's own processes call.
    private static let internalOperations: [ServiceOperation] = [
        .noteAutoScaling, .orderArchive, .listArchives, .beginLoad, .loadItems, .endLoad,
    ]

    /// The `X-Amz-Target` value of each operation.
    private static let targets = (Self.all + Self.internalOperations).map {
        (text: Array($0.target.utf8), operation: $0)
    }

    /// Returns the operation that `X-Amz-Target` names, or nil if it is unknown.
    public static func findOperation(target: ArraySlice<UInt8>) -> ServiceOperation? {
        for index in self.targets.indices where self.targets[index].text.count == target.count {
            let isEqual = target.withUnsafeBytes { target in
                self.targets[index].text.withUnsafeBytes { ByteComparison.areEqual($0, target) }
            }
            if isEqual { return self.targets[index].operation }
        }
        return nil
    }
}

/// Decodes and validates a request's target and JSON body into an ``Operation``.
///
/// Checks run in DynamoDB's order: operation, member types, model constraints, rules between
/// members, and values. Checks that need the table's schema are left to the node.
public enum OperationDecoder {
    /// Decodes a request whose parts are ranges of one buffer, as in ``HTTPRequest``.
    ///
    /// `isControl` means that the request has the control header, which gateways never forward.
    public static func decode(
        target: Range<Int>,
        body: Range<Int>,
        in bytes: [UInt8],
        at endpoint: ServiceEndpoint? = nil,
        isControl: Bool = false
    ) throws(ServiceError) -> Operation {
        let operation = try self.resolveOperation(target: bytes[target], isControl: isControl)
        return try self.decode(operation, body: body, in: bytes, at: endpoint)
    }

    /// Returns the operation that `X-Amz-Target` names, if the caller may use it.
    public static func resolveOperation(
        target: ArraySlice<UInt8>,
        isControl: Bool
    ) throws(ServiceError) -> ServiceOperation {
        guard let operation = OperationRegistry.findOperation(target: target),
            isControl || !operation.isSupervisorOnly
        else {
            throw .unknownOperation(target)
        }
        return operation
    }

    /// Decodes the body of a known operation.
    public static func decode(
        _ operation: ServiceOperation,
        body: Range<Int>,
        in bytes: [UInt8],
        at endpoint: ServiceEndpoint? = nil
    ) throws(ServiceError) -> Operation {
        var arns = RequestTableARNs()
        return try self.decode(operation, body: body, in: bytes, at: endpoint, arns: &arns)
    }

    /// Decodes the body of a known operation, and sets `arns` to the table ARNs in it.
    public static func decode(
        _ operation: ServiceOperation,
        body: Range<Int>,
        in bytes: [UInt8],
        at endpoint: ServiceEndpoint?,
        arns: inout RequestTableARNs
    ) throws(ServiceError) -> Operation {
        try bytes.withUnsafeBufferPointer { (buffer) throws(ServiceError) -> Operation in
            var reader = RequestReader(UnsafeBufferPointer(rebasing: buffer[body]), at: endpoint)
            let decoded = try operation.decodeRequest(&reader)
            arns = reader.arns
            return decoded
        }
    }
}

extension ServiceError {
    /// Returns the error for an unknown operation, with a helpful message that DynamoDB omits.
    public static func unknownOperation(_ target: ArraySlice<UInt8>) -> ServiceError {
        let text = String(decoding: target.prefix(100), as: UTF8.self)
        let name = text.split(separator: ".").last.map(String.init) ?? ""
        let hint = "\"atoll operations\" lists the supported operations"
        guard !name.isEmpty else {
            return ServiceError(
                .unknownOperation,
                "The header X-Amz-Target names no operation; \(hint)"
            )
        }
        guard !OperationRegistry.all.contains(where: { $0.isSupervisorOnly && $0.target == text })
        else {
            return ServiceError(
                .unknownOperation,
                "\(name) is served at the cluster's endpoint, not at a node's own port; \(hint)"
            )
        }
        return ServiceError(.unknownOperation, "There is no operation \(text); \(hint)")
    }
}
