public import ControlAPI
import Topology

/// Detects real network partitions between reachable hosts, which no injected fault explains.
extension RemoteHostController {
    /// The uptime below which a node's peers may not have connected to it yet.
    private static let diallingMilliseconds: UInt64 = 5_000

    /// Returns one entry for each disconnected pair of hosts; the statuses are indexed by node.
    public func findNetworkPartitions(
        among nodes: [NodeProcess],
        statuses responses: [NodeAPI.Status?]
    ) -> [ClusterStatus
        .UnreachableHostPair]
    {
        // A node whose disk rejects writes disconnects from its peers deliberately.
        let settled = zip(nodes, responses).filter { _, response in
            response?.uptimeMs ?? 0 > Self.diallingMilliseconds && response?.disk == "ok"
        }
        let byName = Dictionary(settled.map { ($0.0.name, $0.0) }) { $1 }
        var cuts: [ClusterStatus.UnreachableHostPair] = []
        var seen: Set<[String?]> = []
        for (source, response) in settled {
            for name in response?.unreached ?? [] {
                guard let target = byName[name],
                    seen.insert([source.node.host, target.node.host]).inserted
                else { continue }
                let port =
                    Int(target.port) - Int(target.node.clientPort) + Int(target.node.peerPort)
                cuts.append(
                    ClusterStatus.UnreachableHostPair {
                        ($0.from, $0.to) = (source.node.host ?? "", target.node.host ?? "")
                        ($0.source, $0.target, $0.port) = (source.name, target.name, port)
                    }
                )
            }
        }
        return cuts
    }
}
