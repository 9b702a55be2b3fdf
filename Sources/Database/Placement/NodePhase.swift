/// A node's phase in joining or leaving its region.
public enum NodePhase: UInt8, CustomStringConvertible, Sendable {
    /// The node is not on the ring: it has not responded yet, or went silent while filling.
    case joining
    /// The node is on the ring and receiving its replicas.
    case filling
    case settled
    /// The node's replicas are moving to other nodes.
    case leaving
    /// No group counts on it any more: it may be stopped.
    case drained
    case gone

    public var description: String {
        switch self {
        case .joining: "joining"
        case .filling: "filling"
        case .settled: "settled"
        case .leaving: "leaving"
        case .drained: "drained"
        case .gone: "gone"
        }
    }
}
