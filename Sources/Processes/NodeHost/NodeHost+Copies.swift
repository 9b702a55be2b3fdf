import ControlAPI
import NodeCore
import Primitives
import Topology

/// How the copies of groups stand, as this node knows: the rest of its region knows the rest.
extension NodeHost {
    /// Of groups that would be lost so many are named.
    private static let namedMax = 20

    func copies(_ request: NodeAPI.CopiesRequest) -> NodeAPI.Copies {
        let now = self.now
        let led = self.turns.node.groupCopies(now: now)
        return .init {
            $0.incarnation = self.turns.node.incarnation
            $0.catalogVersion = self.turns.node.catalogVersion
            ($0.groups, $0.led) = (self.turns.node.groupIDs.map(\.number), led.map(\.id.number))
            $0.refills = self.turns.node.refills(led).map(self.message)
            if let nodes = request.losing?.split(separator: ",").compactMap(self.id) {
                let alive = (request.alive ?? "").split(separator: ",").compactMap(self.replica)
                let lost = led.map { $0.corrected(by: alive) }.filter {
                    !$0.survives(losing: nodes)
                }
                $0.endangered = .init {
                    $0.count = lost.count
                    $0.groups = lost.prefix(Self.namedMax).map { self.message($0, without: nodes) }
                }
            }
            $0.accounts = request.groups?.split(separator: ",").compactMap { UInt64($0) }
                .compactMap { self.turns.node.account(of: PartitionID($0), now: now) }
                .map(self.message)
        }
    }

    private func id(_ name: Substring) -> NodeID? { self.topology.node(named: String(name))?.id }

    /// Reads `us-east-1-a:2`.
    private func replica(_ text: Substring) -> ReplicaID? {
        let parts = text.split(separator: ":")
        guard parts.count == 2, let node = self.id(parts[0]), let incarnation = UInt32(parts[1])
        else { return nil }
        return ReplicaID(node: node, incarnation: incarnation)
    }

    private func message(_ refill: Refill) -> NodeAPI.Copies.Refill {
        .init {
            $0.node = self.name(of: refill.replica.node)
            $0.incarnation = refill.replica.incarnation
            ($0.placed, $0.sealed) = (refill.placed, refill.sealed)
            ($0.whole, $0.refilling) = (refill.whole, refill.refilling)
            ($0.bytes, $0.bytesWhole) = (refill.bytes, refill.bytesWhole)
        }
    }

    private func message(_ group: GroupCopies, without nodes: [NodeID]) -> NodeAPI.Copies.Group {
        // Learners count too, because they vote once they are rebuilt.
        let lacking = group.copies.filter {
            $0.condition != .whole && !nodes.contains($0.replica.node)
        }
        return .init {
            ($0.id, $0.name) = (group.id.number, self.turns.node.name(of: group.id))
            ($0.items, $0.changing) = (group.items, group.isChanging || group.isMoving)
            ($0.left, $0.needed) = (group.whole(without: nodes), group.majority)
            $0.lacking = lacking.map { copy in
                .init {
                    $0.node = self.name(of: copy.replica.node)
                    $0.condition = copy.condition.rawValue
                }
            }
        }
    }

    private func message(_ account: GroupAccount) -> NodeAPI.Copies.Account {
        .init {
            ($0.id, $0.name) = (account.id.number, self.turns.node.name(of: account.id))
            ($0.leader, $0.held) = (account.leader.map(self.name(of:)), account.isHeld)
            $0.silentMs = account.silence.map { $0 / 1_000_000 }
            $0.voters = account.voters.map { voter in
                .init { ($0.node, $0.incarnation) = (self.name(of: voter.node), voter.incarnation) }
            }
        }
    }
}
