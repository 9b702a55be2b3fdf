public import CommandKit

/// Whether the cluster is starting, serving or stopping, and why it failed.
@MainLoop public final class ClusterRunState {
    public var phase = ClusterState.Phase.starting
    /// Whether the cluster serves, but lacks its project's data; clients then see it as starting.
    public var isSettingUp = false
    public var failure: String?
    /// Why the history has no final states, once it has ended.
    public var historyGap: String?
    /// Whether this process holds the control port; until then it must not write `cluster.json`.
    public var holdsControlPort = false
    /// The latest unplanned exits, the oldest first.
    var unplannedExits: [UnplannedExit] = []
    /// Opens when the cluster begins to stop.
    public let stopping = Latch()

    /// Reports an error that the cluster cannot survive, and begins to stop.
    public func stopWithError(_ error: ClusterError) {
        guard !self.stopping.isOpen else { return }
        self.failure = error.message
        Console().printError(error.message, hint: error.hint)
        self.stopping.open()
    }
}
