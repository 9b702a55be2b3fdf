import DataModel
import HTTP
import JSON
import Primitives

/// Kinesis' PutRecords, as a table's leader asks it.
public enum KinesisRecords {
    /// A whole request.
    ///
    /// - Parameters:
    ///   - changes: 500 at most.
    ///   - precision: of their times.
    ///   - source: the table.
    ///   - stream: the ARN of the data stream.
    ///   - host: who is asked.
    /// - Returns: the request's bytes.
    public static func request(
        _ changes: [StreamedChange],
        _ precision: KinesisDestination.Precision,
        from source: StreamSummary,
        to stream: String,
        host: String
    ) -> [UInt8] {
        var body = JSONWriter(reserving: 4_096)
        body.beginObject()
        body.member("StreamARN", stream)
        body.member("StreamName", String(stream.split(separator: "/").last ?? ""))
        body.objects("Records", changes) { writer, change in
            let data = self.data(of: change, precision, source)
            writer.member("Data", String(decoding: Base64.encoded(data), as: UTF8.self))
            // Changes of one item stay together.
            writer.member("PartitionKey", ResourceID(of: change.key.bytes).text)
        }
        body.endObject()
        var request = HTTPRequestBuilder(method: "POST", target: "/", host: host)
        request.setHeader("X-Amz-Target", "Kinesis_20131202.PutRecords")
        request.setHeader("Content-Type", "application/x-amz-json-1.1")
        // Endpoints on one machine take the region from here, and check no signature.
        request.setHeader(
            "Authorization",
            "AWS4-HMAC-SHA256 Credential=local/20260101/\(source.region)/kinesis/aws4_request, "
                + "SignedHeaders=host, Signature=0"
        )
        return request.bytes(body: body.bytes)
    }

    /// What a consumer of the data stream reads.
    private static func data(
        of change: StreamedChange,
        _ precision: KinesisDestination.Precision,
        _ source: StreamSummary
    ) -> [UInt8] {
        var writer = JSONWriter(reserving: 1_024)
        writer.beginObject()
        writer.member("awsRegion", change.region)
        let seed = change.at.nanoseconds ^ change.sequence
        writer.member("eventID", ResourceID(of: change.key.bytes, seed: seed).text)
        writer.member("eventName", change.event.name)
        writer.name("userIdentity")
        if change.isExpiry {
            writer.beginObject()
            writer.member("principalId", "dynamodb.amazonaws.com")
            writer.member("type", "Service")
            writer.endObject()
        } else {
            writer.null()
        }
        writer.member("recordFormat", "application/json")
        writer.member("tableName", source.table)
        writer.beginObject("dynamodb")
        let isFine = precision == .microsecond
        writer.member(
            "ApproximateCreationDateTime",
            change.at.nanoseconds / (isFine ? 1_000 : 1_000_000)
        )
        writer.write(precision)
        writer.member("Keys", change.key)
        if let current = change.current { writer.member("NewImage", current) }
        if let former = change.former { writer.member("OldImage", former) }
        writer.member("SizeBytes", change.size)
        writer.endObject()
        writer.member("eventSource", "aws:dynamodb")
        writer.endObject()
        return writer.bytes
    }

    /// What the answer says of the changes: from the first that was not taken on all are repeated.
    public static func answer(
        _ status: Int,
        _ body: [UInt8],
        to changes: [StreamedChange]
    ) -> FunctionAnswer {
        guard status == 200, let json = try? JSONValue(parsing: body) else {
            let text = String(decoding: body.prefix(300), as: UTF8.self)
            return .failed("Kinesis returned HTTP \(status): \(text)")
        }
        let failed = (json["Records"]?.array ?? []).firstIndex { $0["ErrorCode"]?.string != nil }
        guard let failed, changes.indices.contains(failed) else {
            return .done(failures: [], state: nil)
        }
        return .done(failures: [changes[failed].sequence], state: nil)
    }
}
