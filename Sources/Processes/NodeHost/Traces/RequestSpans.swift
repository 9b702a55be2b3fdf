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

    private let tools: NodeTracingContext
    private var open: [OperationOrigin: Request] = [:]
    /// The request that each outstanding call serves.
    private var callers: [UInt64: OperationOrigin] = [:]

    init(_ tools: NodeTracingContext) { self.tools = tools }

    func traceContext(of origin: OperationOrigin) -> TraceContext? {
        self.open[origin]?.span.context
    }

    // MARK: Clients

    /// Starts the span of a fully received request, before it waits for admission.
    func beginClientRequest(_ request: HTTPRequest, bytes: [UInt8], as id: RequestID) {
        guard let header = TraceHeader.parseTraceparent(among: bytes[request.headers]),
            header.isSampled == true,
            let name = Span.operationName(fromTarget: bytes[request.operation])
        else { return }
        self.beginSpan(
            for: .client(id),
            parent: header.parent,
            named: name,
            at: self.tools.loop.now
        )
        self.open[.client(id)]?.span.setAttribute("db.operation.name", name)
    }

    func endClientRequest(_ id: RequestID, status: Int, body: [UInt8]) {
        self.endSpan(for: .client(id), at: self.tools.loop.now) { span in
            span.recordResponse(status: status, body: body[...])
            span.setAttribute("db.response.status_code", "\(status)")
        }
    }

    // MARK: Requests

    func beginSpan(
        for origin: OperationOrigin,
        parent: TraceContext,
        named name: String = "carry out",
        at now: UInt64
    ) {
        guard self.tools.canOpenSpan(openCount: self.open.count) else { return }
        var span = self.tools.tracer.startSpan(name, kind: .server, under: parent, at: now)
        span.setAttribute("db.system.name", "aws.dynamodb")
        self.endSpan(for: origin, at: now) { $0.set(outcome: "unknown") }
        self.open[origin] = Request(span: span)
    }

    /// Records that the core is receiving the operation.
    func recordSubmission(_ operation: Operation, from origin: OperationOrigin, at now: UInt64) {
        guard var span = self.open[origin]?.span else { return }
        span.addEvent("taken in", at: now)
        let tables = Set(operation.tableNames).sorted()
        if !tables.isEmpty { span.setAttribute("aws.dynamodb.table_names", .texts(tables)) }
        if tables.count == 1 {
            span.setAttribute("db.collection.name", tables[0])
            span.name += " " + tables[0]
        }
        self.open[origin]?.span = span
    }

    private func endSpan(
        for origin: OperationOrigin,
        at now: UInt64,
        _ describe: (inout Span) -> Void
    ) {
        guard var request = self.open.removeValue(forKey: origin) else { return }
        for (call, span) in request.calls {
            self.callers[call] = nil
            self.tools.abandonSpan(span, at: now)
        }
        describe(&request.span)
        self.tools.tracer.endSpan(request.span, at: now)
    }

    func abandonSpans(startedBefore time: UInt64, at now: UInt64) {
        for (origin, request) in self.open where request.span.start < time {
            self.endSpan(for: origin, at: now) { $0.set(outcome: "unknown") }
        }
    }

    // MARK: Other nodes

    func traceEffect(_ effect: NodeSideEffect, _ node: borrowing Node, at now: UInt64) {
        guard !self.open.isEmpty else { return }
        switch effect {
        case .forward(let id, _, let peer, let call):
            self.beginPeerCallSpan(
                to: peer,
                named: "hand over",
                call: call,
                for: .client(id),
                at: now
            )
        case .send(.statementRequest(let call, _), let peer):
            self.beginPeerCallSpan(
                to: peer,
                named: "hand over",
                call: call,
                for: node.requester(ofCall: call),
                at: now
            )
        case .send(.work(let call, let partition, let work), let peer):
            let origin = node.requester(ofCall: call)
            self.beginPeerCallSpan(
                to: peer,
                named: "ask to " + work.verb,
                call: call,
                for: origin,
                in: partition,
                at: now
            )
        case .respond(.peer(let peer, let call), let response):
            self.endSpan(for: .peer(peer, call: call), at: now) { $0.recordOutcome(response) }
        case .send(.operationResponse(let call, let response), let peer):
            self.endSpan(for: .peer(peer, call: call), at: now) { $0.recordOutcome(response) }
        case .send(.workDone(let call, let result), let peer):
            self.endSpan(for: .peer(peer, call: call), at: now) { $0.recordOutcome(result) }
        default: break
        }
    }

    func traceMessage(_ message: Message, from sender: NodeID, at now: UInt64) {
        guard !self.open.isEmpty else { return }
        switch message {
        case .work(let call, _, let work):
            self.open[.peer(sender, call: call)]?.span.name = work.verb
        case .operationResponse(let call, let response):
            self.endPeerCallSpan(call, at: now) { $0.recordOutcome(response) }
        case .workDone(let call, let result):
            self.endPeerCallSpan(call, at: now) { $0.recordOutcome(result) }
        default: break
        }
    }

    private func beginPeerCallSpan(
        to peer: NodeID,
        named name: String,
        call: UInt64,
        for origin: OperationOrigin?,
        in partition: PartitionID? = nil,
        at now: UInt64
    ) {
        guard let origin, let parent = self.traceContext(of: origin),
            self.tools.canOpenSpan(openCount: self.callers.count)
        else { return }
        var span = self.tools.tracer.startSpan(name, kind: .client, under: parent, at: now)
        span.setAttribute("atoll.peer", self.tools.nodeName(of: peer))
        if let partition { span.setAttribute("atoll.partition", partition.number) }
        self.open[origin]?.calls[call] = span
        self.callers[call] = origin
        self.tools.propagateContext(.call(call), of: span, to: peer)
    }

    private func endPeerCallSpan(_ call: UInt64, at now: UInt64, _ describe: (inout Span) -> Void) {
        guard let origin = self.callers.removeValue(forKey: call),
            var span = self.open[origin]?.calls.removeValue(forKey: call)
        else { return }
        describe(&span)
        self.tools.tracer.endSpan(span, at: now)
    }
}
