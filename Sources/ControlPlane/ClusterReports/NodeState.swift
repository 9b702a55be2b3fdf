public import ControlAPI

/// The facts about a node from which `atoll status` derives its state.
public struct NodeState: Sendable {
    public var isRunning = true
    /// Whether the process is frozen with SIGSTOP.
    public var isFrozen = false
    /// Whether the node reports that it is ready, and its disk's state; nil without a response.
    public var health: (ready: Bool, disk: String)?
    /// The lifecycle phase that the supervisor has observed.
    public var phase: String
    /// Whether the region's catalog has a leader, or had one very recently.
    public var hasCatalog = true
    /// False from the erasure of the node's disk until it is seen to be fully rebuilt.
    public var isRebuilt = true
    public var rebuildProgress: RebuildProgress?

    public init(phase: String, report: NodeAPI.Status?) {
        self.phase = phase
        self.health = report.map { ($0.ready, $0.disk) }
    }

    public var text: String {
        guard self.isRunning else { return "dead" }
        guard !self.isFrozen else { return "frozen" }
        guard let health = self.health else { return "silent" }
        // The node responds, but returns only errors to clients.
        if ["full", "fails"].contains(health.disk) { return "disk \(health.disk)" }
        let hasServed = self.phase == "ready"
        guard self.hasCatalog, !hasServed || health.ready else { return "leaderless" }
        let isRebuilt = self.isRebuilt && self.rebuildProgress?.refilling ?? 0 == 0
        return hasServed && !isRebuilt ? "refilling" : self.phase
    }
}
