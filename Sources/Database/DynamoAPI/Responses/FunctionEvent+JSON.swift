import JSON
import Primitives

/// The JSON encoding of Lambda events and function responses.
extension FunctionEvent {
    /// The event as JSON; `source` is the stream that the trigger reads.
    public func encoded(_ source: StreamSummary) -> [UInt8] {
        var writer = JSONWriter(reserving: 4_096)
        writer.beginObject()
        switch self {
        case .changes(let changes, let shard, let window):
            writer.objects("Records", changes) { $0.write($1, source: source) }
            if let window { writer.write(window, shard, source) }
        case .abandoned(let batch): writer.write(batch, source)
        case .exported: preconditionFailure("Kinesis has a format of its own")
        }
        writer.endObject()
        return writer.bytes
    }
}

extension JSONWriter {
    fileprivate mutating func write(
        _ window: TriggerWindow,
        _ shard: ShardName,
        _ source: StreamSummary
    ) {
        self.beginObject("window")
        self.member("start", WallTime(seconds: window.start).secondLabel)
        self.member("end", WallTime(seconds: window.end).secondLabel)
        self.endObject()
        self.name("state")
        if window.state.isEmpty {
            self.beginObject()
            self.endObject()
        } else {
            self.appendCommaIfNeeded()
            self.verbatim(window.state)
        }
        self.member("shardId", StreamIdentifiers.formatShard(shard))
        self.member("eventSourceARN", source.arn)
        self.member("isFinalInvokeForWindow", window.isOver)
        self.member("isWindowTerminatedEarly", false)
    }

    /// Writes the record of a discarded batch, which locates its changes in the stream.
    fileprivate mutating func write(_ batch: AbandonedBatch, _ source: StreamSummary) {
        self.beginObject("requestContext")
        self.member("requestId", batch.requestID.text)
        self.member("functionArn", batch.function.functionARN(in: source.region))
        self.member(
            "condition",
            batch.reason == .tooOld ? "RecordAgeExceeded" : "RetryAttemptsExhausted"
        )
        self.member("approximateInvokeCount", batch.calls)
        self.endObject()
        if batch.calls > 0 {
            self.beginObject("responseContext")
            self.member("statusCode", 200)
            self.member("executedVersion", "$LATEST")
            self.name("functionError")
            if batch.isReported { self.null() } else { self.string("Unhandled") }
            self.endObject()
        }
        self.member("version", "1.0")
        self.member("timestamp", TimestampFormat.label(batch.discardedAt) + "Z")
        self.beginObject("DDBStreamBatchInfo")
        self.member("shardId", StreamIdentifiers.formatShard(batch.shard))
        self.member("startSequenceNumber", StreamIdentifiers.formatSequence(batch.first.sequence))
        self.member("endSequenceNumber", StreamIdentifiers.formatSequence(batch.last.sequence))
        self.member("approximateArrivalOfFirstRecord", batch.first.at.secondLabel)
        self.member("approximateArrivalOfLastRecord", batch.last.at.secondLabel)
        self.member("batchSize", batch.count)
        self.member("streamArn", source.arn)
        self.endObject()
        guard !batch.payload.isEmpty else { return }
        let event = FunctionEvent.changes(batch.payload, batch.shard, nil).encoded(source)
        self.member("payload", String(decoding: event, as: UTF8.self))
    }
}

extension AbandonedBatch {
    /// An ID that is unique per batch and stays the same if a new leader discards the batch again.
    var requestID: ResourceID {
        ResourceID(
            of: "\(self.mapping.text)/\(StreamIdentifiers.formatShard(self.shard))/\(self.first.sequence)"
        )
    }
}

extension WallTime {
    /// The time in ISO 8601, rounded down to the second.
    fileprivate var secondLabel: String { TimestampFormat.label(self).prefix { $0 != "." } + "Z" }
}

extension FunctionResponse {
    /// The members that Lambda's runtimes put into an error response.
    private static let errorMembers = [
        "errorMessage", "errorType", "requestId", "stackTrace", "trace", "cause",
    ]

    /// Reads the last line that a successful command printed, which is a response or a log line.
    public init(printed line: [UInt8]) {
        self = .done(failures: [], state: nil)
        guard line.first == UInt8(ascii: "{") else { return }
        guard var value = try? JSONValue(parsing: line) else {
            // Taking a malformed list of failures for a log line would lose their records.
            let words = String(decoding: line.prefix(100), as: UTF8.self).split { !$0.isLetter }
            if words.starts(with: ["batchItemFailures", "itemIdentifier"]) {
                self = .failed("its batchItemFailures are not valid JSON; print them as JSON")
            }
            return
        }
        let isError = value.members?.allSatisfy { Self.errorMembers.contains($0.name) } == true
        if !isError { value["errorMessage"] = nil }
        self.init(value)
    }

    /// Parses a function's return value; an empty response means success.
    public init(returned bytes: [UInt8]) {
        guard !bytes.allSatisfy({ $0 <= 0x20 }) else {
            self = .done(failures: [], state: nil)
            return
        }
        guard let value = try? JSONValue(parsing: bytes) else {
            self = .failed("the function's response is not JSON")
            return
        }
        self.init(value)
    }

    private init(_ value: JSONValue) {
        if let message = value["errorMessage"]?.string, value["batchItemFailures"] == nil {
            let type = value["errorType"]?.string
            self = .failed(type.map { "\($0): \(message)" } ?? message)
            return
        }
        let failures = value["batchItemFailures"]?.array ?? []
        self = .done(
            // A missing or invalid identifier is treated as one that matches no record.
            failures: failures.map { $0["itemIdentifier"]?.string.flatMap(StreamIdentifiers.parseSequence) },
            state: value["state"].flatMap { $0 == .null ? nil : $0.serialized() }
        )
    }
}
