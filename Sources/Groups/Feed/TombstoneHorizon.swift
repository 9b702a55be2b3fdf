import Primitives
import Replication

/// Finds out when no write can arrive any more that is older than a time.
///
/// Age does not tell: a cut, a pause or a cluster that is stopped over the weekend holds writes
/// back for as long as it lasts. One that arrived after its tombstone was dropped would bring the
/// item back in this region alone, for ever. So each other region, once it has the changes that
/// were made here, is asked how many it has made; when those are in, whatever follows was written
/// later.
struct TombstoneHorizon {
    private struct Answer {
        var region: RegionID
        var joined: Stamp
        var partition: PartitionID
        var changes: UInt64
    }

    /// Tombstones with earlier stamps can be dropped once the horizon is reached.
    let time: UInt64
    /// The changes that had been made here when it was drawn.
    let changes: UInt64
    /// An answer to an earlier question was given too early.
    let question: UInt64
    /// When those are asked again who are still waited for.
    var askAt = Instant.zero
    private var answers: [Answer] = []

    init(time: UInt64, changes: UInt64, question: UInt64) {
        self.time = time
        self.changes = changes
        self.question = question
    }

    func mayAsk(_ reader: RegionReader) -> Bool {
        reader.backfill == nil && reader.stream.acknowledged.totals.changes >= self.changes
    }

    /// The least answer counts: a greater one tells of later writes, or of some that were lost with
    /// their leader.
    mutating func heard(
        _ question: UInt64,
        from reader: RegionReader,
        _ partition: PartitionID,
        _ changes: UInt64
    ) {
        guard question == self.question else { return }
        let former = self.answer(of: reader).flatMap { $0.partition == partition ? $0 : nil }
        self.answers.removeAll { $0.region == reader.region }
        self.answers.append(
            Answer(
                region: reader.region,
                joined: reader.joined,
                partition: partition,
                changes: min(changes, former?.changes ?? .max)
            )
        )
    }

    /// Whether all is in that a region had written before.
    func isReached(by reader: RegionReader, _ inbound: InboundCursors) -> Bool {
        guard self.mayAsk(reader), let answer = self.answer(of: reader) else { return false }
        let have = inbound.ordinal(source: answer.region, epoch: answer.partition.number)
        return have >= answer.changes
    }

    private func answer(of reader: RegionReader) -> Answer? {
        self.answers.first { reader.isOf($0.region, $0.joined) }
    }
}
