import NodeCore
import Primitives
import RaftGroups

/// Samples the cluster for a timeline, without changing it.
extension SimulatedCluster {
    /// Samples the cluster, with `paused` returning a region's paused replication destinations.
    func sampleClusterState(paused: (Int) -> [Int]) -> SimulationSample {
        let views = self.machines.map { $0.process?.loop.node.reporter.groupViews ?? [] }
        var sample = SimulationSample(
            at: self.now,
            states: self.machines.map { self.nodeState(of: $0, replicas: views[$0.index]) },
            leads: views.map { views in
                UInt64(views.count { $0.isLeader && $0.id != .catalog })
            }
        )
        for from in self.plan.regions.indices {
            let pauses = paused(from)
            for to in self.plan.regions.indices where to != from {
                var route = self.replicationBacklog(from: from, to: to, views: views)
                route.link = self.linkState(from: from, to: to, isPaused: pauses.contains(to))
                sample.links.append(route)
            }
        }
        return sample
    }

    /// Returns the node's state as `atoll status` names it.
    private func nodeState(of machine: SimulatedMachine, replicas views: [RaftReplicaView])
        -> SimulationSample.NodeState
    {
        guard machine.isAlive else { return .dead }
        guard !machine.isPaused else { return .frozen }
        guard !machine.isSuspended else { return .isDiskFull }
        let others = self.machines.indices.filter { $0 != machine.index }
        let isSilent = others.allSatisfy {
            self.paths[self.pathIndex(from: machine.index, to: $0)].isHeld
        }
        guard others.isEmpty || !isSilent else { return .silent }
        guard machine.incarnation > 0,
            machine.incarnation == 1 || !views.contains(where: \.isInstalling)
        else { return .rebuilding }
        return views.allSatisfy { $0.leader != nil } ? .ready : .leaderless
    }

    // MARK: Links

    private func replicationBacklog(from: Int, to: Int, views: [[RaftReplicaView]])
        -> SimulationSample.RegionLink
    {
        var route = SimulationSample.RegionLink(from: from, to: to, link: .open, isPartial: false)
        let running = self.machines(in: from).filter { $0.isAlive && !$0.isPaused }
        for machine in running {
            for lag in machine.process!.loop.node.reporter.outboundLag(now: self.uptime)
            where Int(lag.destination.rank) == to {
                route.behind = (route.behind ?? 0) + lag.backlogChanges
                route.oldest = max(route.oldest ?? 0, lag.watermarkAge)
            }
        }
        let led = running.flatMap { views[$0.index].filter(\.isLeader).map(\.id) }
        route.isPartial = self.machines(in: from).contains { machine in
            views[machine.index].contains { !led.contains($0.id) }
        }
        return route
    }

    private func linkState(from: Int, to: Int, isPaused: Bool) -> SimulationSample.LinkState {
        var cut = 0
        var count = 0
        var isLossy = false
        var isSlow = false
        for sender in self.machines(in: from) {
            for receiver in self.machines(in: to) {
                let path = self.pathIndex(from: sender.index, to: receiver.index)
                count += 1
                if self.paths[path].isCut || self.paths[path].isHeld
                    || self.paths[path].stalledUntil > self.now
                {
                    cut += 1
                }
                let settings = self.paths[path].link.settings
                let base = self.paths[path].base
                isLossy = isLossy || settings.lossPerMillion > base.lossPerMillion
                isSlow = isSlow || settings != base
            }
        }
        if cut == count { return .cut }
        if isPaused { return .paused }
        if cut > 0 { return .partlyCut }
        return isLossy ? .lossy : isSlow ? .slow : .open
    }
}
