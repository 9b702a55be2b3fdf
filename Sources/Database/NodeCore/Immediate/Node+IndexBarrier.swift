import Primitives
import RaftGroups

/// The acknowledgement of a write that is committed, but not yet in the table's global indexes.
struct UnindexedWrite {
    var pending: PendingResponse
    var partition: PartitionID
    /// The indexes must contain the partition's log up to and including this entry.
    var entry: UInt64
    var deadline: Instant
}

/// Immediate mode: a partition's leader acknowledges a write only after the global indexes have it.
///
/// Leaders serve all reads in this mode, so a later read of an index observes the write. Index
/// maintenance itself stays asynchronous; only the response waits.
extension Node {
    /// Sends the outcome of work that `group` has applied, or holds it until the indexes catch up.
    @inline(__always)
    mutating func acknowledge(_ pending: consuming PendingResponse, of group: GroupReplica) {
        if self.settings.isImmediate, self.holdUntilIndexed(copy pending, group) { return }
        self.sendResponse(pending)
    }

    /// Holds a write's response until it is indexed, or returns false if it can be sent now.
    private mutating func holdUntilIndexed(_ pending: PendingResponse, _ group: GroupReplica) -> Bool {
        guard pending.acknowledgesWrite,
            let entry = (group as? PartitionReplica)?.lastUnindexedEntry
        else { return false }
        let deadline = self.turn.now + NodeLimits.indexBarrierTimeout
        self.requests.unindexed.append(
            UnindexedWrite(pending: pending, partition: group.id, entry: entry, deadline: deadline)
        )
        self.turn.schedule.markDirty(group)
        return true
    }

    /// Acknowledges the writes that the indexes now contain.
    ///
    /// After a timeout or a change of leader the client gets an internal server error. As on
    /// DynamoDB, that error means that the write may have been applied.
    mutating func releaseIndexedWrites() {
        // Releasing one part of a batch or transaction can hold another.
        let writes = self.requests.unindexed
        self.requests.unindexed = []
        for write in writes {
            let group = self.groups[partition: write.partition]
            if group?.indexesContain(entry: write.entry) == true {
                self.sendResponse(write.pending)
            } else if group?.isReadyLeader != true || write.deadline <= self.turn.now {
                self.reportUnknownOutcome(write.pending, wasRead: false)
            } else {
                self.requests.unindexed.append(write)
            }
        }
    }
}

extension PendingResponse {
    /// Whether a client's write may be reported as successful because of this outcome.
    fileprivate var acknowledgesWrite: Bool {
        switch self {
        case .work(.feed, _): false
        case .success, .work(_, .written): true
        case .work(_, .transaction(let result)):
            switch result {
            case .prepared, .committed, .done, .resolved, .tokenUsed: true
            case .rejected, .tooLarge, .cancelled, .observations, .oversized, .token: false
            }
        case .work, .rejection, .replication, .catalog: false
        }
    }
}
