import NodeCore
import Primitives
import Raft
import RaftGroups

/// Checks the invariants of replica moves after every turn.
///
/// A move never reduces a partition's in-sync copies, unless the region has too few nodes left.
/// An arriving replica votes only once it has
/// the log. A departing one keeps its vote until then, and is erased only after losing it. An
/// erased replica's ID is never reused, because a new replica cannot know the old one's promises.
struct RebalanceSafetyChecks {
    private struct GroupKey: Hashable {
        var region: RegionID
        var group: PartitionID
    }

    private struct GroupObservations {
        /// The highest term seen, and its leader's configuration.
        var term = Term.zero
        var members = Configuration.none
        /// The commit index when each learner was first seen.
        var learners: [ReplicaID: LogIndex] = [:]
        var erased: [ReplicaID] = []
    }

    private struct HostedReplicas {
        var names: [(id: PartitionID, replica: ReplicaID)] = []
        /// The catalog versions of the last two turns, because replicas follow a jump one turn
        /// later.
        var versions: (UInt64, UInt64) = (0, 0)
    }

    private var records: [GroupKey: GroupObservations] = [:]
    private var hosted: [Int: HostedReplicas] = [:]

    mutating func forgetReplicas(on machine: SimulatedMachine) { self.hosted[machine.index] = nil }

    /// - Returns: A violation, if any.
    mutating func checkInvariants(on machine: SimulatedMachine, in world: SimulatedCluster)
        -> String?
    {
        guard let process = machine.process else { return nil }
        if let text = self.checkErasedReplicas(on: machine, process: process, world: world) {
            return text
        }
        for slot in process.loop.withNode({ $0.flushedSlots }) {
            guard let view = process.loop.withNode({ $0.inspector.raftReplicaView(at: slot) }),
                view.id != .catalog
            else {
                continue
            }
            let key = GroupKey(region: machine.region, group: view.id)
            var text: String?
            if self.records[key]?.erased.contains(view.replica) == true {
                text = "reuses the ID of an erased replica"
            } else if view.isLeader,
                let members = process.loop.withNode({ $0.inspector.configuration(slot: slot) })
            {
                text = self.checkMembership(view, members: members, key: key, world: world)
            }
            if let text {
                return "\(world.nodeName(machine.index)), group \(view.id.number): \(text)"
            }
        }
        return nil
    }

    private mutating func checkErasedReplicas(
        on machine: SimulatedMachine,
        process: SimulatedMachine.Process,
        world: SimulatedCluster
    ) -> String? {
        let version = process.loop.withNode { $0.catalogVersion }
        let before = self.hosted[machine.index] ?? HostedReplicas()
        guard before.versions != (version, version) else { return nil }
        let names = process.loop.withNode { $0.reporter.groupViews }.map {
            (id: $0.id, replica: $0.replica)
        }
        self.hosted[machine.index] = HostedReplicas(
            names: names,
            versions: (before.versions.1, version)
        )
        for name in before.names
        where !names.contains(where: { $0 == name })
            && process.loop.node.reporter.isPartitionAssigned(name.id)
        {
            let key = GroupKey(region: machine.region, group: name.id)
            self.records[key, default: GroupObservations()].erased.append(name.replica)
            guard self.records[key]!.members.voters.contains(name.replica) else { continue }
            return "\(world.nodeName(machine.index)), group \(name.id.number): erased a voting "
                + "replica (in-sync replica count)"
        }
        return nil
    }

    private mutating func checkMembership(
        _ view: RaftReplicaView,
        members: Configuration,
        key: GroupKey,
        world: SimulatedCluster
    ) -> String? {
        let before = self.records[key] ?? GroupObservations()
        guard view.term > before.term || view.term == before.term && members != before.members
        else { return nil }
        var record = before
        (record.term, record.members) = (view.term, members)
        for learner in members.learners where record.learners[learner] == nil {
            record.learners[learner] = view.commit
        }
        self.records[key] = record
        if members.voters.contains(where: before.erased.contains) {
            return "an erased replica is a voter (in-sync replica count)"
        }
        // A new leader may lack what its predecessor proposed last.
        guard view.term == before.term else { return nil }
        if members.epoch < before.members.epoch {
            return "membership comes from an outdated catalog"
        }
        for voter in members.voters where !before.members.voters.contains(voter) {
            // At least the leader's first entry was committed before the replica arrived.
            let needed = max(before.learners[voter] ?? view.commit, LogIndex(1))
            guard let held = Self.lastLogIndex(of: voter, in: view.id, world: world), held < needed
            else {
                continue
            }
            return "\(world.nodeName(Int(voter.node.index))) votes with \(held.value) of "
                + "\(needed.value) entries (in-sync replica count)"
        }
        let copies = world.membership.fewestReplicas[Int(key.region.rank)]
        let isSpent = before.members.voters.contains { voter in
            let machine = world.machines[Int(voter.node.index)]
            return !members.voters.contains(voter) && machine.incarnation == voter.incarnation
        }
        guard isSpent, members.voters.count < copies else { return nil }
        return "\(members.voters.count) of \(copies) replicas vote (in-sync replica count)"
    }

    /// Returns a replica's last log index, or nil if it cannot be inspected.
    private static func lastLogIndex(
        of replica: ReplicaID,
        in id: PartitionID,
        world: SimulatedCluster
    ) -> LogIndex? {
        let machine = world.machines[Int(replica.node.index)]
        guard machine.incarnation == replica.incarnation, let process = machine.process,
            // Its catalog may know that the table is gone.
            process.loop.node.reporter.isPartitionAssigned(id)
        else { return nil }
        let view = process.loop.node.reporter.groupViews.first {
            $0.id == id && $0.replica == replica
        }
        return view?.last.index ?? .zero
    }
}
