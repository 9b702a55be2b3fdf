import NodeCore
import Primitives
import RaftGroups

/// What a moment of a film shows of the cluster. Looks, and changes nothing.
extension World {
    /// The cluster now; `paused` tells the regions that a region sends no changes to.
    func sight(paused: (Int) -> [Int]) -> Sight {
        let views = self.machines.map { $0.process?.loop.node.groupViews ?? [] }
        var sight = Sight(
            at: self.now,
            states: self.machines.map { self.state(of: $0, views[$0.index]) },
            leads: views.map { views in
                UInt64(views.count { $0.isLeader && $0.id != .catalog })
            }
        )
        for from in self.plan.regions.indices {
            let pauses = paused(from)
            for to in self.plan.regions.indices where to != from {
                var way = self.backlog(from, to, views)
                way.link = self.link(from, to, isPaused: pauses.contains(to))
                sight.ways.append(way)
            }
        }
        return sight
    }

    /// As `atoll status` calls it.
    private func state(of machine: Machine, _ views: [GroupView]) -> Sight.NodeState {
        guard machine.isAlive else { return .dead }
        guard !machine.isPaused else { return .frozen }
        guard !machine.isSuspended else { return .isDiskFull }
        let others = self.machines.indices.filter { $0 != machine.index }
        let isSilent = others.allSatisfy { self.paths[self.place(machine.index, $0)].isHeld }
        guard others.isEmpty || !isSilent else { return .silent }
        guard machine.incarnation > 0,
            machine.incarnation == 1 || !views.contains(where: \.isInstalling)
        else { return .refilling }
        return views.allSatisfy { $0.leader != nil } ? .ready : .leaderless
    }

    // MARK: Ways

    private func backlog(_ from: Int, _ to: Int, _ views: [[GroupView]]) -> Sight.Way {
        var way = Sight.Way(from: from, to: to, link: .open, isPartial: false)
        let asked = self.machines(in: from).filter { $0.isAlive && !$0.isPaused }
        for machine in asked {
            for lag in machine.process!.loop.node.outboundLag(now: self.uptime)
            where Int(lag.destination.rank) == to {
                way.behind = (way.behind ?? 0) + lag.backlogChanges
                way.oldest = max(way.oldest ?? 0, lag.watermarkAge)
            }
        }
        let led = asked.flatMap { views[$0.index].filter(\.isLeader).map(\.id) }
        way.isPartial = self.machines(in: from).contains { machine in
            views[machine.index].contains { !led.contains($0.id) }
        }
        return way
    }

    private func link(_ from: Int, _ to: Int, isPaused: Bool) -> Sight.LinkState {
        var cut = 0
        var count = 0
        var isLossy = false
        var isSlow = false
        for sender in self.machines(in: from) {
            for receiver in self.machines(in: to) {
                let place = self.place(sender.index, receiver.index)
                count += 1
                if self.paths[place].isCut || self.paths[place].isHeld
                    || self.paths[place].stalledUntil > self.now
                {
                    cut += 1
                }
                let settings = self.paths[place].link.settings
                let base = self.paths[place].base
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
