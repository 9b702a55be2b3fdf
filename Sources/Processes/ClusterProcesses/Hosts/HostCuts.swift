public import ControlAPI
import Topology

/// Where the real network is cut between hosts that the supervisor reaches: no fault tells of it.
extension HostDesk {
    /// A node that is younger may not have been dialled yet.
    private static let diallingMilliseconds: UInt64 = 5_000

    /// An entry for each pair of hosts, of what the nodes say of their streams, by node.
    public func cuts(among nodes: [NodeProcess], _ answers: [NodeAPI.Status?]) -> [ClusterStatus
        .Cut]
    {
        // One whose disk refuses writes keeps away from its peers by itself.
        let settled = zip(nodes, answers).filter { _, answer in
            answer?.uptimeMs ?? 0 > Self.diallingMilliseconds && answer?.disk == "ok"
        }
        let byName = Dictionary(settled.map { ($0.0.name, $0.0) }) { $1 }
        var cuts: [ClusterStatus.Cut] = []
        var seen: Set<[String?]> = []
        for (source, answer) in settled {
            for name in answer?.unreached ?? [] {
                guard let target = byName[name],
                    seen.insert([source.node.host, target.node.host]).inserted
                else { continue }
                let port =
                    Int(target.port) - Int(target.node.clientPort) + Int(target.node.peerPort)
                cuts.append(
                    ClusterStatus.Cut {
                        ($0.from, $0.to) = (source.node.host ?? "", target.node.host ?? "")
                        ($0.source, $0.target, $0.port) = (source.name, target.name, port)
                    }
                )
            }
        }
        return cuts
    }
}
