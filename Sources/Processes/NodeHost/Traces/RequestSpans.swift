import Catalog
import DynamoAPI
import EventLoop
import HTTP
import NodeCore
import Primitives
import Tracing

/// The spans of what clients and other nodes ask of this one, and of what it asks others for them.
final class RequestSpans {
    private struct Request {
        var span: Span
        /// What other nodes have not answered yet, by the numbers of the calls.
        var calls: [UInt64: Span] = [:]
    }

    private let tools: SpanTools
    private var open: [Origin: Request] = [:]
    /// Whose each of those calls is.
    private var callers: [UInt64: Origin] = [:]

    init(_ tools: SpanTools) { self.tools = tools }

    func context(of origin: Origin) -> TraceContext? { self.open[origin]?.span.context }

    // MARK: Clients

    /// A request is whole, and may have to wait for its turn.
    func arrived(_ request: HTTPRequest, _ bytes: [UInt8], as id: RequestID) {
        guard let header = TraceHeader.traceparent(among: bytes[request.headers]),
            header.isSampled == true, let name = Span.operation(target: bytes[request.operation])
        else { return }
        self.begin(.client(id), header.parent, named: name, at: self.tools.loop.now)
        self.open[.client(id)]?.span.set("db.operation.name", name)
    }

    func answered(_ id: RequestID, status: Int, body: [UInt8]) {
        self.end(.client(id), at: self.tools.loop.now) { span in
            span.answered(status: status, body: body[...])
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
        guard self.tools.hasRoom(beside: self.open.count) else { return }
        var span = self.tools.tracer.begin(name, .server, under: parent, at: now)
        span.set("db.system.name", "aws.dynamodb")
        self.end(origin, at: now) { $0.set(outcome: "unknown") }
        self.open[origin] = Request(span: span)
    }

    /// The core gets the operation now.
    func taken(_ operation: Operation, from origin: Origin, at now: UInt64) {
        guard var span = self.open[origin]?.span else { return }
        span.note("taken in", at: now)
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
            self.tools.giveUp(span, at: now)
        }
        describe(&request.span)
        self.tools.tracer.end(request.span, at: now)
    }

    func giveUp(before time: UInt64, at now: UInt64) {
        for (origin, request) in self.open where request.span.start < time {
            self.end(origin, at: now) { $0.set(outcome: "unknown") }
        }
    }

    // MARK: Other nodes

    func perform(_ effect: Effect, _ node: borrowing Node, at now: UInt64) {
        guard !self.open.isEmpty else { return }
        switch effect {
        case .handOver(let id, _, let peer, let call):
            self.ask(peer, "hand over", call, for: .client(id), at: now)
        case .send(.ask(let call, _), let peer):
            self.ask(peer, "hand over", call, for: node.requester(ofCall: call), at: now)
        case .send(.work(let call, let partition, let work), let peer):
            let origin = node.requester(ofCall: call)
            self.ask(peer, "ask to " + work.verb, call, for: origin, in: partition, at: now)
        case .answer(.peer(let peer, let call), let answer):
            self.end(.peer(peer, call: call), at: now) { $0.take(answer) }
        case .send(.operationAnswer(let call, let answer), let peer):
            self.end(.peer(peer, call: call), at: now) { $0.take(answer) }
        case .send(.workDone(let call, let result), let peer):
            self.end(.peer(peer, call: call), at: now) { $0.take(result) }
        default: break
        }
    }

    func heard(_ message: Message, from sender: NodeID, at now: UInt64) {
        guard !self.open.isEmpty else { return }
        switch message {
        case .work(let call, _, let work):
            self.open[.peer(sender, call: call)]?.span.name = work.verb
        case .operationAnswer(let call, let answer): self.told(call, at: now) { $0.take(answer) }
        case .workDone(let call, let result): self.told(call, at: now) { $0.take(result) }
        default: break
        }
    }

    private func ask(
        _ peer: NodeID,
        _ name: String,
        _ call: UInt64,
        for origin: Origin?,
        in partition: PartitionID? = nil,
        at now: UInt64
    ) {
        guard let origin, let parent = self.context(of: origin),
            self.tools.hasRoom(beside: self.callers.count)
        else { return }
        var span = self.tools.tracer.begin(name, .client, under: parent, at: now)
        span.set("atoll.peer", self.tools.name(peer))
        if let partition { span.set("atoll.partition", partition.number) }
        self.open[origin]?.calls[call] = span
        self.callers[call] = origin
        self.tools.mark(.call(call), of: span, to: peer)
    }

    private func told(_ call: UInt64, at now: UInt64, _ describe: (inout Span) -> Void) {
        guard let origin = self.callers.removeValue(forKey: call),
            var span = self.open[origin]?.calls.removeValue(forKey: call)
        else { return }
        describe(&span)
        self.tools.tracer.end(span, at: now)
    }
}
