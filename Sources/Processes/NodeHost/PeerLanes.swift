import DynamoAPI
public import EventLoop
public import NodeCore
public import Primitives

/// The reads that other nodes ask of this one: slices of a turn, and no faster than the answers
/// leave.
///
/// They are a few bytes each and may come to a megabyte, on the stream that greetings share. Only
/// reads wait here: one that is done later is as good, whatever has overtaken it.
public final class PeerLanes {
    /// With more than this waiting on the stream to a node, nothing is read for it.
    public static let backlogBytesMax = 4 << 20

    /// By node.
    private var items: [Lane] = []
    private var pages: [Lane] = []
    private let make: (Int) -> Lane

    /// `backlog` tells the bytes that wait to be sent to a node.
    public init(
        _ loop: EventLoop,
        nodes: Int,
        bytesRead: @escaping () -> UInt64,
        backlog: @escaping (NodeID) -> Int
    ) {
        var limits = Lane.Limits()
        limits.patience = NodeLimits.forwardPatience
        self.make = { [limits] (index: Int) in
            Lane(loop, limits, bytesRead: bytesRead) {
                backlog(NodeID(UInt16(index))) <= Self.backlogBytesMax
            }
        }
        self.grow(to: nodes)
    }

    /// Makes lanes for the nodes that have joined.
    func grow(to nodes: Int) {
        self.items += (self.items.count..<nodes).map(self.make)
        self.pages += (self.pages.count..<nodes).map(self.make)
    }

    /// Nil for what is taken in at once, in the order of its stream.
    public func lane(of event: Event) -> Lane? {
        switch event {
        case .operation(.getItem, .peer(let node, _)): self.items[Int(node.index)]
        case .operation(.query, .peer(let node, _)), .message(.work(_, _, .page), let node),
            .message(.work(_, _, .read), let node):
            self.pages[Int(node.index)]
        default: nil
        }
    }
}
