import DataModel
import DynamoAPI
import GlobalReplication
import JSON
import Primitives
import Testing

@Suite("Event source mappings") struct MappingTests {
    private static let source = StreamSummary(
        region: "us-east-1",
        table: "things",
        enabledAt: WallTime(nanoseconds: 0)
    )
    private static let shard = ShardName(openedAt: 1, partition: 2)
    private static let change = StreamChangeRecord(
        .remove,
        region: "us-east-1",
        sequence: 5,
        timestamp: .zero,
        at: WallTime(nanoseconds: 2_500_000_000),
        .newAndOldImages,
        key: Item(["pk": "a"]),
        former: Item([
            "pk": "a", "b": .binary([1, 2, 255]), "bs": .binarySet([[7]]), "n": .null,
            "m": ["yes": true, "v": .number(DecimalNumber(7))],
        ]),
        current: nil,
        isExpiry: true
    )

    /// Decodes a CreateEventSourceMapping with more members, and returns the mapping's settings.
    private static func settings(_ members: JSONValue) throws(ServiceError) -> TriggerSettings {
        var body: JSONValue = [
            "EventSourceArn": .string(self.source.arn), "FunctionName": "f",
            "StartingPosition": "LATEST",
        ]
        for member in members.members ?? [] { body[member.name] = member.value }
        let bytes = body.serialized()
        var settings = TriggerSettings()
        if case .table(.trigger(.create(_, _, let changes))) =
            try OperationDecoder.decode(.createEventSourceMapping, body: bytes.indices, in: bytes)
        {
            for change in changes { settings.apply(change) }
        }
        return settings
    }

    /// Returns one pattern for each leaf of a record, with the rule that `rule` makes of its value.
    private static func patterns(_ value: JSONValue, _ rule: (JSONValue) -> JSONValue)
        -> [JSONValue]
    {
        guard let members = value.members else { return [[rule(value.array?.first ?? value)]] }
        return members.flatMap { member in
            self.patterns(member.value, rule).map { .object([.init(member.name, $0)]) }
        }
    }

    @Test("a filter sees every value that the function receives") func filters() throws {
        let event = TriggerInvocationPayload.changes([Self.change], Self.shard, nil).encoded(
            Self.source
        )
        let record = try #require(try JSONValue(parsing: event).arrayMember("Records").first)
        let tree = Self.change.recordForFilterMatching(sourceARN: Self.source.arn)
        func matches(_ pattern: JSONValue) throws -> Bool {
            let text = String(decoding: pattern.serialized(), as: UTF8.self)
            let criteria: JSONValue = ["Filters": [["Pattern": .string(text)]]]
            return try Self.settings(["FilterCriteria": criteria]).filters[0].matches(tree)
        }
        let exact = Self.patterns(record) { $0 }
        #expect(exact.count == 19)
        #expect(try exact.filter { try !matches($0) } == [])
        #expect(try Self.patterns(record) { _ in "other" }.filter(matches) == [])
    }

    @Test(
        "a command's last line is a response only if it has that form",
        arguments: [
            ("{'id': {'S': 'a'}}", true), ("{ Records: [ [Object] ] }", true), ("{", true),
            (#"{"level":"warn","errorMessage":"retrying"}"#, true), ("done", true),
            ("{'batchItemFailures': []}", true),
            ("{'batchItemFailures': [{'itemIdentifier': '1'}]}", false),
            (#"{"batchItemFailures":[{"itemIdentifier":"1"}]}"#, false),
            (#"{"errorMessage":"no","errorType":"KeyError","stackTrace":[]}"#, false),
        ]
    )
    func printed(line: String, succeeds: Bool) {
        let response = TriggerInvocationResult(printed: Array(line.utf8))
        #expect((response == .done(failures: [], state: nil)) == succeeds)
    }

    @Test(
        "a member without effect is rejected",
        arguments: [
            (#"{"ScalingConfig":{"MaximumConcurrency":2}}"#, "ScalingConfig"),
            (#"{"Topics":["t"]}"#, "Topics"),
            (#"{"StartingPositionTimestamp":5}"#, "StartingPositionTimestamp"),
            (#"{"DestinationConfig":{"OnSuccess":{"Destination":"f"}}}"#, "OnSuccess"),
            (#"{"Tags":{"aws:k":"v"}}"#, "aws:k"), (#"{"Tags":{"k":1}}"#, "tag k"),
            (#"{"Tags":[]}"#, "must be a map"),
        ]
    )
    func rejected(members: String, word: String) throws {
        let json = try JSONValue(parsing: Array(members.utf8))
        let error = #expect(throws: ServiceError.self) { try Self.settings(json) }
        #expect(error?.kind == .invalidTrigger && error?.message.contains(word) == true)
    }

    @Test("empty members, by which Terraform removes settings, are accepted") func empty() throws {
        let members: JSONValue = [
            "KMSKeyArn": "", "MetricsConfig": ["Metrics": []], "ScalingConfig": [:], "Tags": [:],
        ]
        #expect(try Self.settings(members) == Self.settings([:]))
    }

    @Test(
        "FunctionArn keeps an alias and an account",
        arguments: [
            ("f", "000000000000:function:f"), ("f:live", "000000000000:function:f:live"),
            ("000000000000:function:f:3", "000000000000:function:f:3"),
            ("arn:aws:lambda:us-east-1:123456789012:function:f", "123456789012:function:f"),
        ]
    )
    func functions(text: String, end: String) throws {
        let settings = try Self.settings(["FunctionName": .string(text)])
        #expect(settings.function == "f")
        #expect(settings.functionARN(in: "us-east-1") == "arn:aws:lambda:us-east-1:" + end)
    }

    @Test(
        "a failure destination's service is parsed from its ARN",
        arguments: [
            ("sqs:us-east-1:000000000000:q", "sqs"), ("sns:eu-west-1:000000000000:t", "sns"),
            ("s3:::my.bucket", "s3"), ("sqs:us-east-1:000000000000:q.fifo", nil),
            ("sqs:us\r\n:000000000000:q", nil), ("s3:::a/b", nil), ("s3:::..", nil), ("s3:::", nil),
            ("events:us-east-1:000000000000:bus", nil),
        ] as [(String, String?)]
    )
    func destinations(end: String, service: String?) {
        #expect(FailureDestination(arn: "arn:aws:" + end)?.service.rawValue == service)
    }

    @Test("a discarded batch's record has AWS's times and error") func record() throws {
        var batch = DiscardedTriggerBatch(
            .retriesExhausted,
            calls: 1,
            function: "f",
            Self.shard,
            [Self.change]
        )
        (batch.discardedAt, batch.isReported) = (WallTime(nanoseconds: 61_250_000_000), true)
        let json = try JSONValue(
            parsing: TriggerInvocationPayload.abandoned(batch).encoded(Self.source)
        )
        #expect(json["timestamp"] == "1970-01-01T00:01:01.250Z")
        #expect(
            json["DDBStreamBatchInfo"]?["approximateArrivalOfLastRecord"] == "1970-01-01T00:00:02Z"
        )
        #expect(json["responseContext"]?["functionError"] == .some(.null))
        #expect(json["payload"] == nil)
    }
}
