/// How far a node is on its way into its region, or out of it.
public enum NodePhase: UInt8, CustomStringConvertible, Sendable {
    /// Not on the ring: it has not been heard yet, or fell silent while it was filled.
    case joining
    /// On the ring, and being given its share.
    case filling
    case settled
    /// Giving up what it holds.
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
