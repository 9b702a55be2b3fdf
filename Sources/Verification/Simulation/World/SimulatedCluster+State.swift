import NodeCore
import Placement
import Primitives
import Raft
import RaftGroups

/// Describes the cluster's state, for the output of a failed run.
extension SimulatedCluster {
    var stateLines: [String] {
        var lines: [String] = []
        for machine in self.memberMachines {
            var words = [self.nodeName(machine.index)]
            words.append(machine.isAlive ? "up" : machine.hasFailed ? "disk failed" : "down")
            words.append("incarnation \(machine.incarnation)")
            if machine.isPaused { words.append("frozen") }
            if machine.isSyncing { words.append("syncing") }
            if machine.isSuspended { words.append("suspended") }
            if let node = machine.process {
                if node.loop.reachability(now: self.uptime) == .byFew {
                    words.append("isolated")
                }
                let ring = node.loop.node.reporter.ringStatus(now: self.uptime)
                if ring.layoutVersion > 0 {
                    let members = ring.members.map { "\($0.node.index) \($0.phase)" }
                    words.append(
                        "layout \(ring.adoptedVersion) of \(ring.layoutVersion) ("
                            + members.joined(separator: " ")
                            + "), \(ring.movesLeft) moves left, \(ring.inFlight.count) in flight"
                    )
                }
            }
            let disconnected = self.machines.indices.filter { other in
                other != machine.index && self.membership.isMember(other)
                    && !self.paths[self.pathIndex(from: machine.index, to: other)].isOpen
            }
            if !disconnected.isEmpty {
                words.append(
                    "no stream to " + disconnected.map { self.nodeName($0) }.joined(separator: ", ")
                )
            }
            for lag in machine.process?.loop.node.reporter.outboundLag(now: self.uptime) ?? []
            where lag.backlogChanges > 0 {
                words.append(
                    "\(lag.backlogChanges) changes for "
                        + self.plan.regions[Int(lag.destination.rank)].name
                )
            }
            lines.append(words.joined(separator: ", "))
            lines += self.describeRaftGroups(on: machine)
        }
        return lines
    }

    private func describeRaftGroups(on machine: SimulatedMachine) -> [String] {
        guard let process = machine.process else { return [] }
        return process.loop.node.reporter.groupViews.map { view in
            let configuration = process.loop.node.inspector.configuration(slot: view.slot)
            let role =
                view.isLeader ? (view.isLeaderReady ? "leads" : "leads, not ready") : "follows"
            let leader = view.leader.map { self.nodeName(Int($0.node.index)) } ?? "no leader"
            let voters = (configuration?.voters ?? []).map { "\($0.node.index).\($0.incarnation)" }
            let learners = (configuration?.learners ?? []).map {
                "\($0.node.index).\($0.incarnation)"
            }
            return "    group \(view.id.number): term \(view.term.value) "
                + (view.isLeader ? role : "\(role) \(leader)")
                + ", applied \(view.applied.value) of \(view.commit.value) of "
                + "\(view.last.index.value), from \(view.base.index.value)"
                + (view.isInstalling ? ", installing" : "")
                + ", voters \(voters.joined(separator: " "))"
                + (learners.isEmpty ? "" : ", learners \(learners.joined(separator: " "))")
                + process.loop.node.inspector.indexProgressDescriptions(slot: view.slot).map {
                    "; \($0)"
                }.joined()
        }
    }
}
