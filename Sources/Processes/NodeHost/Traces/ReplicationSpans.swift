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
    struct TracedChange: Equatable {
        var partition: PartitionID
        var ordinal: UInt64
        var key: [UInt8]

        func isConfirmed(by response: ReplicationResponse) -> Bool {
            guard case .applied(let upTo) = response.outcome else { return false }
            return self.ordinal <= upTo && response.keys.contains(self.key)
        }
    }

    private struct OpenSpan {
        var change: TracedChange
        var span: Span
        /// Whether an inbound change has been proposed to the local log.
        var isProposed = false
    }

    /// A partition's changes, to a region or from a node.
    private struct StreamKey<End: Hashable>: Hashable {
        var partition: PartitionID
        var end: End
    }

    private let tools: NodeTracingContext
    /// Outbound spans, each from the local apply until the destination region's acknowledgment.
    private var outbound: [StreamKey<RegionID>: [OpenSpan]] = [:]
    private var outboundCount = 0
    /// Inbound spans, each from a change's arrival until it is acknowledged or forwarded to its
    /// leader.
    private var inbound: [StreamKey<NodeID>: [OpenSpan]] = [:]
    private var inboundCount = 0

    init(_ tools: NodeTracingContext) { self.tools = tools }

    // MARK: Outbound

    func beginOutboundSpans(
        of unreplicated: UnreplicatedChange,
        in partition: PartitionID,
        parent: TraceContext,
        at now: UInt64
    ) {
        let change = TracedChange(
            partition: partition,
            ordinal: unreplicated.ordinal,
            key: unreplicated.key
        )
        for region in unreplicated.regions
        where self.tools.canOpenSpan(openCount: self.outboundCount) {
            let name = self.tools.regionName(of: region)
            var span = self.tools.tracer.startSpan(
                "replicate to " + name,
                kind: .client,
                under: parent,
                at: now
            )
            span.setAttribute("atoll.destination", name)
            self.outbound[StreamKey(partition: partition, end: region), default: []]
                .append(OpenSpan(change: change, span: span))
            self.outboundCount += 1
        }
    }

    /// Records that a local batch was sent to another region, or that a remote batch was forwarded
    /// to its leader.
    func recordBatchSent(_ message: ReplicationBatch, to node: NodeID, at now: UInt64) {
        guard message.isRelayed ? self.inboundCount > 0 : self.outboundCount > 0 else { return }
        var reader = ByteReader(message.batch)
        guard let batch = try? ChangeBatch(from: &reader),
            case .following(let previous, let upTo) = batch.extent
        else { return }
        func isInBatch(_ open: OpenSpan) -> Bool {
            previous < open.change.ordinal && open.change.ordinal <= upTo
                && message.keys.contains(open.change.key)
        }
        let partition = PartitionID(batch.epoch)
        guard message.isRelayed else {
            let stream = StreamKey(
                partition: partition,
                end: self.tools.topology().node(node).region
            )
            guard var list = self.outbound.removeValue(forKey: stream) else { return }
            for index in list.indices where isInBatch(list[index]) {
                list[index].span.addEvent("shipped", at: now)
                self.propagateContext(of: list[index], from: message.sourceNode, to: node)
            }
            self.outbound[stream] = list
            return
        }
        let stream = StreamKey(partition: partition, end: message.sourceNode)
        for var open in self.inbound.removeElements(from: stream, where: isInBatch) {
            self.inboundCount -= 1
            self.propagateContext(of: open, from: message.sourceNode, to: node)
            open.span.name = "pass on"
            open.span.setAttribute("atoll.peer", self.tools.nodeName(of: node))
            self.tools.tracer.endSpan(open.span, at: now)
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

    func endOutboundSpans(confirmedBy response: ReplicationResponse, at now: UInt64) {
        let stream = StreamKey(partition: response.epoch, end: response.destination)
        for open in self.outbound.removeElements(
            from: stream,
            where: { $0.change.isConfirmed(by: response) }
        ) {
            self.outboundCount -= 1
            self.tools.tracer.endSpan(open.span, at: now)
        }
    }

    func abandonOutboundSpans(before time: UInt64, at now: UInt64) {
        for stream in Array(self.outbound.keys) {
            for open in self.outbound.removeElements(from: stream, where: { $0.span.start < time })
            {
                self.outboundCount -= 1
                self.tools.abandonSpan(open.span, at: now)
            }
        }
    }

    // MARK: Inbound

    func beginInboundSpan(
        of change: TracedChange,
        from source: NodeID,
        parent: TraceContext,
        at now: UInt64
    ) {
        let stream = StreamKey(partition: change.partition, end: source)
        // Batches are resent when their acknowledgments are late.
        guard self.inbound[stream]?.contains(where: { $0.change == change }) != true,
            self.tools.canOpenSpan(openCount: self.inboundCount)
        else { return }
        let name = self.tools.regionName(of: self.tools.topology().node(source).region)
        var span = self.tools.tracer.startSpan(
            "apply from " + name,
            kind: .server,
            under: parent,
            at: now
        )
        span.setAttribute("atoll.source", name)
        self.inbound[stream, default: []].append(OpenSpan(change: change, span: span))
        self.inboundCount += 1
    }

    /// Returns the trace contexts of the changes that a new log entry will acknowledge, and marks
    /// them as proposed.
    ///
    /// Changes that already wait for an earlier entry are excluded.
    func takeTraceContexts(for response: ReplicationResponse, from source: NodeID) -> [TraceContext]
    {
        let stream = StreamKey(partition: response.epoch, end: source)
        guard var list = self.inbound.removeValue(forKey: stream) else { return [] }
        var contexts: [TraceContext] = []
        for index in list.indices where !list[index].isProposed {
            guard list[index].change.isConfirmed(by: response) else { continue }
            list[index].isProposed = true
            contexts.append(list[index].span.context)
        }
        self.inbound[stream] = list
        return contexts
    }

    func endInboundSpans(
        confirmedBy response: ReplicationResponse,
        from source: NodeID,
        at now: UInt64
    ) {
        let stream = StreamKey(partition: response.epoch, end: source)
        for open in self.inbound.removeElements(
            from: stream,
            where: { $0.change.isConfirmed(by: response) }
        ) {
            self.inboundCount -= 1
            self.tools.tracer.endSpan(open.span, at: now)
        }
    }

    func abandonInboundSpans(before time: UInt64, at now: UInt64) {
        for stream in Array(self.inbound.keys) {
            for open in self.inbound.removeElements(from: stream, where: { $0.span.start < time }) {
                self.inboundCount -= 1
                self.tools.abandonSpan(open.span, at: now)
            }
        }
    }
}
