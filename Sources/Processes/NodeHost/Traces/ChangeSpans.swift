import GlobalReplication
import NodeCore
import Primitives
import RaftGroups
import Topology
import Tracing

/// The spans of changes between regions: at the leader that made one, and where it arrives.
///
/// A change is known by its partition and its ordinal there, as batches and their answers name it.
final class ChangeSpans {
    struct Change: Equatable {
        var partition: PartitionID
        var ordinal: UInt64
        var key: [UInt8]

        func isConfirmed(by answer: ReplicationAnswer) -> Bool {
            guard case .applied(let upTo) = answer.outcome else { return false }
            return self.ordinal <= upTo && answer.keys.contains(self.key)
        }
    }

    private struct Open {
        var change: Change
        var span: Span
        /// Of an arrival: it is in an entry of the log here.
        var isProposed = false
    }

    /// A partition's changes, to a region or from a node.
    private struct Stream<End: Hashable>: Hashable {
        var partition: PartitionID
        var end: End
    }

    private let tools: SpanTools
    /// From when a change is applied here until a region has acknowledged it.
    private var shipments: [Stream<RegionID>: [Open]] = [:]
    private var shipmentCount = 0
    /// From when it is here until it is acknowledged, or passed on to its partition's leader.
    private var arrivals: [Stream<NodeID>: [Open]] = [:]
    private var arrivalCount = 0

    init(_ tools: SpanTools) { self.tools = tools }

    // MARK: The way out

    func made(_ owed: OwedChange, in partition: PartitionID, _ parent: TraceContext, at now: UInt64)
    {
        let change = Change(partition: partition, ordinal: owed.ordinal, key: owed.key)
        for region in owed.regions where self.tools.hasRoom(beside: self.shipmentCount) {
            let name = self.tools.name(region)
            var span = self.tools.tracer.begin(
                "replicate to " + name,
                .client,
                under: parent,
                at: now
            )
            span.set("atoll.destination", name)
            self.shipments[Stream(partition: partition, end: region), default: []]
                .append(Open(change: change, span: span))
            self.shipmentCount += 1
        }
    }

    /// A batch of this node's goes to another region, or one of another region's to its leader.
    func sent(_ message: ReplicationBatch, to node: NodeID, at now: UInt64) {
        guard message.isRelayed ? self.arrivalCount > 0 : self.shipmentCount > 0 else { return }
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader),
            case .following(let previous, let upTo) = batch.extent
        else { return }
        func isInside(_ open: Open) -> Bool {
            previous < open.change.ordinal && open.change.ordinal <= upTo
                && message.keys.contains(open.change.key)
        }
        let partition = PartitionID(batch.epoch)
        guard message.isRelayed else {
            let stream = Stream(partition: partition, end: self.tools.topology().node(node).region)
            guard var list = self.shipments.removeValue(forKey: stream) else { return }
            for place in list.indices where isInside(list[place]) {
                list[place].span.note("shipped", at: now)
                self.mark(list[place], from: message.sourceNode, to: node)
            }
            self.shipments[stream] = list
            return
        }
        let stream = Stream(partition: partition, end: message.sourceNode)
        for var open in self.arrivals.take(from: stream, where: isInside) {
            self.arrivalCount -= 1
            self.mark(open, from: message.sourceNode, to: node)
            open.span.name = "pass on"
            open.span.set("atoll.peer", self.tools.name(node))
            self.tools.tracer.end(open.span, at: now)
        }
    }

    private func mark(_ open: Open, from source: NodeID, to node: NodeID) {
        let change = open.change
        self.tools.mark(
            .change(source: source, change.partition, ordinal: change.ordinal, key: change.key),
            of: open.span,
            to: node
        )
    }

    func acknowledged(_ answer: ReplicationAnswer, at now: UInt64) {
        let stream = Stream(partition: answer.epoch, end: answer.destination)
        for open in self.shipments.take(from: stream, where: { $0.change.isConfirmed(by: answer) })
        {
            self.shipmentCount -= 1
            self.tools.tracer.end(open.span, at: now)
        }
    }

    func giveUpShipments(before time: UInt64, at now: UInt64) {
        for stream in Array(self.shipments.keys) {
            for open in self.shipments.take(from: stream, where: { $0.span.start < time }) {
                self.shipmentCount -= 1
                self.tools.giveUp(open.span, at: now)
            }
        }
    }

    // MARK: The way in

    func arrived(_ change: Change, from source: NodeID, _ parent: TraceContext, at now: UInt64) {
        let stream = Stream(partition: change.partition, end: source)
        // Batches are sent again when their answers are late.
        guard self.arrivals[stream]?.contains(where: { $0.change == change }) != true,
            self.tools.hasRoom(beside: self.arrivalCount)
        else { return }
        let name = self.tools.name(self.tools.topology().node(source).region)
        var span = self.tools.tracer.begin("apply from " + name, .server, under: parent, at: now)
        span.set("atoll.source", name)
        self.arrivals[stream, default: []].append(Open(change: change, span: span))
        self.arrivalCount += 1
    }

    /// The spans of the changes that an entry takes in, by what is answered once it is applied.
    ///
    /// Those that wait for an earlier entry are among them no more.
    func contexts(_ answer: ReplicationAnswer, to source: NodeID) -> [TraceContext] {
        let stream = Stream(partition: answer.epoch, end: source)
        guard var list = self.arrivals.removeValue(forKey: stream) else { return [] }
        var contexts: [TraceContext] = []
        for place in list.indices where !list[place].isProposed {
            guard list[place].change.isConfirmed(by: answer) else { continue }
            list[place].isProposed = true
            contexts.append(list[place].span.context)
        }
        self.arrivals[stream] = list
        return contexts
    }

    func answered(_ answer: ReplicationAnswer, to source: NodeID, at now: UInt64) {
        let stream = Stream(partition: answer.epoch, end: source)
        for open in self.arrivals.take(from: stream, where: { $0.change.isConfirmed(by: answer) }) {
            self.arrivalCount -= 1
            self.tools.tracer.end(open.span, at: now)
        }
    }

    func giveUpArrivals(before time: UInt64, at now: UInt64) {
        for stream in Array(self.arrivals.keys) {
            for open in self.arrivals.take(from: stream, where: { $0.span.start < time }) {
                self.arrivalCount -= 1
                self.tools.giveUp(open.span, at: now)
            }
        }
    }
}
