import PartitionStore

/// Why a node could not start.
public struct NodeHostError: Error, CustomStringConvertible, Sendable {
    public var description: String
    /// Whether the node's data is corrupt, so that restarting with it will fail again.
    public var isCorruption = false

    init(_ description: String) { self.description = description }

    init(_ error: StoreError) {
        self.description = error.message
        if case .corrupt = error { self.isCorruption = true }
    }
}
