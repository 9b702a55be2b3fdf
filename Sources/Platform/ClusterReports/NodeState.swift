public import ControlAPI

/// All that is known of a node, and what `atoll status` calls it for that.
public struct NodeState: Sendable {
    public var isRunning = true
    /// Stopped in its tracks.
    public var isFrozen = false
    /// Whether the node reports that it is ready, and its disk's state; nil without a response.
    public var health: (ready: Bool, disk: String)?
    /// How far its start is, as the supervisor saw it.
    public var phase: String
    /// Whether its region's catalog has a leader, or had one just now.
    public var hasCatalog = true
    /// Its disk was erased, and it was not seen to hold everything again.
    public var isRefilled = true
    public var filling: RebuildProgress?

    public init(phase: String, report: NodeAPI.Status?) {
        self.phase = phase
        self.health = report.map { ($0.ready, $0.disk) }
    }

    public var text: String {
        guard self.isRunning else { return "dead" }
        guard !self.isFrozen else { return "frozen" }
        guard let health = self.health else { return "silent" }
        // It answers, and to clients only with errors.
        if ["full", "fails"].contains(health.disk) { return "disk \(health.disk)" }
        let hasServed = self.phase == "ready"
        guard self.hasCatalog, !hasServed || health.ready else { return "leaderless" }
        let isRefilled = self.isRefilled && self.filling?.refilling ?? 0 == 0
        return hasServed && !isRefilled ? "refilling" : self.phase
    }
}
