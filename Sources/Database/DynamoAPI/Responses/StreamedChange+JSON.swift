import DataModel
import JSON
import Primitives

/// Encodes DynamoDB Streams responses.
extension JSONWriter {
    mutating func write(_ response: StreamResponse) {
        switch response {
        case .streams(let streams, let last):
            self.objects("Streams", streams) { $0.write($1) }
            if let last { self.member("LastEvaluatedStreamArn", last.arn) }
        case .stream(let details):
            self.beginObject("StreamDescription")
            self.write(details)
            self.endObject()
        case .iterator(let iterator): self.member("ShardIterator", StreamIdentifiers.formatIterator(iterator))
        case .records(let records, let next):
            self.objects("Records", records) { $0.write($1) }
            if let next { self.member("NextShardIterator", StreamIdentifiers.formatIterator(next)) }
        }
    }

    private mutating func write(_ stream: StreamSummary) {
        self.member("StreamArn", stream.arn)
        self.member("TableName", stream.table)
        self.member("StreamLabel", stream.label)
    }

    private mutating func write(_ details: StreamDetails) {
        self.write(details.summary)
        self.member("StreamStatus", details.status.name)
        self.member("StreamViewType", details.view.name)
        self.member("CreationRequestDateTime", number: TimestampFormat.seconds(details.summary.enabledAt))
        self.writeKeySchema(details.schema.attributes, partitionKeys: 1)
        self.objects("Shards", details.shards) { writer, shard in
            writer.member("ShardId", StreamIdentifiers.formatShard(shard.name))
            if let parent = shard.parent {
                writer.member("ParentShardId", StreamIdentifiers.formatShard(parent))
            }
            writer.beginObject("SequenceNumberRange")
            writer.member("StartingSequenceNumber", StreamIdentifiers.formatSequence(shard.first))
            if let last = shard.last {
                writer.member("EndingSequenceNumber", StreamIdentifiers.formatSequence(last))
            }
            writer.endObject()
        }
        if let last = details.lastEvaluated {
            self.member("LastEvaluatedShardId", StreamIdentifiers.formatShard(last))
        }
    }

    /// Writes a record in the GetRecords format, or in the Lambda event format if `source` is set.
    mutating func write(_ change: StreamedChange, source: StreamSummary? = nil) {
        self.member("eventID", change.id)
        self.member("eventName", change.event.name)
        self.member("eventVersion", "1.1")
        self.member("eventSource", "aws:dynamodb")
        self.member("awsRegion", change.region)
        self.beginObject("dynamodb")
        // Rounded down to the second, as documented.
        self.member("ApproximateCreationDateTime", Int(change.at.nanoseconds / 1_000_000_000))
        self.member("Keys", change.key)
        if let current = change.current { self.member("NewImage", current) }
        if let former = change.former { self.member("OldImage", former) }
        self.member("SequenceNumber", StreamIdentifiers.formatSequence(change.sequence))
        self.member("SizeBytes", change.size)
        self.member("StreamViewType", change.view.name)
        self.endObject()
        if change.isExpiry {
            self.beginObject("userIdentity")
            self.member(source == nil ? "PrincipalId" : "principalId", "dynamodb.amazonaws.com")
            self.member(source == nil ? "Type" : "type", "Service")
            self.endObject()
        }
        if let source { self.member("eventSourceARN", source.arn) }
    }
}

extension StreamStatus {
    fileprivate var name: String {
        switch self {
        case .enabling: "ENABLING"
        case .enabled: "ENABLED"
        case .disabling: "DISABLING"
        case .disabled: "DISABLED"
        }
    }
}

extension StreamedChange {
    /// The event ID, 32 hexadecimal digits that are identical on every read of the record.
    var id: String {
        var writer = ByteWriter(reserving: 64)
        writer.block(Array(self.region.utf8))
        writer.u64(self.sequence)
        writer.u64(self.at.nanoseconds)
        writer.block(self.key.bytes)
        return [0 as UInt64, 1].map { seed in
            let digits = String(XXHash64.hash(writer.bytes, seed: seed), radix: 16)
            return String(repeating: "0", count: 16 - digits.utf8.count) + digits
        }.joined()
    }
}

extension StreamView {
    /// The `StreamViewType` value.
    public var name: String { APIEnums.streamView.name(of: self) }
}
