import NodeCore
import Primitives
import Raft
import RaftGroups

/// What must hold while replicas move between nodes, looked at after every turn.
///
/// A partition never has fewer whole copies: a replica that arrives votes only when its node holds
/// the log, one that leaves keeps its vote until then, and is erased only once it has none. What
/// was erased never returns under its name, which has promised what the new one cannot know.
struct MoveChecks {
    private struct GroupKey: Hashable {
        var region: RegionID
        var group: PartitionID
    }

    private struct Record {
        /// Of the leader of the highest term.
        var term = Term.zero
        var members = Configuration.none
        /// What was committed when each learner was first seen.
        var learners: [ReplicaID: LogIndex] = [:]
        var erased: [ReplicaID] = []
    }

    private struct Hosted {
        var names: [(id: PartitionID, replica: ReplicaID)] = []
        /// Of the last two turns: a catalog that jumps is followed a turn later.
        var versions: (UInt64, UInt64) = (0, 0)
    }

    private var records: [GroupKey: Record] = [:]
    private var hosted: [Int: Hosted] = [:]

    mutating func forget(_ machine: Machine) { self.hosted[machine.index] = nil }

    /// - Returns: what is wrong, in words.
    mutating func turned(_ machine: Machine, _ world: World) -> String? {
        guard let process = machine.process else { return nil }
        if let text = self.noteErased(machine, process, world) { return text }
        for slot in process.loop.ask({ $0.flushedSlots }) {
            guard let view = process.loop.ask({ $0.groupView(at: slot) }), view.id != .catalog
            else {
                continue
            }
            let key = GroupKey(region: machine.region, group: view.id)
            var text: String?
            if self.records[key]?.erased.contains(view.replica) == true {
                text = "reuses the ID of an erased replica"
            } else if view.isLeader,
                let members = process.loop.ask({ $0.configuration(slot: slot) })
            {
                text = self.led(view, members, key, world)
            }
            if let text { return "\(world.name(machine.index)), group \(view.id.number): \(text)" }
        }
        return nil
    }

    private mutating func noteErased(
        _ machine: Machine,
        _ process: Machine.Process,
        _ world: World
    ) -> String? {
        let version = process.loop.ask { $0.catalogVersion }
        let before = self.hosted[machine.index] ?? Hosted()
        guard before.versions != (version, version) else { return nil }
        let names = process.loop.ask { $0.groupViews }.map { (id: $0.id, replica: $0.replica) }
        self.hosted[machine.index] = Hosted(names: names, versions: (before.versions.1, version))
        for name in before.names
        where !names.contains(where: { $0 == name }) && process.loop.node.isPlaced(name.id) {
            let key = GroupKey(region: machine.region, group: name.id)
            self.records[key, default: Record()].erased.append(name.replica)
            guard self.records[key]!.members.voters.contains(name.replica) else { continue }
            return "\(world.name(machine.index)), group \(name.id.number): erased a voting "
                + "replica (in-sync replica count)"
        }
        return nil
    }

    private mutating func led(
        _ view: GroupView,
        _ members: Configuration,
        _ key: GroupKey,
        _ world: World
    ) -> String? {
        let before = self.records[key] ?? Record()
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
            // Something was committed before it came: the entry of a leader's election at least.
            let needed = max(before.learners[voter] ?? view.commit, LogIndex(1))
            guard let held = Self.held(by: voter, of: view.id, world), held < needed else {
                continue
            }
            return "\(world.name(Int(voter.node.index))) votes with \(held.value) of "
                + "\(needed.value) entries (in-sync replica count)"
        }
        let founders = world.plan.regions[Int(key.region.rank)].nodes
        let copies = min(world.plan.replicationFactor, founders)
        let isSpent = before.members.voters.contains { voter in
            let machine = world.machines[Int(voter.node.index)]
            return !members.voters.contains(voter) && machine.incarnation == voter.incarnation
        }
        guard isSpent, members.voters.count < copies else { return nil }
        return "\(members.voters.count) of \(copies) replicas vote (in-sync replica count)"
    }

    /// How far the log of a replica goes; nil when nobody can look.
    private static func held(by replica: ReplicaID, of id: PartitionID, _ world: World) -> LogIndex?
    {
        let machine = world.machines[Int(replica.node.index)]
        guard machine.incarnation == replica.incarnation, let process = machine.process,
            // Its catalog may know that the table is gone.
            process.loop.node.isPlaced(id)
        else { return nil }
        let view = process.loop.node.groupViews.first { $0.id == id && $0.replica == replica }
        return view?.last.index ?? .zero
    }
}
