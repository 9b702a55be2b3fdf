public import ControlAPI

/// Summarizes the state of a cluster in one word for `atoll status`.
public enum ClusterHealthLabel {
    /// Returns `phase`, or `degraded` if it is `ready` but a process or a region is not.
    ///
    /// The word therefore never contradicts the node count beside it. `isImpaired` covers problems
    /// that no node's state shows, such as a leaderless group or a partition between hosts.
    public static func makeLabel(phase: String, of status: ClusterStatus, isImpaired: Bool)
        -> String
    {
        let states = status.nodes.map(\.state) + (status.dax ?? []).flatMap(\.nodes).map(\.state)
        let isHealthy =
            status.gateway.state == "ready" && !isImpaired && states.allSatisfy { $0 == "ready" }
            && status.regions.allSatisfy { $0.requestFailure == nil }
        return phase == "ready" && !isHealthy ? "degraded" : phase
    }
}
