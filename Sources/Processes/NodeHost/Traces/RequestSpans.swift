import Catalog
import DynamoAPI
import EventLoop
import HTTP
import NodeCore
import Primitives
import Tracing

/// Traces the requests that a node receives, and the calls that it makes to other nodes for them.
final class RequestSpans {
    private struct Request {
        var span: Span
        /// The spans of outstanding calls to other nodes, by call number.
        var calls: [UInt64: Span] = [:]
    }

    private let tools: SpanTools
    private var open: [Origin: Request] = [:]
    /// The request that each outstanding call serves.
    private var callers: [UInt64: Origin] = [:]

    init(_ tools: SpanTools) { self.tools = tools }

    func context(of origin: Origin) -> TraceContext? { self.open[origin]?.span.context }

    // MARK: Clients

    /// Starts the span of a fully received request, before it waits for admission.
    func beginClientRequest(_ request: HTTPRequest, _ bytes: [UInt8], as id: RequestID) {
        guard let header = TraceHeader.traceparent(among: bytes[request.headers]),
            header.isSampled == true, let name = Span.operation(target: bytes[request.operation])
        else { return }
        self.begin(.client(id), header.parent, named: name, at: self.tools.loop.now)
        self.open[.client(id)]?.span.set("db.operation.name", name)
    }

    func endClientRequest(_ id: RequestID, status: Int, body: [UInt8]) {
        self.end(.client(id), at: self.tools.loop.now) { span in
            span.recordResponse(status: status, body: body[...])
            span.set("db.response.status_code", "\(status)")
        }
    }

    // MARK: Requests

    func begin(
        _ origin: Origin,
        _ parent: TraceContext,
        named name: String = "carry out",
        at now: UInt64
    ) {
        guard self.tools.hasRoom(openCount: self.open.count) else { return }
        var span = self.tools.tracer.begin(name, .server, under: parent, at: now)
        span.set("db.system.name", "aws.dynamodb")
        self.end(origin, at: now) { $0.set(outcome: "unknown") }
        self.open[origin] = Request(span: span)
    }

    /// Records that the core is receiving the operation.
    func recordSubmission(_ operation: Operation, from origin: Origin, at now: UInt64) {
        guard var span = self.open[origin]?.span else { return }
        span.addEvent("taken in", at: now)
        let tables = Set(operation.tableNames).sorted()
        if !tables.isEmpty { span.set("aws.dynamodb.table_names", .texts(tables)) }
        if tables.count == 1 {
            span.set("db.collection.name", tables[0])
            span.name += " " + tables[0]
        }
        self.open[origin]?.span = span
    }

    private func end(_ origin: Origin, at now: UInt64, _ describe: (inout Span) -> Void) {
        guard var request = self.open.removeValue(forKey: origin) else { return }
        for (call, span) in request.calls {
            self.callers[call] = nil
            self.tools.abandon(span, at: now)
        }
        describe(&request.span)
        self.tools.tracer.end(request.span, at: now)
    }

    func abandon(before time: UInt64, at now: UInt64) {
        for (origin, request) in self.open where request.span.start < time {
            self.end(origin, at: now) { $0.set(outcome: "unknown") }
        }
    }

    // MARK: Other nodes

    func traceEffect(_ effect: Effect, _ node: borrowing Node, at now: UInt64) {
        guard !self.open.isEmpty else { return }
        switch effect {
        case .forward(let id, _, let peer, let call):
            self.beginCall(to: peer, named: "hand over", call: call, for: .client(id), at: now)
        case .send(.statementRequest(let call, _), let peer):
            self.beginCall(to: peer, named: "hand over", call: call, for: node.requester(ofCall: call), at: now)
        case .send(.work(let call, let partition, let work), let peer):
            let origin = node.requester(ofCall: call)
            self.beginCall(to: peer, named: "ask to " + work.verb, call: call, for: origin, in: partition, at: now)
        case .respond(.peer(let peer, let call), let response):
            self.end(.peer(peer, call: call), at: now) { $0.recordOutcome(response) }
        case .send(.operationResponse(let call, let response), let peer):
            self.end(.peer(peer, call: call), at: now) { $0.recordOutcome(response) }
        case .send(.workDone(let call, let result), let peer):
            self.end(.peer(peer, call: call), at: now) { $0.recordOutcome(result) }
        default: break
        }
    }

    func traceMessage(_ message: Message, from sender: NodeID, at now: UInt64) {
        guard !self.open.isEmpty else { return }
        switch message {
        case .work(let call, _, let work):
            self.open[.peer(sender, call: call)]?.span.name = work.verb
        case .operationResponse(let call, let response): self.endCall(call, at: now) { $0.recordOutcome(response) }
        case .workDone(let call, let result): self.endCall(call, at: now) { $0.recordOutcome(result) }
        default: break
        }
    }

    private func beginCall(
        to peer: NodeID,
        named name: String,
        call: UInt64,
        for origin: Origin?,
        in partition: PartitionID? = nil,
        at now: UInt64
    ) {
        guard let origin, let parent = self.context(of: origin),
            self.tools.hasRoom(openCount: self.callers.count)
        else { return }
        var span = self.tools.tracer.begin(name, .client, under: parent, at: now)
        span.set("atoll.peer", self.tools.name(peer))
        if let partition { span.set("atoll.partition", partition.number) }
        self.open[origin]?.calls[call] = span
        self.callers[call] = origin
        self.tools.propagateContext(.call(call), of: span, to: peer)
    }

    private func endCall(_ call: UInt64, at now: UInt64, _ describe: (inout Span) -> Void) {
        guard let origin = self.callers.removeValue(forKey: call),
            var span = self.open[origin]?.calls.removeValue(forKey: call)
        else { return }
        describe(&span)
        self.tools.tracer.end(span, at: now)
    }
}
