public import DynamoAPI
public import Primitives

/// Kinesis data streams as destinations of a table's changes.
extension ControlPlane {
    /// The number of disabled destinations to keep; every table change carries all of them.
    private static let formerDestinationsMax = 19
    /// The start of DynamoDB's state errors, which has "enable" for every operation.
    private static let invalidKinesisState =
        "Table is not in a valid state to enable Kinesis Streaming Destination: "

    /// Changes a table's Kinesis destination and returns its new status.
    func changeKinesisDestination(
        of table: inout TableRecord,
        _ change: KinesisDestinationChange,
        stream: String
    ) throws(ServiceError) -> OperationResponse {
        let index = table.options.kinesis.firstIndex { $0.stream == stream }
        let known = index.map { table.options.kinesis[$0] }
        switch change {
        case .enable(let precision):
            guard table.options.kinesis.allSatisfy({ !$0.isOn }) else {
                throw .validation(
                    Self.invalidKinesisState
                        + "EnableKinesisStreamingDestination must be DISABLED or ENABLE_FAILED to "
                        + "perform ENABLE operation."
                )
            }
            guard self.hasKinesis else {
                throw .validation(
                    "This cluster has no Kinesis: name one in the topology, such as "
                        + "'kinesis: http://localhost:4566'"
                )
            }
            if let region = KMSKeyARN.region(of: stream), region != self.regionName {
                throw .invalidParameter(
                    "The Kinesis data stream must be in \(self.regionName): \(stream)"
                )
            }
            var destination = KinesisDestination(
                stream,
                precision ?? .millisecond,
                number: self.nextStreamReaderID(of: table),
                enabledAt: self.unskewed
            )
            destination.isPrecisionExplicit = precision != nil
            table.options.kinesis.removeAll { $0.stream == stream }
            table.options.kinesis = table.options.kinesis.suffix(Self.formerDestinationsMax)
            table.options.kinesis.append(destination)
            return .kinesisDestinationChanged(destination, table: table.name, .enabling, precision)
        case .update(let precision):
            return try self.updateKinesisPrecision(of: &table, to: precision, stream: stream)
        case .disable(let precision):
            guard let index, let destination = known, destination.isOn else {
                throw .validation(
                    Self.invalidKinesisState
                        + "KinesisStreamingDestination must be ACTIVE to perform DISABLE operation."
                )
            }
            table.options.kinesis[index].status = .disabled
            return .kinesisDestinationChanged(destination, table: table.name, .disabling, precision)
        }
    }

    private func updateKinesisPrecision(
        of table: inout TableRecord,
        to precision: KinesisDestination.Precision?,
        stream: String
    ) throws(ServiceError) -> OperationResponse {
        guard let precision else {
            throw .validation(
                "Streaming destination cannot be updated with given parameters: "
                    + "UpdateKinesisStreamingConfiguration cannot be null or contain only null "
                    + "values"
            )
        }
        guard let index = table.options.kinesis.firstIndex(where: { $0.stream == stream }) else {
            throw .validation(
                Self.invalidKinesisState + "No streaming destination with streamArn: \(stream) "
                    + "found for table with tableName: \(table.name)"
            )
        }
        let destination = table.options.kinesis[index]
        guard destination.isOn else {
            throw .validation(
                Self.invalidKinesisState + "Kinesis streaming is not in ACTIVE state. Updates are "
                    + "only allowed in ACTIVE state. TableName: \(table.name), kdsArn: \(stream)"
            )
        }
        guard precision != destination.precision else {
            let id = table.resourceID(in: self.regionName)
            throw .validation(
                "Invalid Request: Precision is already set to the desired value of "
                    + "\(precision.name) for tableId: \(id.text), kdsArn: \(stream)"
            )
        }
        table.options.kinesis[index].precision = precision
        table.options.kinesis[index].isPrecisionExplicit = true
        return .kinesisDestinationChanged(destination, table: table.name, .updating, precision)
    }

    /// Returns an increasing number that identifies a new stream reader.
    func nextStreamReaderID(of table: TableRecord) -> UInt64 {
        let last = table.streamReaders.map(\.number).max() ?? 0
        return max(self.catalog.version, last + 1)
    }
}

extension TableRecord {
    /// The consumers that keep a checkpoint in the table's streams in this region.
    public var streamReaders: [Trigger] {
        self.options.triggers + self.options.kinesis.filter(\.isOn).map(\.reader)
    }

    /// A cheap check, called for thousands of tables ten times a second.
    public var hasStreamReaders: Bool {
        !self.options.triggers.isEmpty || !self.options.kinesis.isEmpty
    }

    /// The destination that waits for the table's partitions.
    public var enablingKinesisExport: KinesisDestination? {
        self.options.kinesis.first { $0.status == .enabling }
    }

    /// The time from which Kinesis needs old item images, even if no stream is enabled.
    public var exportsSince: WallTime? {
        self.options.kinesis.first { $0.isOn }?.enabledAt
    }
}
