import Topology

/// Determines when a node syncs its journal.
enum SyncPolicy {
    /// Each turn is synced before its effects leave the node, as `durability: disk` requires.
    case everyTurn
    /// A turn that changes the catalog is synced at once, and the others in the background.
    case delayed
    /// No turn is synced for the sake of a power cut, because the cluster is temporary.
    case never

    /// The time from an unsynced turn to the start of its sync.
    ///
    /// It bounds the loss in a power cut, and is long enough for one sync to cover many turns.
    static let delayNanoseconds: UInt64 = 500_000_000

    init(_ topology: Topology, _ options: NodeOptions) {
        switch options.isTemporary ? topology.temporaryDurability : topology.durability {
        case .disk: self = .everyTurn
        case .process: self = options.isTemporary ? .never : .delayed
        }
    }
}
