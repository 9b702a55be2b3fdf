import JSON
import Primitives

/// What functions are sent, and what they answer: Lambda's events in JSON.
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
        func time(_ seconds: UInt64) -> String {
            let label = Timestamp.label(WallTime(seconds: seconds))
            return label.prefix { $0 != "." } + "Z"
        }
        self.beginObject("window")
        self.member("start", time(window.start))
        self.member("end", time(window.end))
        self.endObject()
        self.name("state")
        if window.state.isEmpty {
            self.beginObject()
            self.endObject()
        } else {
            self.separate()
            self.verbatim(window.state)
        }
        self.member("shardId", StreamText.shard(shard))
        self.member("eventSourceARN", source.arn)
        self.member("isFinalInvokeForWindow", window.isOver)
        self.member("isWindowTerminatedEarly", false)
    }

    /// Only where the changes are: who gets this reads them in the stream.
    fileprivate mutating func write(_ batch: AbandonedBatch, _ source: StreamSummary) {
        self.beginObject("requestContext")
        self.member("requestId", ResourceID(of: source.arn, seed: batch.first.sequence).text)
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
            self.member("functionError", "Unhandled")
            self.endObject()
        }
        self.member("version", "1.0")
        self.member("timestamp", Timestamp.label(batch.last.at) + "Z")
        self.beginObject("DDBStreamBatchInfo")
        self.member("shardId", StreamText.shard(batch.shard))
        self.member("startSequenceNumber", StreamText.sequence(batch.first.sequence))
        self.member("endSequenceNumber", StreamText.sequence(batch.last.sequence))
        self.member("approximateArrivalOfFirstRecord", Timestamp.label(batch.first.at) + "Z")
        self.member("approximateArrivalOfLastRecord", Timestamp.label(batch.last.at) + "Z")
        self.member("batchSize", batch.count)
        self.member("streamArn", source.arn)
        self.endObject()
    }
}

extension FunctionAnswer {
    /// Reads what a function returned; nothing at all is success.
    public init(returned bytes: [UInt8]) {
        guard !bytes.allSatisfy({ $0 <= 0x20 }) else {
            self = .done(failures: [], state: nil)
            return
        }
        guard let value = try? JSONValue(parsing: bytes) else {
            self = .failed("the function's response is not JSON")
            return
        }
        if let message = value["errorMessage"]?.string, value["batchItemFailures"] == nil {
            let type = value["errorType"]?.string
            self = .failed(type.map { "\($0): \(message)" } ?? message)
            return
        }
        let failures = value["batchItemFailures"]?.array ?? []
        self = .done(
            // A name that is missing or wrong counts as one that no change has.
            failures: failures.map { $0["itemIdentifier"]?.string.flatMap(StreamText.sequence) },
            state: value["state"].flatMap { $0 == .null ? nil : $0.serialized() }
        )
    }
}
