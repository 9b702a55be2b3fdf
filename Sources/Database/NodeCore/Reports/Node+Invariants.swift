import Catalog
import GlobalReplication
import Primitives
import RaftGroups

/// What a simulation asks a node after its steps. Nothing here is called by a node process.
extension Node {
    /// What does not hold of this node, in words; to be asked between turns.
    ///
    /// Everything in memory is looked at. With `sampleDigests` one partition is recounted from its
    /// stored records too, and what one group has promised is compared with what the disk holds:
    /// another one each time, as `sample` counts on.
    public func checkInvariants(sampleDigests: Bool = false, sample: UInt64 = 0) -> [String] {
        var broken = BrokenInvariants()
        self.checkTables(&broken)
        for case let group? in self.groups.slots { self.check(group, &broken) }
        broken.add(self.catalog.checkInvariants(), of: "catalog")
        if sampleDigests, !self.groups.slots.isEmpty {
            let slot = Int(sample % UInt64(self.groups.slots.count))
            self.checkStored(self.groups.slots[slot], &broken)
        }
        return broken.list
    }

    /// As ``checkInvariants(sampleDigests:sample:)`` of the groups that the last turn changed.
    ///
    /// The catalog is not looked at again while it has the version `checkedCatalog`.
    public func checkTurn(checkedCatalog: UInt64?) -> [String] {
        var broken = BrokenInvariants()
        for group in self.turn.schedule.flushed where group.isHosted {
            self.check(group, &broken)
        }
        if self.catalog.version != checkedCatalog {
            broken.add(self.catalog.checkInvariants(), of: "catalog")
        }
        return broken.list
    }

    /// What does not hold of what the disk holds of all groups; costs a scan of everything.
    public func checkStored() -> [String] {
        var broken = BrokenInvariants()
        for group in self.groups.slots { self.checkStored(group, &broken) }
        return broken.list
    }

    private func checkStored(_ group: GroupReplica?, _ broken: inout BrokenInvariants) {
        guard let group else { return }
        broken.add(group.checkStored(self.turn), of: "group \(group.id.number)")
    }

    private func check(_ group: GroupReplica, _ broken: inout BrokenInvariants) {
        var found = group.checkInvariants(self.turn)
        if let identity = self.identity, !group.replica.sharesDisk(with: identity) {
            found.append("a replica of another incarnation")
        }
        broken.add(found, of: "group \(group.id.number)")
    }

    private func checkTables(_ broken: inout BrokenInvariants) {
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
        // A catalog that jumped is followed with the next step.
        let isFollowed = self.remembered.isSubset(of: self.catalog.homes) || self.catalogJumped
        broken.expect(isFollowed, "something is remembered of tables that are gone")
        broken.expect(self.early.count <= NodeLimits.earlyMax, "\(self.early.count) early votes")
        broken.expect(
            self.outgoingSnapshots.count <= NodeLimits.snapshotStreamsMax,
            "\(self.outgoingSnapshots.count) snapshots are on their way"
        )
    }
}
