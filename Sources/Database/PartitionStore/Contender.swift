import DataModel
import GlobalReplication
import Primitives

/// One of two writes of an item that met, of which last-writer-wins keeps one.
struct Contender {
    let stamp: Stamp
    let image: [UInt8]?
    let transaction: TransactionTag?
    /// Known of a change that arrives, and of one that is being made.
    var committedAt: Instant?

    init(_ change: RemoteChange) {
        self.stamp = change.version.stamp
        self.image = change.image
        self.transaction = change.transaction
        self.committedAt = change.committedAt > .zero ? change.committedAt : nil
    }

    init(_ stored: ItemRecord, committedAt: Instant? = nil) {
        self.stamp = stored.stamp
        self.image = stored.image
        self.transaction = stored.transaction
        self.committedAt = committedAt
    }
}

extension Partition {
    /// What the ledger says of two writes that met.
    func conflict(
        over key: ItemKey,
        loser: Contender,
        winner: Contender,
        _ relation: ConflictRecord.Relation,
        _ clocks: Clocks
    ) -> ConflictRecord {
        let lead = { (write: Contender) in
            // What is later than now is of a clock from before the machine was started anew.
            write.committedAt.flatMap {
                $0 <= clocks.now ? clocks.hybrid.lead(of: write.stamp, at: $0) : nil
            }
        }
        var record = ConflictRecord(
            table: self.descriptor.name,
            key: key.bytes,
            winner: winner.stamp,
            loser: loser.stamp,
            winnerLead: lead(winner),
            loserLead: lead(loser),
            relation: relation,
            decidedBy: self.region,
            decidedAt: clocks.now,
            decidedAtWall: clocks.exact,
            winnerImage: ConflictRecord.kept(winner.image),
            loserImage: ConflictRecord.kept(loser.image)
        )
        record.winnerTransaction = winner.transaction
        record.loserTransaction = loser.transaction
        return record
    }
}
