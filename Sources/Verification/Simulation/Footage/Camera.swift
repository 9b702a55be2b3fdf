import History
import NodeCore
import Primitives
import Raft
import RaftGroups

/// Films a run: takes down what it is told, and changes nothing of what happens.
final class Camera {
    private let filming: Filming
    private var every: Nanoseconds
    private var footage = Footage()
    var messages: MessageLog
    var holdings: HoldingLog
    /// By machine and slot.
    private var seen: [[GroupView?]]
    /// By machine: the partitions of the table that are open there.
    var served: [Int: [PartitionID]] = [:]

    init(_ filming: Filming, machines: Int) {
        self.filming = filming
        self.every = filming.every
        self.messages = MessageLog(paths: machines * machines)
        self.holdings = HoldingLog(nodes: machines)
        self.seen = [[GroupView?]](repeating: [], count: machines)
    }

    /// - Returns: when the next moment is to be taken.
    func take(_ sight: Sight) -> Instant {
        self.footage.moments.append(sight)
        if self.footage.moments.count > Filming.momentsMax {
            let all = self.footage.moments
            self.footage.moments = all.indices.filter { $0 % 2 == 0 }.map { all[$0] }
            self.every *= 2
        }
        self.filming.progress?(sight.at.since(World.start))
        return sight.at + self.every
    }

    func note(_ what: Footage.Incident.What, node: Int? = nil, at now: Instant) {
        guard self.footage.incidents.count < Filming.incidentsMax else { return }
        self.footage.incidents.append(.init(at: now, node: node, what: what))
    }

    // MARK: Faults

    func begins(_ fault: Footage.FaultSpan) { self.footage.faults.append(fault) }

    func ends(_ place: Int, at now: Instant) {
        let span = self.footage.faults.lastIndex { $0.place == place && $0.to == nil }
        if let span { self.footage.faults[span].to = now }
    }

    // MARK: Groups

    /// Partitions of which a machine has another copy than before, after a turn.
    func turned(_ machine: Machine, at now: Instant) -> [PartitionID] {
        guard let process = machine.process else { return [] }
        var changed: [PartitionID] = []
        while self.seen[machine.index].count < process.loop.node.slotCount {
            self.seen[machine.index].append(nil)
        }
        for slot in process.loop.node.flushedSlots {
            let old = self.seen[machine.index][slot]
            let view = process.loop.node.groupView(at: slot)
            self.seen[machine.index][slot] = view
            if let old, old.id != view?.id { changed.append(old.id) }
            guard let view else { continue }
            let isNew = old?.id != view.id || old?.isLeader != true || old?.term != view.term
            if view.isLeader, isNew {
                self.note(
                    .leads(group: view.id.number, term: view.term.value),
                    node: machine.index,
                    at: now
                )
            }
            let isInstalled = old.map { $0.installs != view.installs || $0.isInstalling } ?? false
            if isInstalled, !view.isInstalling { changed.append(view.id) }
        }
        return changed
    }

    func forget(_ machine: Machine) { self.seen[machine.index] = [] }

    // MARK: In the end

    func developed(at now: Instant) -> Footage {
        var footage = self.footage
        footage.messages = self.messages.messages
        footage.forgotten = self.messages.forgotten
        footage.holdings = self.holdings.changes
        footage.end = now
        return footage
    }
}
