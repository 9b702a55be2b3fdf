public import ControlAPI
import JSON

/// Tells what one conflict was about, from what a ledger says of it.
public enum ConflictStory {
    public typealias Conflict = SupervisorAPI.Conflict

    /// `clocks` are those that were off, as far as anybody knows.
    public static func report(
        _ entry: ConflictIndex.Entry,
        _ record: NodeAPI.Conflict,
        _ clocks: ClockLog
    ) -> Conflict {
        var (winner, loser) = (record.winner, record.loser)
        winner.leadNs = entry.winnerLead.map { Int64($0) }
        loser.leadNs = entry.loserLead.map { Int64($0) }
        if entry.lostTogether > 0 { loser.transaction?.lost = entry.lostTogether }
        let times = [winner, loser].map { UInt64($0.time) ?? 0 }
        return Conflict {
            ($0.id, $0.table, $0.key) = ("c\(entry.number)", record.table, record.key)
            ($0.relation, $0.winner, $0.loser) = (record.relation, winner, loser)
            ($0.decidedAtNs, $0.decidedIn) = (entry.decidedAt, entry.regions)
            $0.marginNs = times[0] - min(times[0], times[1])
            $0.differences = Self.differences(winner.item, loser.item)
            ($0.loserKind, $0.loserItem) = (loser.kind, loser.item)
            $0.wrongClock = Self.wrongClock(
                Side(region: winner.region, time: times[0], lead: entry.winnerLead),
                Side(region: loser.region, time: times[1], lead: entry.loserLead),
                isInversion: record.relation == "skew-inversion",
                clocks
            )
        }
    }

    /// The attributes that are not the same in both items, in the order of the loser's.
    private static func differences(_ won: JSONValue?, _ lost: JSONValue?) -> [Conflict.Difference]
    {
        let names = (lost?.members ?? []).map(\.name)
        let more = (won?.members ?? []).map(\.name).filter { !names.contains($0) }
        return (names + more).compactMap { name in
            let (kept, gone) = (won?[name], lost?[name])
            guard kept != gone else { return nil }
            return Conflict.Difference {
                ($0.attribute, $0.won, $0.lost) = (name, kept ?? .null, gone ?? .null)
            }
        }
    }

    /// Less is the noise of a machine whose own clock is set right now and then.
    private static let noiseNanoseconds = 10_000_000

    /// One of the two writes: by how much its stamp ran ahead of its time, if that is known.
    private struct Side {
        var region: String
        var time: UInt64
        var lead: Int?
    }

    /// Whose clock was off, by the log of wrong clocks; nil when none was, or nobody knows.
    ///
    /// A stamp may be carried on by clocks that are right, so no region is named for its stamps
    /// alone. One that is ahead of its time proves that some clock was off, whoever's. One that is
    /// behind proves nothing: its commit may have taken long.
    private static func wrongClock(
        _ winner: Side,
        _ loser: Side,
        isInversion: Bool,
        _ clocks: ClockLog
    ) -> Conflict.WrongClock? {
        // What both are ahead, the machine's own clock may have been set back since.
        let isShared =
            if let won = winner.lead, let lost = loser.lead {
                (won - lost).magnitude < self.noiseNanoseconds
            } else {
                false
            }
        let worst = [winner, loser].sorted { ($0.lead ?? 0).magnitude > ($1.lead ?? 0).magnitude }
        for side in worst {
            guard let lead = side.lead, lead.magnitude >= self.noiseNanoseconds else { continue }
            let culprit = clocks.culprit(stamp: side.time, of: side.region, lead: lead)
            if let culprit { return self.clock(of: culprit) }
            if lead > 0, !isShared { return Conflict.WrongClock { $0.leadNs = lead } }
        }
        return isInversion ? self.fastWinner(winner, loser, clocks) : nil
    }

    /// The winner's clock, if the loser had seen the winner and its own clock was right.
    ///
    /// It ran ahead by the margin at least. Only wall clocks do this, which carry nothing on.
    private static func fastWinner(
        _ winner: Side,
        _ loser: Side,
        _ clocks: ClockLog
    ) -> Conflict.WrongClock? {
        guard winner.lead == nil, let lost = loser.lead, lost.magnitude < self.noiseNanoseconds
        else { return nil }
        let lead = Int(winner.time - min(winner.time, loser.time)) + lost
        guard lead >= self.noiseNanoseconds else { return nil }
        let culprit = clocks.culprit(stamp: winner.time, of: winner.region, lead: lead)
        if let culprit, culprit.region == winner.region { return self.clock(of: culprit) }
        return Conflict.WrongClock {
            ($0.region, $0.leadNs, $0.isLeast) = (winner.region, lead, true)
        }
    }

    private static func clock(of culprit: ClockLog.Culprit) -> Conflict.WrongClock {
        .init { ($0.region, $0.nodes, $0.leadNs) = (culprit.region, culprit.nodes, culprit.error) }
    }
}
