import HTTP
import Tracing

/// The span of a request at the gateway, which decides whether it is traced at all.
final class TracedRequest {
    private let tracer: Tracer
    private var span: Span

    /// Nil for what is not sampled, or no operation of DynamoDB.
    init?(_ request: HTTPRequest, _ bytes: [UInt8], region: String, _ tracer: Tracer, at: UInt64) {
        guard let parent = tracer.parent(by: TraceHeader(among: bytes[request.headers])),
            let operation = Span.operation(target: bytes[request.operation])
        else { return nil }
        self.tracer = tracer
        self.span = tracer.begin("DynamoDB." + operation, .server, under: parent, at: at)
        self.span.set("db.system.name", "aws.dynamodb")
        self.span.set("db.operation.name", operation)
        self.span.set("cloud.region", region)
    }

    /// The request goes to a node; gives the header line by which that goes on with the trace.
    func sent(at now: UInt64) -> [UInt8] {
        self.span.note("sent to a node", at: now)
        return Array("traceparent: \(self.span.context.traceparent)\r\n".utf8)
    }

    func swallowed(at now: UInt64) { self.span.note("dropped by a fault", at: now) }

    func answered(status: Int, body: ArraySlice<UInt8>, at now: UInt64) {
        self.span.answered(status: status, body: body)
        self.tracer.end(self.span, at: now)
    }

    func closed(at now: UInt64) {
        self.span.failure = "the connection closed before a response"
        self.tracer.end(self.span, at: now)
    }
}
