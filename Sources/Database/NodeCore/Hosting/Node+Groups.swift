import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
public import PartitionStore
import Placement
import Primitives
import Raft
public import RaftGroups

/// How a node drives the replicas that it hosts, and does what they ask for.
extension Node {
    // MARK: Inputs

    mutating func receiveRaft(
        _ id: PartitionID,
        from: ReplicaID,
        to: ReplicaID,
        _ message: RaftMessage
    ) {
        guard self.identity?.sharesDisk(with: to) == true else { return }
        guard let group = self.group(id, called: to) else {
            // Who founds a new group may be a step ahead of this copy of the catalog.
            if message.isOfFounding, self.early.count < NodeLimits.earlyMax {
                self.early.append(EarlyMessage(group: id, from: from, to: to, message: message))
            }
            return
        }
        // Before the answer, by which the leader would count on this replica.
        if case .append = message, (group as? PartitionReplica)?.awaitsSeal == true {
            self.outbox.send(.partitionEnded(id), to: from.node)
        }
        if self.catalog.isArriving(to, in: group) {
            self.moving.traffic.received(message.entryBytes)
        }
        // A replica that was given up is empty until it begins anew: it must not acknowledge.
        if group.receive(message, from: from, &self.turn) { self.settle(group) }
    }

    /// What was said in groups that this node did not know, as far as it knows them now.
    mutating func deliverEarly() {
        guard !self.early.isEmpty else { return }
        let waiting = self.early
        self.early.removeAll(keepingCapacity: true)
        for entry in waiting {
            guard self.groups[entry.group] != nil || self.ownReplica(of: entry.group) == entry.to
            else {
                let isToCome = entry.group >= self.catalog.map.nextPartition
                if isToCome { self.early.append(entry) }
                continue
            }
            self.receiveRaft(entry.group, from: entry.from, to: entry.to, entry.message)
        }
    }

    /// A node of the region is gone: its followers look for another leader, its leaders stop
    /// sending to it, and nobody waits for its answers.
    mutating func nodeLost(_ node: NodeID) {
        self.failCalls(to: node)
        for case let group? in self.groups.slots where group.nodeLost(node, &self.turn) {
            self.settle(group)
        }
    }

    /// A node that counted as lost greets again: leaders here had stopped sending to it.
    mutating func nodeReturned(_ node: NodeID) {
        for case let group? in self.groups.slots {
            if group.nodeReturned(node, &self.turn) { self.settle(group) }
            if group.streamReset(node, &self.turn) { self.settle(group) }
        }
    }

    /// A node's process started anew: whatever it led has no leader now.
    mutating func nodeRestarted(_ node: NodeID) {
        for case let group? in self.groups.slots where group.nodeRestarted(node, &self.turn) {
            self.settle(group)
        }
    }

    mutating func tickGroups() {
        self.turn.schedule.resume()
        guard self.rhythm.isDue(every: 2) else { return }
        for group in self.turn.schedule.takeRestless() {
            group.tick(&self.turn)
            self.settle(group)
        }
    }

    // MARK: Outputs

    /// Does what a replica asked for when it took something in; it is flushed with the turn.
    mutating func settle(_ group: GroupReplica) {
        self.carryOut(group)
        self.turn.schedule.markDirty(group)
    }

    /// The end of a turn for one replica that had an input.
    mutating func flush(_ group: GroupReplica) {
        guard group.isHosted else { return }
        defer { group.checkLog(&self.turn) }
        guard group.flush(&self.turn) else { return }
        self.carryOut(group)
        if let group = group as? PartitionReplica, group.hasReaders, group.isHosted {
            self.feedReaders(of: group)
        }
        if group.isHosted { group.endFlush(&self.turn) }
    }

    /// Sends what a partition committed to its children, its voter, regions, indexes and archive.
    private mutating func feedReaders(of group: PartitionReplica) {
        if group.isInSuccession {
            group.feedHeirs(&self.turn)
            self.carryOut(group)
            guard group.isHosted else { return }
            group.trimFeed()
        }
        if self.features.hasStrongTables, group.sharesLog {
            self.features.note(group)
            group.flushVoter(&self.turn)
            self.carryOut(group)
            for conclusion in self.strong.apply(group, &self.gate, self.catalog, &self.turn) {
                self.conclude(conclusion, group)
            }
        }
        if group.hasFollowers {
            group.feedRegions(&self.turn)
            self.carryOut(group)
            self.feedIndexes(group)
            guard group.isHosted else { return }
            group.feedArchive(&self.turn)
            self.carryOut(group)
        }
    }

    /// Does what a replica asks for, in order.
    public mutating func carryOut(_ group: GroupReplica) {
        guard self.turn.hasOutputs else { return }
        var outputs = self.turn.takeOutputs()
        for place in outputs.indices {
            // Moved out, not copied.
            var output = GroupOutput.follows
            swap(&output, &outputs[place])
            switch consume output {
            case .send(let message, let peer):
                if self.catalog.isArriving(peer, in: group) {
                    self.moving.traffic.sent(message.entryBytes)
                }
                let raft = Message.raft(group.id, from: group.replica, to: peer, message)
                self.outbox.send(raft, to: peer.node)
            case .reached(let ticket): self.reached(ticket, in: group)
            case .lost(let ticket, let wasRead): self.lost(ticket, wasRead: wasRead)
            case .apply(let entries, let group): self.apply(entries, of: group)
            case .ready(let group): self.beginLeading(group)
            case .follows: self.cancelSnapshots(of: group.id)
            case .snapshotNeeded(let peer): self.beginSnapshot(group, to: peer)
            case .progressed(let group):
                guard let report = SuccessionDesk.report(ofParent: group, now: self.turn.now) else {
                    break
                }
                self.tellCatalog(.lineage(report))
            case .archive(let write): self.outbox.add(.archive(write))
            case .vote(let message, let node, let group):
                guard let post = QuorumPost(message, of: group, self.catalog) else { break }
                self.outbox.send(.quorum(post), to: node)
            case .rejected(let ticket, let rejection):
                self.conclude(self.strong.rejected(ticket, rejection), nil)
            case .ship(let shipment, let group): self.ship(shipment, of: group)
            case .feed(let origin, let batch, let partition, let group):
                self.send(batch, origin, to: partition, of: group)
            }
        }
        outputs.clear()
        self.turn.giveBack(&outputs)
    }

    /// The replica leads and has applied all that its predecessors did.
    private mutating func beginLeading(_ group: PartitionReplica) {
        group.beginLeading(&self.turn)
        self.features.note(group)
        self.reportReady(group)
    }

    // MARK: Time

    /// Leaders with something to send to other regions or indexes look at their timers.
    mutating func tickFeeds() {
        // Changes may still be held by a delay that has been taken away.
        if !self.settings.replicationDelay.isNone || self.rhythm.isDue(every: 25) {
            for case let group? in self.groups.partitions { group.releaseChanges(&self.turn) }
        }
        if self.rhythm.isDue(every: 25) { self.groups.tickRegions(&self.turn) }
        if self.features.hasStrongTables, self.rhythm.isDue(every: 2) {
            // Voters look at their timers.
            for case let group? in self.groups.partitions where group.sharesLog {
                self.turn.schedule.markDirty(group)
            }
        }
        guard self.rhythm.isDue(every: 5) else { return }
        if self.rhythm.isDue(every: 25) {
            self.openIndexes()
            self.groups.keepStreams(bytesMax: self.settings.streamBytesMax, &self.turn)
        }
        for case let group? in self.groups.partitions { group.tickIndexes(&self.turn) }
        if self.features.hasBackups { ArchiveDesk.tick(self.groups, &self.turn) }
    }

    /// Drops old tombstones that no late write can contradict any more.
    ///
    /// By a clock that is set a day ahead all of them would be old at once.
    mutating func sweepTombstones() {
        let now = self.turn.clocks.exact.nanoseconds
        let age = self.settings.time.span(of: .tombstoneAge)
        let period = self.settings.time.span(of: .tombstoneSweep)
        guard now > age else { return }
        for case let group? in self.groups.partitions {
            group.sweepTombstones(before: now - age, every: period, &self.turn)
            self.carryOut(group)
        }
    }

    /// Partitions that one call goes on with.
    private static let expirySlotsMax = 32

    /// Time to live: leaders go through their partitions once a period and delete what has expired.
    mutating func sweepExpired() {
        // Who does not hear the catalog's leader cannot know that it is still switched on.
        guard self.rhythm.isDue(every: 5), self.isReady else { return }
        var left = Self.expirySlotsMax
        // Thousands of tables are passed over here: of those without expiry nothing is copied.
        for position in self.catalog.tables.indices
        where left > 0 && self.catalog.tables[position].options.timeToLive?.status == .enabled {
            let table = self.catalog.tables[position]
            guard let attribute = table.options.timeToLive?.attribute,
                table.serves(in: self.settings.region)
            else { continue }
            for partition in self.catalog.partitions(of: table.id) where left > 0 {
                let group = self.groups[partition: partition.id]
                // A sweep must not race with a test that writes an expired item and reads it back.
                let isImmediate = self.settings.isImmediate
                if isImmediate { group?.deferFirstExpiry(&self.turn) }
                let hasSwept = group?.sweepExpired(
                    by: attribute,
                    keepsRecentWrites: isImmediate,
                    &self.turn
                )
                if hasSwept == true { left -= 1 }
            }
            self.gate.usage.expired(self.turn.takeExpiredCount(), of: table.id)
        }
    }

    /// What partitions here applied since the last call, in each one's order; to be asked for after
    /// the turn was committed.
    public mutating func takeApplied() -> [ApplyRecord] { self.turn.takeApplied() }

    /// What functions of triggers took since the last call.
    public mutating func takeDeliveries() -> [DeliveryRecord] { self.triggers.takeDeliveries() }

    /// What sweeps decided since the last call; to be asked for before the turn's effects are
    /// performed, so that nobody has seen any of it.
    public mutating func takeSwept() -> [SweepRecord] { self.turn.takeSwept() }
}

/// A message of a group that the catalog's copy here does not name yet.
struct EarlyMessage {
    let group: PartitionID
    let from: ReplicaID
    let to: ReplicaID
    let message: RaftMessage
}

extension RaftMessage {
    fileprivate var entryBytes: Int {
        guard case .append(let append) = self else { return 0 }
        return append.entries.reduce(0) { $0 + $1.payload.count }
    }

    /// Whether it may be the first that a replica is told: the candidate's request, or the first
    /// words of the leader, who repeats them only after a while.
    fileprivate var isOfFounding: Bool {
        switch self {
        case .requestVote: true
        case .append: self.entryBytes <= NodeLimits.earlyBytesMax
        case .appendResponse, .voteResponse, .timeoutNow, .resigned: false
        }
    }
}
