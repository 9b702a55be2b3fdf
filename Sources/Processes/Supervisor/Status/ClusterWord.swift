public import ControlAPI

/// What `atoll status` calls a whole cluster.
public enum ClusterWord {
    /// `ready` when the gateway and every region serve and every node is called ready.
    ///
    /// So the word never says more than the count of nodes beside it. `phase` is how far the
    /// supervisor is; `isImpaired` stands for what no node's state shows, such as a group without
    /// a leader or a cut between hosts.
    public static func text(phase: String, of status: ClusterStatus, isImpaired: Bool) -> String {
        let states = status.nodes.map(\.state) + (status.dax ?? []).flatMap(\.nodes).map(\.state)
        let isWhole =
            status.gateway.state == "ready" && !isImpaired && states.allSatisfy { $0 == "ready" }
            && status.regions.allSatisfy { $0.outage == nil }
        return phase == "ready" && !isWhole ? "degraded" : phase
    }
}
