import EventLoop
import Glibc
import JSON
import NodeCore
import Placement
import Primitives

/// How far the replicas of the region are from where its ring wants them, as this node knows.
extension NodeHost {
    /// Answers `GET /_atoll/ring`; `groups=all` adds where each group lies.
    func ring(_ request: ClientFront.ControlRequest) -> JSONValue {
        let now = self.now
        let ring = self.turns.node.ringStatus(now: now)
        var answer: JSONValue = [
            "pid": .integer(getpid()), "adoptedVersion": .integer(ring.adoptedVersion),
            "catalogVersion": .integer(ring.catalogVersion),
            "leadsCatalog": .bool(ring.leadsCatalog), "atRest": .bool(ring.isAtRest),
            "movesDone": .integer(ring.movesDone), "movesUndone": .integer(ring.movesUndone),
            "movesLeft": .integer(ring.movesLeft), "bytesReceived": .integer(ring.bytesReceived),
            "leadsForOthers": .integer(ring.leadsForOthers), "mayStop": .bool(ring.mayStop),
            "leads": .integer(ring.leads),
            "heardByAll": .bool(self.turns.node.hearing(now: now) == .byAll),
            "waitsFor": .array(ring.waitsFor.map(self.name)),
            "members": .array(ring.members.map(Self.json)),
        ]
        if request.parameter("groups") != nil {
            answer["groups"] = .array(
                self.turns.node.placedGroups.map { group in
                    [
                        "token": .integer(group.token),
                        "nodes": .array(group.nodes.map { .integer($0.index) }),
                    ]
                }
            )
        }
        return answer
    }

    private static func json(_ member: RingStatus.Member) -> JSONValue {
        [
            "id": .integer(member.node.index), "phase": .string(member.phase.description),
            "replicas": .integer(member.replicas), "votes": .bool(member.votes),
            "preferred": .integer(member.preferred),
        ]
    }
}
