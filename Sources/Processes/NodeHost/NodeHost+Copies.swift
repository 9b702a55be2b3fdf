import EventLoop
import JSON
import NodeCore
import Primitives
import Topology

/// How the copies of groups stand, as this node knows: the rest of its region knows the rest.
extension NodeHost {
    /// Of groups that would be lost so many are named.
    private static let namedMax = 20

    /// Answers `GET /_atoll/copies`.
    ///
    /// It tells more when asked for it:
    /// - `losing=NODE,…&alive=NODE:INCARNATION,…` adds the groups led here that would be lost with
    ///   these disks, when no other nodes answer than those that are alive;
    /// - `groups=ID,…` adds what is known here of these groups.
    func copies(_ request: ClientFront.ControlRequest) -> JSONValue {
        let now = self.now
        let led = self.turns.node.groupCopies(now: now)
        var answer: JSONValue = [
            "incarnation": .integer(self.turns.node.incarnation),
            "catalogVersion": .integer(self.turns.node.catalogVersion),
            "groups": .array(self.turns.node.groupIDs.map { .integer($0.number) }),
            "led": .array(led.map { .integer($0.id.number) }),
            "refills": .array(self.turns.node.refills(led).map(self.json)),
        ]
        if let losing = request.parameter("losing") {
            let nodes = losing.split(separator: ",").compactMap(self.id)
            let alive = request.parameter("alive") ?? ""
            let lives = alive.split(separator: ",").compactMap(self.replica)
            let endangered = led.map { $0.corrected(by: lives) }.filter {
                !$0.survives(losing: nodes)
            }
            answer["endangered"] = [
                "count": .integer(endangered.count),
                "groups": .array(
                    endangered.prefix(Self.namedMax).map { self.json($0, without: nodes) }
                ),
            ]
        }
        if let groups = request.parameter("groups") {
            let ids = groups.split(separator: ",").compactMap { UInt64($0).map(PartitionID.init) }
            answer["accounts"] = .array(
                ids.compactMap { self.turns.node.account(of: $0, now: now) }.map(self.json)
            )
        }
        return answer
    }

    private func id(_ name: Substring) -> NodeID? { self.topology.node(named: String(name))?.id }

    /// Reads `us-east-1-a:2`.
    private func replica(_ text: Substring) -> ReplicaID? {
        let parts = text.split(separator: ":")
        guard parts.count == 2, let node = self.id(parts[0]), let incarnation = UInt32(parts[1])
        else { return nil }
        return ReplicaID(node: node, incarnation: incarnation)
    }

    private func json(_ refill: Refill) -> JSONValue {
        [
            "node": self.name(refill.replica.node),
            "incarnation": .integer(refill.replica.incarnation),
            "placed": .integer(refill.placed), "sealed": .integer(refill.sealed),
            "whole": .integer(refill.whole),
            "refilling": .integer(refill.refilling),
            "bytes": .integer(refill.bytes), "bytesWhole": .integer(refill.bytesWhole),
        ]
    }

    private func json(_ group: GroupCopies, without nodes: [NodeID]) -> JSONValue {
        // Learners too: they are to vote once they are refilled.
        let lacking = group.copies.filter {
            $0.condition != .whole && !nodes.contains($0.replica.node)
        }
        return [
            "id": .integer(group.id.number),
            "name": .string(self.turns.node.name(of: group.id)),
            "items": .integer(group.items), "changing": .bool(group.isChanging || group.isMoving),
            "left": .integer(group.whole(without: nodes)), "needed": .integer(group.majority),
            "lacking": .array(
                lacking.map {
                    [
                        "node": self.name($0.replica.node),
                        "condition": .string($0.condition.rawValue),
                    ]
                }
            ),
        ]
    }

    private func json(_ account: GroupAccount) -> JSONValue {
        [
            "id": .integer(account.id.number),
            "name": .string(self.turns.node.name(of: account.id)),
            "leader": self.name(account.leader),
            "silentMs": account.silence.map { .integer($0 / 1_000_000) } ?? .null,
            "held": .bool(account.isHeld),
            "voters": .array(
                account.voters.map {
                    ["node": self.name($0.node), "incarnation": .integer($0.incarnation)]
                }
            ),
        ]
    }
}
