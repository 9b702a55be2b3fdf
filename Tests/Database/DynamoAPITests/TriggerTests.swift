import DataModel
import DynamoAPI
import GlobalReplication
import HTTP
import JSON
import Primitives
import Testing

/// What functions are called with, what they answer, and how filters choose.
@Suite("Trigger texts") struct TriggerTests {
    private let source = StreamSummary(
        region: "us-east-1",
        table: "t",
        enabledAt: WallTime(nanoseconds: 0)
    )

    private func change(_ value: Int, isExpiry: Bool = false) -> StreamChangeRecord {
        StreamChangeRecord(
            .insert,
            region: "us-east-1",
            sequence: 5,
            timestamp: .zero,
            at: WallTime(nanoseconds: 2_000_000_000),
            .newImage,
            key: Item(["pk": "a"]),
            former: nil,
            current: Item(["pk": "a", "v": .number(DecimalNumber(value)), "tags": ["x", "y"]]),
            isExpiry: isExpiry
        )
    }

    private struct NoFilter: Error {}

    @Test("an event says of each record where it is from, and who removed an expired item")
    func event() throws {
        let name = ShardName(openedAt: 1, partition: 2)
        let event = TriggerInvocationPayload.changes([self.change(1, isExpiry: true)], name, nil)
        let json = try JSONValue(parsing: event.encoded(self.source))
        let record = try #require(json["Records"]?.array?.first)
        #expect(record["eventSourceARN"]?.string == self.source.arn)
        #expect(record["userIdentity"]?["principalId"]?.string == "dynamodb.amazonaws.com")
        #expect(record["dynamodb"]?["SequenceNumber"]?.string == "100000000000000000005")
        #expect(json["window"] == nil)
    }

    @Test("a tumbling window's state is passed to the next invocation") func window() throws {
        let name = ShardName(openedAt: 1, partition: 2)
        let window = TumblingWindow(start: 60, end: 120, state: Array(#"{"n":[1,2]}"#.utf8))
        let event = TriggerInvocationPayload.changes([], name, window)
        let json = try JSONValue(parsing: event.encoded(self.source))
        #expect(json["state"]?["n"]?.array?.count == 2)
        #expect(json["window"]?["end"]?.string == "1970-01-01T00:02:00Z")
        #expect(json["isFinalInvokeForWindow"]?.bool == false)
    }

    @Test(
        "a function's response is parsed into an invocation result",
        arguments: [
            ("", .done(failures: [], state: nil)),
            ("null", .done(failures: [], state: nil)),
            (#"{"batchItemFailures":[]}"#, .done(failures: [], state: nil)),
            (
                #"{"batchItemFailures":[{"itemIdentifier":"100000000000000000005"}]}"#,
                .done(failures: [5], state: nil)
            ),
            (
                #"{"batchItemFailures":[{"itemIdentifier":""},{"id":"x"}]}"#,
                .done(failures: [nil, nil], state: nil)
            ),
            (#"{"state":{"a":1}}"#, .done(failures: [], state: Array(#"{"a":1}"#.utf8))),
            (
                #"{"errorMessage":"no","errorType":"KeyError"}"#,
                .failed("KeyError: no")
            ),
            ("Traceback", .failed("the function's response is not JSON")),
        ] as [(String, TriggerInvocationResult)]
    )
    func responses(text: String, response: TriggerInvocationResult) {
        #expect(TriggerInvocationResult(returned: Array(text.utf8)) == response)
    }

    @Test(
        "filter patterns match only the expected records",
        arguments: [
            (#"{"eventName":["INSERT"]}"#, true),
            (#"{"eventName":["REMOVE","MODIFY"]}"#, false),
            (#"{"dynamodb":{"NewImage":{"v":{"N":["7"]}}}}"#, true),
            (#"{"dynamodb":{"NewImage":{"v":{"N":[7]}}}}"#, false),
            (#"{"dynamodb":{"NewImage":{"pk":{"S":[{"prefix":"a"}]}}}}"#, true),
            (#"{"dynamodb":{"NewImage":{"pk":{"S":[{"suffix":"b"}]}}}}"#, false),
            (#"{"dynamodb":{"NewImage":{"pk":{"S":[{"anything-but":["b","c"]}]}}}}"#, true),
            (#"{"dynamodb":{"NewImage":{"pk":{"S":[{"equals-ignore-case":"A"}]}}}}"#, true),
            (#"{"dynamodb":{"NewImage":{"tags":{"L":{"S":["y"]}}}}}"#, true),
            (#"{"dynamodb":{"NewImage":{"gone":{"S":[{"exists":false}]}}}}"#, true),
            (#"{"dynamodb":{"OldImage":{"pk":{"S":[{"exists":true}]}}}}"#, false),
            (#"{"dynamodb":{"SizeBytes":[{"numeric":[">",0,"<",1000]}]}}"#, true),
            (#"{"$or":[{"eventName":["REMOVE"]},{"awsRegion":["us-east-1"]}]}"#, true),
            (#"{"userIdentity":{"type":["Service"]}}"#, false),
        ] as [(String, Bool)]
    )
    func filters(text: String, matches: Bool) throws {
        let filter = JSONValue.object([.init("Pattern", .string(text))])
        let body: JSONValue = [
            "UUID": "00000000-0000-0000-0000-000000000000",
            "FilterCriteria": ["Filters": .array([filter])],
        ]
        let bytes = body.serialized()
        let operation = try OperationDecoder.decode(
            .updateEventSourceMapping,
            body: 0..<bytes.count,
            in: bytes
        )
        guard case .table(.trigger(.update(_, let changes))) = operation,
            case .filters(let patterns)? = changes.first
        else { throw NoFilter() }
        let tree = self.change(7).recordForFilterMatching(sourceARN: self.source.arn)
        #expect(patterns.map { $0.matches(tree) } == [matches])
    }

    @Test(
        "addresses of this machine alone",
        arguments: [
            ("http://localhost:9000", 9_000 as UInt16?),
            ("http://127.0.0.1:3001/2015-03-31/functions/f/invocations", 3_001),
            ("http://example.org:9000", nil), ("https://localhost:9000", nil),
            ("http://localhost:x", nil), ("http://localhost:2375/containers/create", nil),
            ("http://localhost:9000/2015-03-31/functions/a b", nil),
        ]
    )
    func addresses(text: String, port: UInt16?) {
        #expect((try? LambdaFunctionEndpoint(text))?.port == port)
    }

    @Test("Lambda's paths name operations") func paths() throws {
        var parser = RequestParser()
        parser.append(
            Array(
                """
                PUT /2015-03-31/event-source-mappings/abc HTTP/1.1\r
                Host: x\r
                Authorization: a\r
                Content-Length: 15\r
                \r
                {"BatchSize":3}
                """.utf8
            )
        )
        let request = try #require(try parser.next())
        let read = try LambdaRESTRouter.translateRequest(request, parser.bytes)
        let target = String(decoding: read.bytes[read.target], as: UTF8.self)
        #expect(target == ServiceOperation.updateEventSourceMapping.target)
        let body = try JSONValue(parsing: Array(read.bytes[read.body]))
        #expect(body["UUID"]?.string == "abc")
        #expect(body["BatchSize"]?.int == 3)
    }

    @Test(
        "a pattern that could never hold is refused",
        arguments: [
            #"{"eventName":"INSERT"}"#, #"{"eventName":[]}"#, #"{"dynamodb":{"Keys":1}}"#,
            #"{"a":[{"numeric":["~",1]}]}"#, #"{"a":[{"numeric":[">"]}]}"#,
            #"{"a":[{"wildcard":"x*"}]}"#, #"{"a":[{"prefix":1}]}"#, #"{"$or":["a"]}"#,
        ]
    )
    func unsoundPatterns(text: String) {
        let body: JSONValue = [
            "UUID": "00000000-0000-0000-0000-000000000000",
            "FilterCriteria": ["Filters": [["Pattern": .string(text)]]],
        ]
        let bytes = body.serialized()
        #expect {
            _ = try OperationDecoder.decode(
                .updateEventSourceMapping,
                body: 0..<bytes.count,
                in: bytes
            )
        } throws: { error in
            (error as? ServiceError)?.message.hasPrefix("Invalid filter pattern") == true
        }
    }
}
