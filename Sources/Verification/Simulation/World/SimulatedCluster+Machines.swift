import Journaling
import NodeCore
import PartitionStore
import Primitives
import RaftGroups

/// Processes and disks: how they start, die, stop and come back.
extension SimulatedCluster {
    func makeNodeSettings(for machine: SimulatedMachine) -> NodeSettings {
        var settings = NodeSettings(
            id: machine.id,
            incarnation: machine.incarnation,
            layout: self.membership.layoutForStartingNode(machine.index),
            replicationFactor: self.plan.replicationFactor,
            partitionsPerTable: self.plan.partitionsPerTable,
            usesHybridClock: self.plan.usesHybridClocks,
            seed: self.nodeRandom.next()
        )
        settings.spreadsNewTables = self.plan.spreadsNewTables
        settings.replicationDelay = self.plan.replicationDelay
        settings.distances = RegionDistances(self.plan.links.map { $0.map(\.latency) })
        settings.minimizesWakeUps = self.plan.minimizesWakeUps
        settings.isImmediate = self.plan.isImmediate
        settings.timeScale = self.plan.time
        settings.expiryPeriod = min(
            settings.expiryPeriod,
            self.plan.time.scaledDuration(of: .expiry)
        )
        settings.shardLimits.ageMax = self.plan.time.scaledDuration(of: .shardAge)
        settings.shardLimits.keptFor = self.plan.time.scaledDuration(of: .streamRetention)
        settings.exactClockZero = self.exactTime - self.uptime.nanoseconds
        self.adjustSettings(&settings)
        return settings
    }

    /// Starts a process on whatever the disk holds.
    func startProcess(on machine: SimulatedMachine) {
        precondition(!machine.isAlive)
        machine.processEpoch += 1
        do throws(StoreError) {
            let settings = self.makeNodeSettings(for: machine)
            let storage = try self.openStorage(of: machine, settings: settings)
            machine.process = try SimulatedMachine.Process(settings, storage, now: self.uptime)
        } catch {
            // A record is corrupt, so an operator replaces the disk.
            machine.failure = error
            self.observer?.processDied(machine)
            return
        }
        self.trace.recordEvent(
            at: self.now,
            node: machine.index,
            .started,
            detail: UInt64(machine.incarnation)
        )
        machine.tickAt = self.now + self.turnRandom.next(below: FailoverTiming.tick)
        self.eventQueue.schedule(
            .tick,
            machine.index,
            epoch: machine.processEpoch,
            at: machine.tickAt
        )
        self.connectToAllPeers(from: machine)
        self.observer?.processStarted(machine)
    }

    /// Opens a node's storage, which is in memory until the node has an incarnation.
    private func openStorage(
        of machine: SimulatedMachine,
        settings: NodeSettings
    ) throws(StoreError) -> NodeStorage {
        guard machine.incarnation > 0 else { return try .inMemory() }
        let owner = "\(self.nodeName(machine.index))/\(machine.incarnation)"
        return try machine.disk.openStorage(owner: owner, bug: settings.bug)
    }

    /// The extent of a crash.
    enum CrashKind {
        /// Only the process dies, so its writes survive.
        case process
        /// Power is lost, and with it a random part of the unsynced writes.
        case power
    }

    /// Kills the process, leaving a commit in flight either complete or torn.
    func killProcess(on machine: SimulatedMachine, kind death: CrashKind = .process) {
        guard let process = machine.process else { return }
        self.trace.recordEvent(at: self.now, node: machine.index, .killed, detail: 0)
        let bug = process.loop.node.settings.bug
        machine.process = nil
        machine.processEpoch += 1
        machine.inbox = Deque()
        machine.isTurnPlanned = false
        machine.isSuspended = false
        let wasSyncing = machine.isSyncing
        machine.isSyncing = false
        machine.busyUntil = .zero
        let isComplete = wasSyncing && self.diskRandom.randomBool(1, outOf: 2)
        machine.disk.simulateCrash(
            during: wasSyncing ? process.storage : nil,
            isComplete: isComplete,
            bug: bug
        )
        if death == .power { machine.disk.simulatePowerLoss() }
        for other in self.machines.indices where other != machine.index {
            // Outgoing frames may still arrive, but incoming ones are lost.
            self.closeStream(self.pathIndex(from: machine.index, to: other))
            self.breakConnection(
                self.pathIndex(from: other, to: machine.index),
                discardingFrames: true
            )
        }
        self.observer?.processDied(machine)
    }

    /// Closes a dead sender's stream without redialling.
    private func closeStream(_ pathIndex: Int) {
        self.paths[pathIndex].isOpen = false
        // Bytes already flushed still arrive; only this turn's are lost.
        self.paths[pathIndex].wire?.outbound = []
    }

    /// Makes a disk's writes durable every two seconds, as the kernel's writeback does.
    func writeBackDisk(of machine: SimulatedMachine) {
        machine.disk.files.syncAllWrites()
        self.eventQueue.schedule(.flushDisk, machine.index, at: self.now + .seconds(2))
    }

    /// Replaces the disk of a dead machine by an empty one.
    func loseDisk(_ machine: SimulatedMachine) {
        precondition(!machine.isAlive)
        machine.disk = self.makeEmptyDisk(for: machine.index)
        machine.incarnation = 0
        machine.failure = nil
    }

    /// Restarts a node with an empty disk under the incarnation that its region assigned.
    func restartWithIncarnation(_ incarnation: UInt32, on machine: SimulatedMachine) {
        guard let process = machine.process else { return }
        machine.incarnation = incarnation
        self.trace.recordEvent(
            at: self.now,
            node: machine.index,
            .started,
            detail: UInt64(incarnation)
        )
        do throws(StoreError) {
            let settings = self.makeNodeSettings(for: machine)
            let storage = try self.openStorage(of: machine, settings: settings)
            try process.replaceNode(settings: settings, storage: storage, now: self.uptime)
        } catch {
            return self.handleStoreFailure(on: machine, error)
        }
        for to in self.machines.indices
        where to != machine.index && self.paths[self.pathIndex(from: machine.index, to: to)].isOpen
        {
            self.enqueue(.connected(NodeID(UInt16(to))), to: machine)
        }
    }

    /// The store cannot be read, so the process stops.
    func handleStoreFailure(on machine: SimulatedMachine, _ failure: StoreError) {
        machine.failure = failure
        self.killProcess(on: machine)
    }

    /// Advances only the wall clocks.
    func simulateHostSleep(for span: Nanoseconds) {
        self.offlineTime += span
        for machine in self.machines { machine.clock.offlineTime = self.offlineTime }
        for machine in self.machines where machine.isAlive {
            machine.inbox.append(.exactClock(zero: self.exactTime - self.uptime.nanoseconds))
        }
    }

    /// Reboots the host after all processes have stopped.
    func rebootHost(offlineFor: Nanoseconds, uptime: Nanoseconds) {
        precondition(!self.machines.contains(where: \.isAlive))
        self.uptimeLead = uptime &- self.now.nanoseconds
        self.simulateHostSleep(for: offlineFor)
        for pathIndex in self.paths.indices {
            self.paths[pathIndex].discardInFlightFrames()
            self.paths[pathIndex].wire?.dropChunks()
        }
    }

    func pauseProcess(on machine: SimulatedMachine) {
        machine.pauses += 1
        if machine.pauses == 1 { machine.pausedSince = self.now }
    }

    /// Resumes a process, which handles its queued events in one turn, with a tick first or last.
    func resumeProcess(on machine: SimulatedMachine) {
        machine.pauses -= 1
        guard machine.pauses == 0 else { return }
        machine.pausedSince = nil
        guard machine.isRunnable else { return }
        if self.turnRandom.randomBool(1, outOf: 2) {
            machine.inbox.prepend(.tick)
        } else {
            machine.inbox.append(.tick)
        }
        self.wakeEventLoop(of: machine)
    }
}
