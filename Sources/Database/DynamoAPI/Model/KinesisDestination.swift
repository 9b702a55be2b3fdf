public import Primitives

/// A Kinesis data stream that is given a table's changes.
public struct KinesisDestination: Equatable, Sendable {
    /// `ApproximateCreationDateTimePrecision`.
    public enum Precision: UInt8, Equatable, Sendable { case millisecond, microsecond }

    /// The `DestinationStatus` reported in responses.
    public enum Status: UInt8, Equatable, Sendable {
        case disabled, active, enabling, disabling, updating
    }

    /// The data stream's ARN.
    public var stream: String
    /// The status, which is `enabling` until every partition retains its changes for the
    /// destination.
    public var status = Status.enabling
    public var precision: Precision
    /// The destination's number as a stream reader, like that of a ``Trigger``.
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

    /// Whether a request has named the precision; DynamoDB does not report the default.
    ///
    /// The flag is stored in the nanoseconds of ``enabledAt``, which earlier releases preserve. A
    /// new field would prevent a rollback. Changing it moves that time back by under a microsecond.
    public var isPrecisionExplicit: Bool {
        get {
            self.precision != .millisecond
                || self.enabledAt.nanoseconds % 1_000 != Self.defaultPrecisionNanosecond
        }
        set {
            guard newValue != self.isPrecisionExplicit else { return }
            let time = self.enabledAt.nanoseconds
            let step = newValue ? 1 : time % 1_000 + 1_000 - Self.defaultPrecisionNanosecond
            self.enabledAt = WallTime(nanoseconds: time - min(time, step))
        }
    }

    private static let defaultPrecisionNanosecond: UInt64 = 999

    public var isOn: Bool { self.status != .disabled }

    /// The destination as a trigger that reads the table's changes, independently of its streams.
    public var reader: Trigger {
        var settings = TriggerSettings()
        settings.function = self.stream
        // This is the limit of one PutRecords call.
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
