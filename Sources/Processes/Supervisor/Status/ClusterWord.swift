import CommandKit
public import JSON

/// What `atoll status` calls a whole cluster.
public enum ClusterWord {
    /// `ready` when the gateway and every region serve and every node is called ready.
    ///
    /// So the word never says more than the count of nodes beside it. `phase` is how far the
    /// supervisor is; `isImpaired` stands for what no node's state shows, such as a group without
    /// a leader or a cut between hosts.
    public static func text(
        phase: String,
        regions: [JSONValue],
        gateway: JSONValue,
        isImpaired: Bool,
        dax: [JSONValue] = []
    ) -> String {
        let isWhole =
            gateway["state"]?.string == "ready" && !isImpaired
            && (regions + dax).allSatisfy { region in
                (region["outage"] ?? .null) == .null
                    && region.list("nodes").allSatisfy { $0["state"] == "ready" }
            }
        return phase == "ready" && !isWhole ? "degraded" : phase
    }
}
