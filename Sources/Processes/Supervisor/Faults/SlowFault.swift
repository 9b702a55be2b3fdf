import Primitives
import Topology

/// Worsens the links between two groups of nodes: delay, jitter, loss, bandwidth.
///
/// Delay is proved by round trips, loss and bandwidth by bursts: so many small frames that a loss
/// shows two dozen times, if it is not rarer than one in 300; so many large ones as the limit takes
/// a third of a second for.
struct SlowFault: LinkFault {
    static let kind = "slow"
    let title: String
    let links: [DirectedLink: LinkSettings]

    init(_ arguments: FaultArguments) throws(FaultError) {
        let loss = try arguments.count("lossPpm")
        guard loss <= UInt64(TopologyLimits.lossPerMillionMax) else {
            throw FaultError(
                "a packet loss of \(loss) ppm is too high",
                hint: "The maximum is \(TopologyLimits.lossPerMillionMax) ppm; to drop all "
                    + "traffic: atoll fault partition"
            )
        }
        let bandwidth = try arguments.count("bandwidth")
        let latency = try arguments.count("latencyUs")
        let jitter = try arguments.count("jitterUs")
        guard max(latency, jitter) <= TopologyLimits.latencyMax / 1_000 else {
            throw FaultError("the delay must be at most one minute")
        }
        let effect = LinkSettings(
            latency: latency * 1_000,
            jitter: jitter * 1_000,
            lossPerMillion: UInt32(loss),
            bandwidth: bandwidth == 0 ? nil : bandwidth
        )
        guard effect != LinkSettings() else {
            throw FaultError(
                "a slow fault requires at least one nonzero setting",
                hint: "Specify --latency, --jitter, --loss or --bandwidth."
            )
        }
        self.links = try arguments.links(effect)
        var parts: [String] = []
        if latency > 0 { parts.append("+" + Quantity.text(nanoseconds: effect.latency)) }
        if jitter > 0 { parts.append("jitter " + Quantity.text(nanoseconds: effect.jitter)) }
        if loss > 0 { parts.append("loss " + Quantity.text(partsPerMillion: UInt32(loss))) }
        if let bandwidth = effect.bandwidth { parts.append(Quantity.text(bandwidth: bandwidth)) }
        self.title = "slow \(try arguments.sidesText()) \(parts.joined(separator: ", "))"
    }
}
