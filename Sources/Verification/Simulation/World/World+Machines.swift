import Journaling
import NodeCore
import PartitionStore
import Primitives
import RaftGroups

/// Processes and disks: how they start, die, stop and come back.
extension World {
    func settings(of machine: Machine) -> NodeSettings {
        var settings = NodeSettings(
            id: machine.id,
            incarnation: machine.incarnation,
            layout: self.census.start(machine.index),
            replicationFactor: self.plan.replicationFactor,
            partitionsPerTable: self.plan.partitionsPerTable,
            stampsAreHybrid: self.plan.isHybrid,
            seed: self.nodeRandom.next()
        )
        settings.replicationDelay = self.plan.replicationDelay
        settings.isImmediate = self.plan.isImmediate
        settings.time = self.plan.time
        settings.expiryPeriod = min(settings.expiryPeriod, self.plan.time.span(of: .expiry))
        settings.shards.ageMax = self.plan.time.span(of: .shardAge)
        settings.shards.keptFor = self.plan.time.span(of: .streamRetention)
        settings.exactClockZero = self.exactTime - self.uptime.nanoseconds
        self.adjust(&settings)
        return settings
    }

    /// Starts a process on whatever the disk holds.
    func boot(_ machine: Machine) {
        precondition(!machine.isAlive)
        machine.life += 1
        do throws(StoreError) {
            let settings = self.settings(of: machine)
            let storage = try self.storage(of: machine, settings)
            machine.process = try Machine.Process(settings, storage, now: self.uptime)
        } catch {
            // A record that rotted: an operator replaces the disk.
            machine.failure = error
            self.observer?.died(machine)
            return
        }
        self.trace.note(self.now, machine.index, .started, UInt64(machine.incarnation))
        machine.tickAt = self.now + self.turnRandom.below(NodeTiming.tick)
        self.agenda.plan(.tick, machine.index, machine.life, at: machine.tickAt)
        self.dialAll(from: machine)
        self.observer?.started(machine)
    }

    /// A node without an incarnation keeps in memory what it will forget.
    private func storage(
        of machine: Machine,
        _ settings: NodeSettings
    ) throws(StoreError) -> NodeStorage {
        guard machine.incarnation > 0 else { return try .inMemory() }
        let owner = "\(self.name(machine.index))/\(machine.incarnation)"
        return try machine.disk.open(owner, settings.bug)
    }

    /// How much a process' death takes with it.
    enum Death {
        /// The process alone: what it wrote is safe.
        case process
        /// The power: what was not synced goes, but for a drawn prefix.
        case power
    }

    /// The process dies; a commit under way is whole or torn.
    func kill(_ machine: Machine, _ death: Death = .process) {
        guard let process = machine.process else { return }
        self.trace.note(self.now, machine.index, .killed, 0)
        let bug = process.loop.node.settings.bug
        machine.process = nil
        machine.life += 1
        machine.inbox = Deque()
        machine.isTurnPlanned = false
        machine.isSuspended = false
        let wasSyncing = machine.isSyncing
        machine.isSyncing = false
        machine.busyUntil = .zero
        let isWhole = wasSyncing && self.diskRandom.chance(1, outOf: 2)
        machine.disk.processDied(during: wasSyncing ? process.storage : nil, isWhole: isWhole, bug)
        if death == .power { machine.disk.powerLost() }
        for other in self.machines.indices where other != machine.index {
            // What left before may still arrive; what was on its way here is gone.
            self.closeStream(self.place(machine.index, other))
            self.breakStream(self.place(other, machine.index), voidsFrames: true)
        }
        self.observer?.died(machine)
    }

    /// The sender of a stream died, so nobody dials again.
    private func closeStream(_ place: Int) {
        self.paths[place].isOpen = false
        // Bytes that were written are read still; only the turn's own are lost.
        self.paths[place].wire?.outbound = []
    }

    /// Replaces the disk of a dead machine by an empty one.
    func loseDisk(_ machine: Machine) {
        precondition(!machine.isAlive)
        machine.disk = self.emptyDisk(of: machine.index)
        machine.incarnation = 0
        machine.failure = nil
    }

    /// A node that came back empty starts anew with the incarnation that its region gave it.
    func adopt(_ incarnation: UInt32, _ machine: Machine) {
        guard let process = machine.process else { return }
        machine.incarnation = incarnation
        self.trace.note(self.now, machine.index, .started, UInt64(incarnation))
        do throws(StoreError) {
            let settings = self.settings(of: machine)
            let storage = try self.storage(of: machine, settings)
            try process.replace(settings, storage, now: self.uptime)
        } catch {
            return self.storeFailed(machine, error)
        }
        for to in self.machines.indices
        where to != machine.index && self.paths[self.place(machine.index, to)].isOpen {
            self.put(.connected(NodeID(UInt16(to))), to: machine)
        }
    }

    /// The store cannot be read, so the process stops.
    func storeFailed(_ machine: Machine, _ failure: StoreError) {
        machine.failure = failure
        self.kill(machine)
    }

    /// Wall clocks go on by so much, and nothing else does.
    func sleep(_ span: Nanoseconds) {
        self.timeAway += span
        for machine in self.machines { machine.clock.timeAway = self.timeAway }
        for machine in self.machines where machine.isAlive {
            machine.inbox.append(.exactClock(zero: self.exactTime - self.uptime.nanoseconds))
        }
    }

    /// The machine, on which no process is left, begins anew.
    func reboot(away: Nanoseconds, uptime: Nanoseconds) {
        precondition(!self.machines.contains(where: \.isAlive))
        self.uptimeLead = uptime &- self.now.nanoseconds
        self.sleep(away)
        for place in self.paths.indices {
            self.paths[place].voidFrames()
            self.paths[place].wire?.dropChunks()
        }
    }

    func pause(_ machine: Machine) {
        machine.pauses += 1
        if machine.pauses == 1 { machine.pausedSince = self.now }
    }

    /// What arrived meanwhile is taken in, in one turn, before or after time is noticed.
    func resume(_ machine: Machine) {
        machine.pauses -= 1
        guard machine.pauses == 0 else { return }
        machine.pausedSince = nil
        guard machine.turns else { return }
        if self.turnRandom.chance(1, outOf: 2) {
            machine.inbox.prepend(.tick)
        } else {
            machine.inbox.append(.tick)
        }
        self.wake(machine)
    }
}
