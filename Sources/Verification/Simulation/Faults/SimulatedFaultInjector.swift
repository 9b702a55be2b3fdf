import Catalog
import NodeCore
import PartitionStore
import Primitives

/// Starts and ends a scenario's faults.
///
/// A fault that the protocol cannot survive is skipped when it is due. Disks are lost only one at a
/// time in an otherwise healthy region, or when an operator's command would allow it.
final class SimulatedFaultInjector {
    let world: SimulatedCluster
    /// The scenario's faults, followed by those that messages triggered.
    private(set) var plan: [PlannedFault]
    private let plannedCount: Int
    private var isActive: [Bool]
    /// The number of times that each fault was rejected as unsafe.
    private var rejections: [Int]
    /// Nodes whose disk is corrupt and may be lost at any time.
    private var corrupted: [Int] = []
    private var brokenDisks: [Int]
    /// The node that each fault on a leader found, by the index of the fault.
    private(set) var faultLeaders: [Int: Int] = [:]
    /// Records a fault or a heal in the history, with its index if it is in the plan.
    var logEvent: ((_ isHeal: Bool, _ text: String, _ position: Int?) -> Void)?
    /// Executes operator actions, such as pausing replication or changing a table's regions.
    var sendCommand: ((Command) -> Void)?

    /// Returns the node that leads a key in a region.
    var leader: ((_ region: Int, _ key: Int) -> Int?)?
    /// The indexes of the faults that have started.
    private(set) var startedFaults: Set<Int> = []

    enum Command {
        case pause(region: Int, to: [Int])
        /// The region's replication permission was revoked or restored.
        case permit(region: Int)
        case leave(region: Int)
        case join(region: Int)
        /// The endpoint's fault changed, with nil for a healthy endpoint.
        case endpoint(region: Int, SimulatedEndpointFault?)
        /// The caches must apply these active faults.
        case caches([Fault])
        /// The fault at this index of the plan begins or ends.
        case targeted(RequestOrReplicationFault, position: Int, isActive: Bool)
    }

    init(_ world: SimulatedCluster, _ plan: [PlannedFault]) {
        self.world = world
        self.plan = plan
        self.plannedCount = plan.count
        self.isActive = plan.map { _ in false }
        self.rejections = plan.map { _ in 0 }
        self.brokenDisks = world.machines.map { _ in 0 }
    }

    func start() {
        for (index, fault) in self.plan.enumerated() {
            self.world.eventQueue.schedule(.faultBegins, index, at: self.world.now + fault.at)
        }
    }

    // MARK: Begin and end

    /// The interval and the maximum number of attempts for a rejected wipe or node change.
    private static let retryPolicy = (every: Nanoseconds.milliseconds(100), most: 300)

    func startFault(_ index: Int) {
        if case .onLeader(let region, let key, let fault) = self.plan[index].fault {
            guard let leader = self.leader?(region, key) else { return }
            self.faultLeaders[index] = leader
            let first = self.allMachines(in: region)[0].index
            let trade = { (node: Int) in node == first ? leader : node == leader ? first : node }
            self.plan[index].fault =
                fault.renumberingNodesAndRegions(node: trade, region: { $0 }) ?? fault
        }
        let planned = self.plan[index]
        // A message-triggered fault always starts, whatever has happened since.
        guard index >= self.plannedCount || !self.isStopped && self.isSafeToInject(planned.fault)
        else {
            self.rejections[index] += 1
            if [.wipe, .nodes].contains(planned.fault.kind), !self.isStopped,
                self.rejections[index] < Self.retryPolicy.most
            {
                let at = self.world.now + Self.retryPolicy.every
                return self.world.eventQueue.schedule(.faultBegins, index, at: at)
            }
            return
        }
        self.startedFaults.insert(index)
        self.isActive[index] = true
        let text = planned.fault.describe(in: self.world)
        self.world.trace.recordEvent(
            at: self.world.now,
            node: 0,
            .fault,
            detail: UInt64(index),
            text: text
        )
        self.logEvent?(false, text, index)
        self.applyFault(planned.fault, for: planned.lasts)
        self.announceFaultChange(index, isActive: true)
        if planned.lasts > 0 {
            self.world.eventQueue.schedule(.faultEnds, index, at: self.world.now + planned.lasts)
        } else {
            self.isActive[index] = false
        }
    }

    func endFault(_ index: Int) {
        guard self.isActive[index] else { return }
        self.isActive[index] = false
        let fault = self.plan[index].fault
        let text = fault.describe(in: self.world)
        self.world.trace.recordEvent(
            at: self.world.now,
            node: 0,
            .heal,
            detail: UInt64(index),
            text: text
        )
        self.logEvent?(true, text, index)
        self.revertFault(fault)
        self.announceFaultChange(index, isActive: false)
    }

    private func announceFaultChange(_ index: Int, isActive: Bool) {
        let fault = self.plan[index].fault
        if case .targeted(let fault) = fault {
            self.sendCommand?(.targeted(fault, position: index, isActive: isActive))
        }
        if [.cache, .region, .reboot].contains(fault.kind) {
            self.sendCommand?(.caches(self.activeFaults))
        }
    }

    /// Ends the faults that affect these regions, or all faults if nil, and replaces failed disks.
    func healFaults(inRegions: [Int]?) {
        for index in self.plan.indices where self.isActive[index] {
            let touched = self.plan[index].fault.affectedRegions(in: self.world)
            if let inRegions, !touched.contains(where: inRegions.contains) { continue }
            self.endFault(index)
        }
        for machine in self.world.machines
        where inRegions?.contains(Int(machine.region.rank)) ?? true {
            self.replaceDisk(machine)
        }
    }

    /// The active faults, in plan order.
    private var activeFaults: [Fault] {
        self.plan.indices.filter { self.isActive[$0] }.map { self.plan[$0].fault }
    }

    /// Prevents further planned faults from starting.
    func stopInjecting() { self.isStopped = true }
    private(set) var isStopped = false

    private func applyFault(_ fault: Fault, for lasts: Nanoseconds) {
        let machines = self.world.machines
        switch fault {
        case .crash(let node): self.crashMachine(machines[node], kind: .process)
        case .powerLoss(let node): self.crashMachine(machines[node], kind: .power)
        case .diskLoss(let node), .wipe(let node):
            self.crashMachine(machines[node], kind: .process)
            self.world.loseDisk(machines[node])
        case .regionCrash(let region):
            for machine in self.allMachines(in: region) {
                self.crashMachine(machine, kind: .process)
            }
        case .freeze(let node): self.world.pauseProcess(on: machines[node])
        case .cut, .isolate, .regionCut, .regionIsolate:
            for position in self.networkPathIndexes(of: fault) { self.world.cutLink(position) }
        case .stall:
            let end = self.world.now + lasts
            for position in self.networkPathIndexes(of: fault) {
                self.world.stallLink(position, until: end)
            }
        case .silence:
            for position in self.networkPathIndexes(of: fault) { self.world.holdFrames(position) }
        case .reset, .regionReset:
            for position in self.networkPathIndexes(of: fault) {
                self.world.resetConnection(position)
            }
        case .link(let from, let to, _): self.updateLinks(from: from, to: to)
        case .clock, .clockStep, .regionClock: self.updateClocks(fault)
        case .slowDisk(let node, _): self.updateDiskLatency(machines[node])
        case .fullDisk(let node), .brokenDisk(let node):
            self.failDiskWrites(on: machines[node], with: fault)
        case .bitRot(let node, let space, let position):
            self.corruptDisk(of: machines[node], space: space, near: position)
        case .pauseReplication(let from, _): self.updateReplicationPauses(from: from)
        case .deny(let region): self.sendCommand?(.permit(region: region))
        case .rejoin(let region): self.sendCommand?(.leave(region: region))
        case .endpoint(let region, _): self.updateEndpointFault(in: region)
        case .ambush(let region): self.enableMessageTriggeredFaults().activeCounts[region] += 1
        case .cache, .targeted, .onLeader: break
        case .sleep(let span): self.world.simulateHostSleep(for: span)
        case .nodes(let change): self.world.membership.beginChange(change)
        case .reboot(let away, let uptime):
            for machine in machines {
                self.crashMachine(machine, kind: self.world.losesPower ? .power : .process)
            }
            self.world.rebootHost(offlineFor: away, uptime: uptime)
        }
    }

    private func revertFault(_ fault: Fault) {
        let machines = self.world.machines
        switch fault {
        case .crash(let node), .powerLoss(let node), .diskLoss(let node), .wipe(let node):
            self.restartMachine(machines[node])
        case .regionCrash(let region):
            for machine in self.allMachines(in: region) { self.restartMachine(machine) }
        case .freeze(let node): self.world.resumeProcess(on: machines[node])
        case .cut, .isolate, .regionCut, .regionIsolate:
            for position in self.networkPathIndexes(of: fault) { self.world.healLink(position) }
        case .silence:
            for position in self.networkPathIndexes(of: fault) {
                self.world.releaseFrames(position)
            }
        case .stall, .reset, .regionReset, .bitRot, .sleep, .cache, .targeted, .onLeader: break
        case .nodes(let change): self.world.membership.cancelRemoval(change)
        case .link(let from, let to, _): self.updateLinks(from: from, to: to)
        case .clock, .clockStep, .regionClock: self.updateClocks(fault)
        case .slowDisk(let node, _): self.updateDiskLatency(machines[node])
        case .fullDisk(let node), .brokenDisk(let node): self.restoreDiskWrites(on: machines[node])
        case .pauseReplication(let from, _): self.updateReplicationPauses(from: from)
        case .deny(let region): self.sendCommand?(.permit(region: region))
        case .rejoin(let region): self.sendCommand?(.join(region: region))
        case .endpoint(let region, _): self.updateEndpointFault(in: region)
        case .ambush(let region): self.enableMessageTriggeredFaults().activeCounts[region] -= 1
        case .reboot: for machine in machines { self.restartMachine(machine) }
        }
    }

    private func enableMessageTriggeredFaults() -> MessageTriggeredFaults {
        if let ambush = self.world.messageTriggers { return ambush }
        let ambush = MessageTriggeredFaults(self.world) { [unowned self] fault, lasts in
            self.world.eventQueue.schedule(.faultBegins, self.plan.count, at: self.world.now)
            self.plan.append(PlannedFault(at: 0, lasts: lasts, fault: fault))
            self.isActive.append(false)
        }
        self.world.messageTriggers = ambush
        return ambush
    }

    // MARK: Processes

    /// Returns a region's machines, including future and removed ones, so a heal covers the same
    /// set.
    private func allMachines(in region: Int) -> [SimulatedMachine] {
        self.world.machines.filter { Int($0.region.rank) == region }
    }

    private func crashMachine(_ machine: SimulatedMachine, kind death: SimulatedCluster.CrashKind) {
        machine.downReasons += 1
        self.world.killProcess(on: machine, kind: death)
        self.world.messageTriggers?.nodeDied(machine.index)
    }

    private func restartMachine(_ machine: SimulatedMachine) {
        machine.downReasons -= 1
        if machine.downReasons == 0, !machine.isAlive, !machine.hasFailed {
            self.world.startProcess(on: machine)
        }
    }

    /// Schedules a disk replacement for a process that stopped because its store was unreadable.
    func scheduleDiskReplacement(_ machine: SimulatedMachine) {
        self.world.schedule(after: .seconds(3)) { [unowned self] in self.replaceDisk(machine) }
    }

    private func replaceDisk(_ machine: SimulatedMachine) {
        guard let failure = machine.failure, !machine.isAlive else { return }
        let text = "\(self.world.nodeName(machine.index)): disk replaced, \(failure.message)"
        self.logEvent?(true, text, nil)
        self.world.loseDisk(machine)
        self.corrupted.removeAll { $0 == machine.index }
        if machine.downReasons == 0 { self.world.startProcess(on: machine) }
    }

    // MARK: Disks

    /// Whether a disk may be lost, which requires every replica in its region to be intact.
    private func mayLoseDisk(of node: Int) -> Bool {
        self.world.isFullyReplicated(self.world.regionOfNode[node])
            && self.corruptedNodes(inRegionOf: node).isEmpty
    }

    private func corruptedNodes(inRegionOf node: Int) -> [Int] {
        self.corrupted.filter { self.world.regionOfNode[$0] == self.world.regionOfNode[node] }
    }

    private func isSafeToInject(_ fault: Fault) -> Bool {
        switch fault {
        case .diskLoss(let node), .bitRot(let node, _, _):
            // The other copies have to be a majority.
            let nodes = self.world.machines(in: self.world.regionOfNode[node]).count
            return min(nodes, self.world.plan.replicationFactor) > 2 && self.mayLoseDisk(of: node)
        case .wipe(let node):
            // A corrupt disk counts as lost.
            return self.world.canSafelyWipe(
                node: node,
                alreadyLost: self.corruptedNodes(inRegionOf: node)
            )
        case .nodes(let change):
            return self.world.membership.isChangeSafe(change, lostDisks: self.corrupted)
        case .crash, .powerLoss, .freeze, .regionCrash, .cut, .isolate, .regionCut,
            .regionIsolate, .stall, .silence, .reset, .regionReset, .link, .clock, .clockStep,
            .regionClock, .slowDisk, .fullDisk, .brokenDisk, .pauseReplication, .deny, .rejoin,
            .endpoint, .ambush, .sleep, .reboot, .cache, .targeted, .onLeader:
            return true
        }
    }

    private func corruptDisk(of machine: SimulatedMachine, space: UInt8, near position: UInt64) {
        let key = withUnsafeBytes(of: position.bigEndian) { Array($0) }
        // A number that is not a key space selects the journal.
        let isCorrupt =
            StoreKeyspace(rawValue: space).map { machine.disk.items.corruptRecord($0, near: key) }
            ?? machine.disk.corruptJournal()
        if isCorrupt { self.corrupted.append(machine.index) }
    }

    private func failDiskWrites(on machine: SimulatedMachine, with fault: Fault) {
        self.brokenDisks[machine.index] += 1
        if case .fullDisk = fault {
            machine.disk.files.writeError = .noSpace("No space left on device")
        } else {
            machine.disk.files.writeError = .io("Input/output error")
        }
    }

    private func restoreDiskWrites(on machine: SimulatedMachine) {
        self.brokenDisks[machine.index] -= 1
        if self.brokenDisks[machine.index] == 0 { machine.disk.files.writeError = nil }
    }

    private func updateDiskLatency(_ machine: SimulatedMachine) {
        machine.extraSyncDelay = 0
        for case .slowDisk(machine.index, let time) in self.activeFaults {
            machine.extraSyncDelay = max(machine.extraSyncDelay, time)
        }
    }

    // MARK: Clocks

    /// Recomputes the clocks that a fault affects from all active faults.
    private func updateClocks(_ fault: Fault) {
        let faults = self.activeFaults
        func setting(_ machine: SimulatedMachine) -> ClusterPlan.ClockSetting {
            self.world.plan.clockSetting(of: machine.index, under: faults)
        }
        switch fault {
        case .clock(let node, _):
            let machine = self.world.machines[node]
            machine.clock.setOffsetAndDrift(setting(machine), now: self.world.now)
        case .clockStep(let node, _):
            let machine = self.world.machines[node]
            machine.clock.jumpClock(toOffset: setting(machine).offset)
        case .regionClock(let region, _):
            for machine in self.allMachines(in: region) {
                machine.clock.setOffsetAndDrift(setting(machine), now: self.world.now)
            }
        default: preconditionFailure("not a clock fault")
        }
    }

    // MARK: Links

    /// The paths from one region to another, or between the nodes of one.
    private func networkPathIndexes(from: Int, to: Int) -> [Int] {
        self.allMachines(in: from).flatMap { sender in
            self.allMachines(in: to).filter { $0 !== sender }.map {
                self.world.pathIndex(from: sender.index, to: $0.index)
            }
        }
    }

    /// The paths that a fault of the network breaks.
    private func networkPathIndexes(of fault: Fault) -> [Int] {
        switch fault {
        case .cut(let from, let to), .stall(let from, let to), .reset(let from, let to):
            return [self.world.pathIndex(from: from, to: to)]
        case .regionCut(let from, let to), .regionReset(let from, let to):
            return self.networkPathIndexes(from: from, to: to)
        case .regionIsolate(let region):
            return self.world.plan.regions.indices.filter { $0 != region }.flatMap {
                self.networkPathIndexes(from: region, to: $0)
                    + self.networkPathIndexes(from: $0, to: region)
            }
        case .isolate(let node, let inbound, let outbound),
            .silence(let node, let inbound, let outbound):
            return self.world.machines.indices.filter { $0 != node }.flatMap { other in
                (inbound ? [self.world.pathIndex(from: other, to: node)] : [])
                    + (outbound ? [self.world.pathIndex(from: node, to: other)] : [])
            }
        default: preconditionFailure("not a link fault")
        }
    }

    /// Applies the latest active fault to the links between two regions.
    private func updateLinks(from: Int, to: Int) {
        var settings: LinkSettings?
        for case .link(from, to, let other) in self.activeFaults { settings = other }
        for position in self.networkPathIndexes(from: from, to: to) {
            self.world.setLinkSettings(
                at: position,
                to: settings ?? self.world.paths[position].base
            )
        }
    }

    /// Applies the latest active fault to a region's endpoint.
    private func updateEndpointFault(in region: Int) {
        var detail: SimulatedEndpointFault?
        for case .endpoint(region, let other) in self.activeFaults { detail = other }
        // As on a real cluster, a silence that drops writes overrides one that holds them.
        if detail == .holding, self.activeFaults.contains(.endpoint(region: region, .silent)) {
            detail = .silent
        }
        self.sendCommand?(.endpoint(region: region, detail))
    }

    private func updateReplicationPauses(from: Int) {
        self.sendCommand?(.pause(region: from, to: self.pausedDestinations(of: from)))
    }

    /// Sends a process its region's replication permission, if the plan ever denies it.
    func sendReplicationPermission(to machine: SimulatedMachine) {
        let fault = Fault.deny(region: Int(machine.region.rank))
        guard machine.isAlive, self.plan.contains(where: { $0.fault == fault }) else { return }
        self.world.enqueue(
            .deny(self.activeFaults.contains(fault) ? .all : .named([])),
            to: machine
        )
    }

    /// The regions that a region sends nothing to, for a process that starts meanwhile.
    func pausedDestinations(of region: Int) -> [Int] {
        self.activeFaults.compactMap { fault in
            if case .pauseReplication(region, let to) = fault { to } else { nil }
        }
    }
}

extension Fault {
    /// The fault in words.
    func describe(in world: SimulatedCluster) -> String {
        let regions = world.plan.regions.map(\.name)
        switch self {
        case .crash(let node): return "crash \(world.nodeName(node))"
        case .powerLoss(let node): return "power loss \(world.nodeName(node))"
        case .freeze(let node): return "freeze \(world.nodeName(node))"
        case .diskLoss(let node): return "disk loss \(world.nodeName(node))"
        case .wipe(let node): return "wipe \(world.nodeName(node))"
        case .regionCrash(let region): return "crash \(regions[region])"
        case .cut(let from, let to): return "cut \(world.nodeName(from)) > \(world.nodeName(to))"
        case .isolate(let node, let inbound, let outbound),
            .silence(let node, let inbound, let outbound):
            let direction = inbound && outbound ? "" : inbound ? " inbound" : " outbound"
            return
                "\(self.kind == .silence ? "silence" : "isolate") "
                + "\(world.nodeName(node))\(direction)"
        case .regionClock(let region, let difference):
            return "clock \(regions[region]) \(difference / 1_000_000) ms"
        case .regionCut(let from, let to): return "cut \(regions[from]) > \(regions[to])"
        case .regionIsolate(let region): return "isolate \(regions[region])"
        case .stall(let from, let to):
            return "stall \(world.nodeName(from)) > \(world.nodeName(to))"
        case .reset(let from, let to):
            return "reset \(world.nodeName(from)) > \(world.nodeName(to))"
        case .regionReset(let from, let to): return "reset \(regions[from]) > \(regions[to])"
        case .link(let from, let to, let settings):
            var parts = ["link \(regions[from]) > \(regions[to])"]
            parts.append("\(settings.latency / 1_000) us + \(settings.jitter / 1_000) us")
            if settings.lossPerMillion > 0 { parts.append("loss \(settings.lossPerMillion) ppm") }
            if let bandwidth = settings.bandwidth { parts.append("\(bandwidth) B/s") }
            return parts.joined(separator: ", ")
        case .clock(let node, let setting):
            return "clock \(world.nodeName(node)) \(setting.offset / 1_000_000) ms, "
                + "\(setting.drift) ppm"
        case .clockStep(let node, let difference):
            return "clock step \(world.nodeName(node)) \(difference / 1_000_000) ms"
        case .slowDisk(let node, let time):
            return "slow disk \(world.nodeName(node)) \(time / 1_000_000) ms"
        case .fullDisk(let node): return "full disk \(world.nodeName(node))"
        case .brokenDisk(let node): return "broken disk \(world.nodeName(node))"
        case .bitRot(let node, _, _): return "bit rot \(world.nodeName(node))"
        case .pauseReplication(let from, let to):
            return "pause replication \(regions[from]) > \(regions[to])"
        case .deny(let region): return "deny replication \(regions[region])"
        case .rejoin(let region): return "rejoin \(regions[region])"
        case .nodes(let change): return change.describe(in: world)
        case .ambush(let region): return "ambush \(regions[region])"
        case .cache(let region, let position, let detail):
            return detail.describe(region: regions[region], node: position)
        case .targeted(let fault): return fault.describe(regionNames: regions)
        case .onLeader(_, let key, let fault): return "\(fault.kind.rawValue) the leader of k\(key)"
        case .sleep(let span): return "sleep \(span.seconds)"
        case .reboot(let away, let uptime):
            return "reboot after \(away.seconds), up for \(uptime.seconds)"
        case .endpoint(let region, let detail):
            let suffix = detail == .holding ? ", writes held" : ""
            return "endpoint \(regions[region]) \(detail.name)\(suffix)"
        }
    }

    /// The regions that it touches.
    func affectedRegions(in world: SimulatedCluster) -> [Int] {
        var touched: [Int] = []
        _ = self.renumberingNodesAndRegions(
            node: { node in
                touched.append(world.regionOfNode[node])
                return node
            },
            region: { region in
                touched.append(region)
                return region
            }
        )
        // A reboot, or a request fault without a region, touches all.
        let isGlobal = touched.isEmpty && [.reboot, .request].contains(self.kind)
        return isGlobal ? Array(world.plan.regions.indices) : touched
    }
}
