import Catalog
import GlobalReplication
import Primitives
import RaftGroups

/// Invariant checks that only simulations call.
extension Node {
    /// Returns the node's violated invariants; call it between turns.
    ///
    /// All in-memory state is checked. With `sampleDigests`, the group that `sample` selects is
    /// also recounted from its stored records and compared with its durable Raft state.
    public func checkInvariants(sampleDigests: Bool = false, sample: UInt64 = 0) -> [String] {
        var broken = InvariantViolations()
        self.checkTables(&broken)
        for case let group? in self.groups.slots { self.check(group, &broken) }
        broken.add(self.catalog.checkInvariants(), of: "catalog")
        if sampleDigests, !self.groups.slots.isEmpty {
            let slot = Int(sample % UInt64(self.groups.slots.count))
            self.checkStored(self.groups.slots[slot], &broken)
        }
        return broken.list
    }

    /// Returns the violated invariants of the groups that the last turn changed.
    ///
    /// The catalog is skipped while its version equals `checkedCatalog`.
    public func checkTurn(checkedCatalog: UInt64?) -> [String] {
        var broken = InvariantViolations()
        for group in self.turn.schedule.flushed where group.isHosted {
            self.check(group, &broken)
        }
        if self.catalog.version != checkedCatalog {
            broken.add(self.catalog.checkInvariants(), of: "catalog")
        }
        return broken.list
    }

    /// Returns the violated invariants of all stored state, which takes a full scan.
    public func checkStored() -> [String] {
        var broken = InvariantViolations()
        for group in self.groups.slots { self.checkStored(group, &broken) }
        return broken.list
    }

    private func checkStored(_ group: GroupReplica?, _ broken: inout InvariantViolations) {
        guard let group else { return }
        broken.add(group.checkStored(self.turn), of: "group \(group.id.number)")
    }

    private func check(_ group: GroupReplica, _ broken: inout InvariantViolations) {
        var found = group.checkInvariants(self.turn)
        if let identity = self.identity, !group.replica.sharesDisk(with: identity) {
            found.append("a replica of another incarnation")
        }
        broken.add(found, of: "group \(group.id.number)")
    }

    private func checkTables(_ broken: inout InvariantViolations) {
        broken.add(self.turn.clocks.hybrid.checkInvariants(), of: "clock")
        broken.add(self.requests.checkInvariants(), of: "requests")
        broken.add(self.outgoingSnapshots.checkInvariants(), of: "snapshots")
        broken.add(self.groups.checkInvariants(), of: "groups")
        broken.add(self.groups.checkWindows(bytesMax: self.settings.shippedBytesMax), of: "regions")
        broken.add(self.turn.schedule.checkInvariants(self.groups), of: "schedule")
        let waiters = self.groups.slots.reduce(0) { $0 + ($1?.waiterCount ?? 0) }
        broken.expect(
            self.requests.pending.count == waiters,
            "\(waiters) wait for \(self.requests.pending.count) answers"
        )
        // After a catalog snapshot, the cleanup happens in the next step.
        let isFollowed = self.trackedTables.isSubset(of: self.catalog.tableAndIndexIDs) || self.catalogWasReplaced
        broken.expect(isFollowed, "something is remembered of tables that are gone")
        broken.expect(self.earlyMessages.count <= NodeLimits.earlyMessagesMax, "\(self.earlyMessages.count) early votes")
        broken.expect(
            self.outgoingSnapshots.count <= NodeLimits.snapshotStreamsMax,
            "\(self.outgoingSnapshots.count) snapshots are on their way"
        )
    }
}
