import DynamoAPI
public import EventLoop
public import NodeCore
public import Primitives

/// Admits peers' reads within a time slice per turn, and no faster than their responses are sent.
///
/// A read request is a few bytes, but its response may be a megabyte on the stream that also
/// carries heartbeats. Only reads are queued, because a delayed read stays correct even if other
/// messages overtake it.
public final class PeerAdmissionControl {
    /// The unsent bytes on a peer's stream above which its reads wait.
    public static let backlogBytesMax = 4 << 20

    /// The lanes for single-item reads, by node index.
    private var items: [AdmissionQueue] = []
    private var pages: [AdmissionQueue] = []
    private let makeLane: (Int) -> AdmissionQueue

    /// `backlog` returns the bytes that wait to be sent to a node.
    public init(
        _ loop: EventLoop,
        nodes: Int,
        bytesRead: @escaping () -> UInt64,
        backlog: @escaping (NodeID) -> Int
    ) {
        var limits = AdmissionQueue.Limits()
        limits.timeout = NodeLimits.forwardTimeout
        self.makeLane = { [limits] (index: Int) in
            AdmissionQueue(loop, limits, bytesRead: bytesRead) {
                backlog(NodeID(UInt16(index))) <= Self.backlogBytesMax
            }
        }
        self.addQueues(forNodeCount: nodes)
    }

    /// Makes lanes for the nodes that have joined.
    func addQueues(forNodeCount nodes: Int) {
        self.items += (self.items.count..<nodes).map(self.makeLane)
        self.pages += (self.pages.count..<nodes).map(self.makeLane)
    }

    /// Returns a read's lane, or nil for an event that is submitted at once, in stream order.
    public func queue(for event: NodeEvent) -> AdmissionQueue? {
        switch event {
        case .operation(.getItem, .peer(let node, _)): self.items[Int(node.index)]
        case .operation(.query, .peer(let node, _)), .message(.work(_, _, .page), let node),
            .message(.work(_, _, .read), let node):
            self.pages[Int(node.index)]
        default: nil
        }
    }
}
