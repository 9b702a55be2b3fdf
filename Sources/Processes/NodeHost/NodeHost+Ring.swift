import ControlAPI
import NodeCore
import OperatingSystem
import Placement
import Primitives

/// Reports this node's view of how far the region's replicas are from their hash ring placement.
extension NodeHost {
    func reportHashRing(_ request: NodeAPI.HashRingRequest) -> NodeAPI.HashRingStatus {
        let now = self.now
        let ring = self.core.node.reporter.ringStatus(now: now)
        return .init {
            $0.pid = getpid()
            ($0.adoptedVersion, $0.catalogVersion) = (ring.adoptedVersion, ring.catalogVersion)
            ($0.leadsCatalog, $0.atRest) = (ring.leadsCatalog, ring.isBalanced)
            ($0.movesDone, $0.movesUndone) = (ring.movesDone, ring.movesUndone)
            ($0.movesLeft, $0.bytesReceived) = (ring.movesLeft, ring.bytesReceived)
            ($0.leads, $0.leadsForOthers) = (ring.leads, ring.leadsForOthers)
            $0.mayStop = ring.mayStop
            $0.heardByAll = self.core.reachability(now: now) == .byAll
            $0.waitsFor = ring.waitsFor.map(self.nodeName(of:))
            $0.members = ring.members.map { member in
                .init {
                    ($0.id, $0.phase) = (member.node.index, member.phase.description)
                    ($0.replicas, $0.preferred) = (member.replicas, member.preferred)
                    $0.votes = member.votes
                }
            }
            guard request.groups != nil else { return }
            $0.groups = self.core.node.reporter.placedGroups.map { group in
                .init { ($0.token, $0.nodes) = (group.token, group.nodes.map(\.index)) }
            }
        }
    }
}
