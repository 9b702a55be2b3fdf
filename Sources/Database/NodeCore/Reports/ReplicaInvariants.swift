import Catalog
import GlobalReplication
import Primitives
import RaftGroups

/// Checks the invariants of one replica.
enum ReplicaInvariants {
    static func checkStoredState(_ group: GroupReplica?, _ broken: inout InvariantViolations, _ context: NodeContext) {
        guard let group else { return }
        broken.add(group.checkStored(context.turn), of: "group \(group.id.number)")
    }

    static func check(_ group: GroupReplica, _ broken: inout InvariantViolations, _ context: NodeContext) {
        var found = group.checkInvariants(context.turn)
        if let identity = context.identity, !group.replica.sharesDisk(with: identity) {
            found.append("a replica of another incarnation")
        }
        broken.add(found, of: "group \(group.id.number)")
    }
}
