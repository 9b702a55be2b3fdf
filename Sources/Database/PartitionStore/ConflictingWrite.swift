import DataModel
import GlobalReplication
import Primitives

/// One of two conflicting writes to an item, of which last-writer-wins keeps one.
struct ConflictingWrite {
    let timestamp: HybridTimestamp
    let image: [UInt8]?
    let transaction: OriginTransactionInfo?
    /// The commit time, known for an incoming or new write but not for a stored one.
    var committedAt: Instant?

    init(_ change: RemoteChange) {
        self.timestamp = change.version.timestamp
        self.image = change.image
        self.transaction = change.transaction
        self.committedAt = change.committedAt > .zero ? change.committedAt : nil
    }

    init(_ stored: ItemRecord, committedAt: Instant? = nil) {
        self.timestamp = stored.timestamp
        self.image = stored.image
        self.transaction = stored.transaction
        self.committedAt = committedAt
    }
}

extension Partition {
    /// Returns the conflict ledger's entry for two conflicting writes.
    func makeConflictRecord(
        for key: ItemKey,
        loser: ConflictingWrite,
        winner: ConflictingWrite,
        relation: ConflictRecord.CausalRelation,
        clocks: NodeClocks
    ) -> ConflictRecord {
        let lead = { (write: ConflictingWrite) in
            // A commit time in the future predates a machine restart.
            write.committedAt.flatMap {
                $0 <= clocks.now ? clocks.hybrid.clockSkew(of: write.timestamp, at: $0) : nil
            }
        }
        var record = ConflictRecord(
            table: self.descriptor.name,
            key: key.bytes,
            winner: winner.timestamp,
            loser: loser.timestamp,
            winnerLead: lead(winner),
            loserLead: lead(loser),
            relation: relation,
            decidedBy: self.region,
            decidedAt: clocks.now,
            decidedAtWall: clocks.unskewed,
            winnerImage: ConflictRecord.sizeLimitedImage(winner.image),
            loserImage: ConflictRecord.sizeLimitedImage(loser.image)
        )
        record.winnerTransaction = winner.transaction
        record.loserTransaction = loser.transaction
        return record
    }
}
