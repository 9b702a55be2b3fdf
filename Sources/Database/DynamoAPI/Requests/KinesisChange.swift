import JSON

/// A change to a table's Kinesis destination.
public enum KinesisChange: Equatable, Sendable {
    case enable(KinesisDestination.Precision?)
    case update(KinesisDestination.Precision?)
    /// Disables the destination; the response echoes the precision.
    case disable(KinesisDestination.Precision?)
}

extension RequestTree {
    func kinesisPrecision(_ settings: String) -> KinesisDestination.Precision? {
        self.structure(settings)?.choice(
            "ApproximateCreationDateTimePrecision",
            of: APIEnums.precision
        )
    }

    func kinesisChange(_ change: KinesisChange) -> Operation {
        let stream = self.string("StreamArn") ?? ""
        return .table(.option(.changeKinesis(change, table: self.table, stream: stream)))
    }
}

extension OperationResponse {
    public static func kinesisChanged(
        _ destination: KinesisDestination,
        table: String,
        _ status: KinesisDestination.Status,
        _ precision: KinesisDestination.Precision?
    ) -> OperationResponse {
        .preencoded { writer in
            writer.member("TableName", table)
            writer.member("StreamArn", destination.stream)
            writer.member("DestinationStatus", status.name)
            guard let precision else { return }
            writer.beginObject(
                status == .updating
                    ? "UpdateKinesisStreamingConfiguration" : "EnableKinesisStreamingConfiguration"
            )
            writer.write(precision)
            writer.endObject()
        }
    }
}

extension JSONWriter {
    mutating func write(_ precision: KinesisDestination.Precision) {
        self.member(
            "ApproximateCreationDateTimePrecision",
            APIEnums.precision.name(of: precision)
        )
    }
}

extension KinesisDestination.Status {
    var name: String {
        switch self {
        case .enabling: "ENABLING"
        case .active: "ACTIVE"
        case .disabling: "DISABLING"
        case .disabled: "DISABLED"
        case .updating: "UPDATING"
        }
    }
}
