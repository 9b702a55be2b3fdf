import ControlAPI
import EventLoop
import NodeCore
import Primitives
import Raft
import Topology
import Tracing

/// Makes a node's spans of what goes into its core and of what comes out.
///
/// A node begins no trace: it goes on with those that a request's header or another node's
/// ``TraceMark`` names. The core only tells for whom it works (``WaitRecord``).
final class NodeTracer {
    let requests: RequestSpans
    private let entries: EntrySpans
    private let changes: ChangeSpans
    private let tracer: Tracer
    private let loop: EventLoop

    private static let sweepInterval: Nanoseconds = .seconds(5)

    /// `mark` sends a mark to a node, if that can read it.
    init(
        _ settings: TraceSettings,
        _ member: Topology.Node,
        cluster: String,
        on loop: EventLoop,
        topology: @escaping () -> Topology,
        mark: @escaping (TraceMark, NodeID) -> Void
    ) {
        let region = topology().region(member.region).name
        let resource = [
            ("service.name", "atoll-" + region), ("service.namespace", cluster),
            ("service.instance.id", member.name), ("cloud.region", region),
            ("cloud.availability_zone", region + member.zone),
        ]
        self.loop = loop
        self.tracer = Tracer(settings, resource: resource.map { .init($0, .text($1)) }, on: loop)
        let tools = SpanTools(tracer: self.tracer, loop: loop, topology: topology, send: mark)
        self.requests = RequestSpans(tools)
        self.entries = EntrySpans(tools)
        self.changes = ChangeSpans(tools)
        loop.timer(afterNanoseconds: Self.sweepInterval, everyNanoseconds: Self.sweepInterval) {
            [unowned self] in self.giveUp(isLast: false)
        }
    }

    var status: NodeAPI.TraceStatus { self.tracer.status }

    /// Before the core takes it in.
    func take(_ event: Event, at now: UInt64) {
        if case .operation(let operation, let origin) = event {
            return self.requests.taken(operation, from: origin, at: now)
        }
        guard case .message(let message, let sender) = event else { return }
        switch message {
        case .trace(let mark):
            let parent = TraceContext(trace: mark.trace, span: mark.parent)
            switch mark.subject {
            case .call(let call): self.requests.begin(.peer(sender, call: call), parent, at: now)
            case .change(let source, let partition, let ordinal, let key):
                let change = ChangeSpans.Change(partition: partition, ordinal: ordinal, key: key)
                self.changes.arrived(change, from: source, parent, at: now)
            }
        case .raft(let partition, _, _, .appendResponse(let response)):
            guard case .matched(let index) = response.outcome else { return }
            self.entries.matched(through: index.value, in: partition, by: sender, at: now)
        case .replicated(let answer): self.changes.acknowledged(answer, at: now)
        default: self.requests.heard(message, from: sender, at: now)
        }
    }

    /// A turn is committed, and these effects are about to be performed: marks go ahead of them.
    func turnEnded(_ effects: [Effect], _ node: inout Node, at now: UInt64) {
        for record in node.takeWaits() { self.take(record, node) }
        for effect in effects {
            switch effect {
            case .send(.raft(let partition, _, _, .append(let append)), let follower):
                guard let first = append.entries.first, let last = append.entries.last else {
                    break
                }
                let indexes = first.index.value...last.index.value
                self.entries.sent(indexes, of: partition, to: follower, at: now)
            case .send(.replicate(let batch), let peer): self.changes.sent(batch, to: peer, at: now)
            case .send(.replicated(let answer), let source):
                self.changes.answered(answer, to: source, at: now)
            default: self.requests.perform(effect, node, at: now)
            }
        }
    }

    private func take(_ record: WaitRecord, _ node: borrowing Node) {
        switch record {
        case .proposed(let ticket, let party, let partition, let index, let at):
            let parents =
                switch party {
                case .request(let origin): self.requests.context(of: origin).map { [$0] } ?? []
                case .changes(let source, let answer): self.changes.contexts(answer, to: source)
                }
            let place = EntrySpans.Place(partition: partition, index: index)
            self.entries.proposed(ticket, place, for: parents, at: at.nanoseconds)
        case .ended(let ticket, let isApplied, let at):
            let ended = self.entries.ended(ticket, isApplied: isApplied, at: at.nanoseconds)
            guard let (place, parent) = ended, isApplied,
                let owed = node.change(in: place.partition, at: place.index)
            else { return }
            self.changes.made(owed, in: place.partition, parent, at: at.nanoseconds)
        }
    }

    /// Ends the spans whose ends this node is not going to see.
    private func giveUp(isLast: Bool) {
        let now = self.loop.now
        func before(_ patience: Nanoseconds) -> UInt64 { isLast ? .max : now - min(now, patience) }
        self.requests.giveUp(before: before(SpanTools.patience), at: now)
        self.entries.giveUp(before: before(SpanTools.patience), at: now)
        self.changes.giveUpArrivals(before: before(SpanTools.patience), at: now)
        self.changes.giveUpShipments(before: before(SpanTools.shipmentPatience), at: now)
    }

    func close() {
        self.giveUp(isLast: true)
        self.tracer.close()
    }
}

/// What all spans of a node are made with.
struct SpanTools {
    let tracer: Tracer
    let loop: EventLoop
    let topology: () -> Topology
    let send: (TraceMark, NodeID) -> Void

    /// Open spans of one sort; further ones are dropped.
    static let openMax = 8_192
    /// Longer than any request lasts.
    static let patience: Nanoseconds = .seconds(30)
    /// Changes may wait for as long as regions are cut off from each other.
    static let shipmentPatience: Nanoseconds = .seconds(900)

    /// Whether another span may be opened beside so many; if not, it is counted.
    func hasRoom(beside count: Int) -> Bool {
        if count >= Self.openMax { self.tracer.drop() }
        return count < Self.openMax
    }

    func name(_ node: NodeID) -> String { self.topology().node(node).name }
    func name(_ region: RegionID) -> String { self.topology().region(region).name }

    func mark(_ subject: TraceMark.Subject, of span: Span, to node: NodeID) {
        self.send(TraceMark(trace: span.context.trace, parent: span.context.span, subject), node)
    }

    /// Ends a span of which this node does not know how it went on.
    func giveUp(_ span: Span, at now: UInt64) {
        var span = span
        span.set(outcome: "unknown")
        self.tracer.end(span, at: now)
    }
}
