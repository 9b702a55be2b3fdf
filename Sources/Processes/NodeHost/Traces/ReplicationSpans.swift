import GlobalReplication
import NodeCore
import Primitives
import RaftGroups
import Topology
import Tracing

/// Traces the replication of changes between regions, at the source leader and at the destination.
///
/// A change is identified by its partition and its ordinal there, as in batches and their
/// acknowledgments.
final class ReplicationSpans {
    struct Change: Equatable {
        var partition: PartitionID
        var ordinal: UInt64
        var key: [UInt8]

        func isConfirmed(by response: ReplicationResponse) -> Bool {
            guard case .applied(let upTo) = response.outcome else { return false }
            return self.ordinal <= upTo && response.keys.contains(self.key)
        }
    }

    private struct OpenSpan {
        var change: Change
        var span: Span
        /// Whether an inbound change has been proposed to the local log.
        var isProposed = false
    }

    /// A partition's changes, to a region or from a node.
    private struct Stream<End: Hashable>: Hashable {
        var partition: PartitionID
        var end: End
    }

    private let tools: SpanTools
    /// Outbound spans, each from the local apply until the destination region's acknowledgment.
    private var shipments: [Stream<RegionID>: [OpenSpan]] = [:]
    private var shipmentCount = 0
    /// Inbound spans, each from a change's arrival until it is acknowledged or forwarded to its
    /// leader.
    private var arrivals: [Stream<NodeID>: [OpenSpan]] = [:]
    private var arrivalCount = 0

    init(_ tools: SpanTools) { self.tools = tools }

    // MARK: Outbound

    func beginShipments(of owed: UnreplicatedChange, in partition: PartitionID, parent: TraceContext, at now: UInt64)
    {
        let change = Change(partition: partition, ordinal: owed.ordinal, key: owed.key)
        for region in owed.regions where self.tools.hasRoom(openCount: self.shipmentCount) {
            let name = self.tools.name(region)
            var span = self.tools.tracer.begin(
                "replicate to " + name,
                .client,
                under: parent,
                at: now
            )
            span.set("atoll.destination", name)
            self.shipments[Stream(partition: partition, end: region), default: []]
                .append(OpenSpan(change: change, span: span))
            self.shipmentCount += 1
        }
    }

    /// Records that a local batch was sent to another region, or that a remote batch was forwarded
    /// to its leader.
    func recordBatchSent(_ message: ReplicationBatch, to node: NodeID, at now: UInt64) {
        guard message.isRelayed ? self.arrivalCount > 0 : self.shipmentCount > 0 else { return }
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader),
            case .following(let previous, let upTo) = batch.extent
        else { return }
        func isInside(_ open: OpenSpan) -> Bool {
            previous < open.change.ordinal && open.change.ordinal <= upTo
                && message.keys.contains(open.change.key)
        }
        let partition = PartitionID(batch.epoch)
        guard message.isRelayed else {
            let stream = Stream(partition: partition, end: self.tools.topology().node(node).region)
            guard var list = self.shipments.removeValue(forKey: stream) else { return }
            for index in list.indices where isInside(list[index]) {
                list[index].span.addEvent("shipped", at: now)
                self.propagateContext(of: list[index], from: message.sourceNode, to: node)
            }
            self.shipments[stream] = list
            return
        }
        let stream = Stream(partition: partition, end: message.sourceNode)
        for var open in self.arrivals.removeElements(from: stream, where: isInside) {
            self.arrivalCount -= 1
            self.propagateContext(of: open, from: message.sourceNode, to: node)
            open.span.name = "pass on"
            open.span.set("atoll.peer", self.tools.name(node))
            self.tools.tracer.end(open.span, at: now)
        }
    }

    private func propagateContext(of open: OpenSpan, from source: NodeID, to node: NodeID) {
        let change = open.change
        self.tools.propagateContext(
            .change(source: source, change.partition, ordinal: change.ordinal, key: change.key),
            of: open.span,
            to: node
        )
    }

    func endShipments(confirmedBy response: ReplicationResponse, at now: UInt64) {
        let stream = Stream(partition: response.epoch, end: response.destination)
        for open in self.shipments.removeElements(from: stream, where: { $0.change.isConfirmed(by: response) })
        {
            self.shipmentCount -= 1
            self.tools.tracer.end(open.span, at: now)
        }
    }

    func abandonShipments(before time: UInt64, at now: UInt64) {
        for stream in Array(self.shipments.keys) {
            for open in self.shipments.removeElements(from: stream, where: { $0.span.start < time }) {
                self.shipmentCount -= 1
                self.tools.abandon(open.span, at: now)
            }
        }
    }

    // MARK: Inbound

    func beginArrival(of change: Change, from source: NodeID, parent: TraceContext, at now: UInt64) {
        let stream = Stream(partition: change.partition, end: source)
        // Batches are resent when their acknowledgments are late.
        guard self.arrivals[stream]?.contains(where: { $0.change == change }) != true,
            self.tools.hasRoom(openCount: self.arrivalCount)
        else { return }
        let name = self.tools.name(self.tools.topology().node(source).region)
        var span = self.tools.tracer.begin("apply from " + name, .server, under: parent, at: now)
        span.set("atoll.source", name)
        self.arrivals[stream, default: []].append(OpenSpan(change: change, span: span))
        self.arrivalCount += 1
    }

    /// Returns the trace contexts of the changes that a new log entry will acknowledge, and marks
    /// them as proposed.
    ///
    /// Changes that already wait for an earlier entry are excluded.
    func claimContexts(for response: ReplicationResponse, from source: NodeID) -> [TraceContext] {
        let stream = Stream(partition: response.epoch, end: source)
        guard var list = self.arrivals.removeValue(forKey: stream) else { return [] }
        var contexts: [TraceContext] = []
        for index in list.indices where !list[index].isProposed {
            guard list[index].change.isConfirmed(by: response) else { continue }
            list[index].isProposed = true
            contexts.append(list[index].span.context)
        }
        self.arrivals[stream] = list
        return contexts
    }

    func endArrivals(confirmedBy response: ReplicationResponse, from source: NodeID, at now: UInt64) {
        let stream = Stream(partition: response.epoch, end: source)
        for open in self.arrivals.removeElements(from: stream, where: { $0.change.isConfirmed(by: response) }) {
            self.arrivalCount -= 1
            self.tools.tracer.end(open.span, at: now)
        }
    }

    func abandonArrivals(before time: UInt64, at now: UInt64) {
        for stream in Array(self.arrivals.keys) {
            for open in self.arrivals.removeElements(from: stream, where: { $0.span.start < time }) {
                self.arrivalCount -= 1
                self.tools.abandon(open.span, at: now)
            }
        }
    }
}
