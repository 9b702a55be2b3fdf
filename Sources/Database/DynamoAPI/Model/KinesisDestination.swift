public import Primitives

/// A Kinesis data stream that is given a table's changes.
public struct KinesisDestination: Equatable, Sendable {
    /// `ApproximateCreationDateTimePrecision`.
    public enum Precision: UInt8, Equatable, Sendable { case millisecond, microsecond }

    /// `DestinationStatus`, as answers to requests and descriptions tell it.
    public enum Status: UInt8, Equatable, Sendable {
        case disabled, active, enabling, disabling, updating
    }

    /// Its ARN.
    public var stream: String
    /// It is `enabling` until every partition keeps its changes for it.
    public var status = Status.enabling
    public var precision: Precision
    /// The reader's, as of a ``Trigger``.
    public var number: UInt64
    public var enabledAt: WallTime

    public init(
        _ stream: String,
        _ precision: Precision,
        number: UInt64,
        enabledAt: WallTime
    ) {
        self.stream = stream
        self.precision = precision
        self.number = number
        self.enabledAt = enabledAt
    }

    public var isOn: Bool { self.status != .disabled }

    /// The destination as a reader of the table's changes, whatever streams there are.
    public var reader: Trigger {
        var settings = TriggerSettings()
        settings.function = self.stream
        // As many as one call to Kinesis takes.
        settings.batchSize = 500
        settings.reportsFailures = true
        var reader = Trigger(
            self.number,
            stream: self.enabledAt,
            .latest,
            settings,
            createdAt: self.enabledAt
        )
        reader.export = self.precision
        return reader
    }
}
