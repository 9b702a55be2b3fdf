import Testing
import Tracing

@Suite("Spans on their way to a collector") struct ExportTests {
    @Test(
        arguments: [
            ("http://localhost:4318", "http://127.0.0.1:4318/v1/traces"),
            ("http://127.0.0.1:4318/", "http://127.0.0.1:4318/v1/traces"),
            ("http://localhost:80/otlp/v1/traces", "http://127.0.0.1:80/otlp/v1/traces"),
            ("http://localhost", nil), ("http://localhost:0", nil), ("http://localhost:65536", nil),
            ("https://localhost:4318", nil), ("http://example.org:4318", nil),
            ("http://localhost:80@example.org", nil), ("http://localhost:80/a b", nil),
        ] as [(String, String?)]
    )
    func collectorAddressesAreNormalizedOrRejected(text: String, read: String?) {
        #expect(TraceSettings(address: text)?.address == read)
    }

    @Test(arguments: [(0, 0), (100_000, 100), (1_000_000, 1_000)] as [(UInt32, Int)])
    func theConfiguredShareOfTracesIsSampled(millionths: UInt32, ofThousand: Int) throws {
        var settings = try #require(TraceSettings(address: "http://localhost:4318"))
        settings.millionths = millionths
        #expect((0..<1_000).count { settings.shouldSample(UInt128($0 * 1_000)) } == ofThousand)
    }

    @Test func eachSpanIsCountedOnce() {
        var queue = SpanQueue(bytesMax: 50, batchBytes: 20)
        for number in 0..<7 { queue.add([UInt8](repeating: UInt8(number), count: 10)) }
        #expect((queue.waiting, queue.sent, queue.dropped) == (5, 0, 2))
        for (first, lost) in [(0, 0), (2, 1), (4, .max)] as [(UInt8, UInt64)] {
            let batch = queue.nextBatch()
            #expect(batch?.encodedSpans.first == first)
            queue.completeBatch(lost: lost)
        }
        #expect((queue.waiting, queue.sent, queue.dropped) == (0, 3, 4))
        let rest = queue.nextBatch()
        #expect(rest == nil)
    }

    @Test func aBatchThatWasHandedOutDoesNotGrow() {
        var queue = SpanQueue()
        queue.add([1])
        let first = queue.nextBatch()
        queue.add([2])
        let again = queue.nextBatch()
        #expect(again == first)
        queue.completeBatch(lost: 0)
        let second = queue.nextBatch()
        #expect(second?.encodedSpans == [2])
    }

    @Test(
        arguments: [
            (200, "{}", nil, false),
            (
                400, #"{"__type":"a.b#ConditionalCheckFailedException"}"#,
                "ConditionalCheckFailedException", false
            ),
            (
                400, #"{"__type":"a.b#ThrottlingException","message":""}"#, "ThrottlingException",
                true
            ),
            (503, "busy", "503", true),
        ] as [(Int, String, String?, Bool)]
    )
    func aSpanRecordsTheErrorTypeOfItsResponse(
        status: Int,
        body: String,
        error: String?,
        isFailure: Bool
    ) {
        var span = Span("a", .server, id: 1, under: TraceContext(trace: 1, span: 0), at: 0)
        span.recordResponse(status: status, body: Array(body.utf8)[...])
        #expect(span.attributes.first { $0.key == "error.type" }?.value == error.map { .text($0) })
        #expect((span.failure != nil) == isFailure)
    }

    @Test(
        arguments: [([], 0), ([0x0A, 0], 0), ([0x0A, 2, 0x08, 7], 7), ([0x7B, 0x7D], 0)]
            as [([UInt8], UInt64)]
    )
    func theRejectedSpanCountIsReadFromTheResponse(response: [UInt8], count: UInt64) {
        #expect(OTLP.rejectedCount(in: response) == count)
    }
}
