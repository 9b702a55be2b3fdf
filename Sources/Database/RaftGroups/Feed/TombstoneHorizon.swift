import GlobalReplication
import Primitives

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
        var keys: KeyRange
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
        _ keys: KeyRange,
        _ changes: UInt64
    ) {
        guard question == self.question else { return }
        let former = self.answers(of: reader).first { $0.partition == partition }
        self.answers.removeAll { $0.region == reader.region && $0.keys.overlaps(keys) }
        self.answers.append(
            Answer(
                region: reader.region,
                joined: reader.joined,
                partition: partition,
                keys: keys,
                changes: min(changes, former?.changes ?? .max)
            )
        )
    }

    /// Whether all is in that a region had written before, of these keys.
    func isReached(by reader: RegionReader, _ range: KeyRange, _ inbound: InboundCursors) -> Bool {
        let complete = self.answers(of: reader).filter {
            inbound.ordinal(source: $0.region, epoch: $0.partition.number) >= $0.changes
        }
        return self.mayAsk(reader) && KeyLevels(covering: complete.map(\.keys)).covers(range)
    }

    private func answers(of reader: RegionReader) -> [Answer] {
        self.answers.filter { reader.isOf($0.region, $0.joined) }
    }
}
