import ControlAPI
import FaultModel
import Primitives
import Topology

/// Converts the plan to the requests that set it on a node.
extension FaultPlan {
    func linkSettings(of node: Int, in topology: Topology) -> NodeAPI.LinkFaultsRequest {
        let inbound = self.links.inboundLinks(to: node).filter { !topology.nodes[$0.source].isGone }
        var request = NodeAPI.LinkFaultsRequest()
        request.links = inbound.map { source, settings in
            NodeAPI.InboundLinkFault {
                ($0.from, $0.cut) = (topology.nodes[source].name, settings.isCut)
                ($0.latencyUs, $0.jitterUs) = (settings.latency / 1_000, settings.jitter / 1_000)
                ($0.lossPpm, $0.bandwidth) = (UInt64(settings.lossPerMillion), settings.bandwidth)
            }
        }
        request.outboundCut = self.links.blockedDestinations(from: node).map {
            topology.nodes[$0].name
        }
        return request
    }

    func clockSettings(of node: Int) -> NodeAPI.ClockSkewRequest {
        let skew = self.effectiveClockSettings(of: node)
        return .init { ($0.offsetNs, $0.driftPpm) = (skew.offsetNanoseconds, Int64(skew.driftPPM)) }
    }

    func diskSettings(of node: Int) -> NodeAPI.DiskFaultRequest {
        let disk = self.diskEffect(of: node)
        return .init {
            ($0.latencyUs, $0.failing, $0.full) = (
                disk.latency / 1_000, disk.isFailing, disk.isFull
            )
        }
    }

    func pauseSettings(of region: Int, in topology: Topology) -> NodeAPI.PauseReplicationRequest {
        let regions = topology.regions
        var request = NodeAPI.PauseReplicationRequest()
        request.paused = self.pausedDestinations(of: region).map { regions[$0].name }
        request.tables = self.pausedTables(of: region).map { table, target in
            .init { ($0.table, $0.to) = (table, regions[target].name) }
        }
        request.denied = self.deniedTables(in: region).map { .named($0) } ?? .all
        for (table, key, target) in self.pausedKeys(of: region) {
            let pause = NodeAPI.PauseReplicationRequest.KeyPause {
                ($0.table, $0.key, $0.to) = (table, key, regions[target].name)
            }
            request.keys = (request.keys ?? []) + [pause]
        }
        for pause in self.indexAndStreamPauses(in: region) {
            switch pause {
            case .index(let index, let table):
                let pause = NodeAPI.PauseReplicationRequest.IndexPause {
                    ($0.table, $0.index) = (table, index)
                }
                request.indexes = (request.indexes ?? []) + [pause]
            case .stream(let table): request.streams = (request.streams ?? []) + [table]
            }
        }
        return request
    }
}
