public import JSON

/// Tells what one conflict was about, from what a ledger says of it.
public enum ConflictStory {
    /// `clocks` are those that were off, as far as anybody knows.
    public static func json(
        _ entry: ConflictIndex.Entry,
        _ ledger: JSONValue,
        _ clocks: ClockLog
    ) -> JSONValue {
        var winner = ledger["winner"] ?? .null
        var loser = ledger["loser"] ?? .null
        winner["leadNs"] = entry.winnerLead.map { .integer($0) } ?? .null
        loser["leadNs"] = entry.loserLead.map { .integer($0) } ?? .null
        if entry.lostTogether > 0 { loser["transaction"]?["lost"] = .integer(entry.lostTogether) }
        let times = [winner, loser].map { $0["time"]?.string.flatMap { UInt64($0) } ?? 0 }
        let margin = times[0] - min(times[0], times[1])
        let clock = Self.wrongClock(
            Side(region: winner["region"]?.string ?? "?", time: times[0], lead: entry.winnerLead),
            Side(region: loser["region"]?.string ?? "?", time: times[1], lead: entry.loserLead),
            isInversion: ledger["relation"]?.string == "skew-inversion",
            clocks
        )
        return [
            "id": .string("c\(entry.number)"), "table": ledger["table"] ?? .null,
            "key": ledger["key"] ?? .null, "relation": ledger["relation"] ?? .null,
            "decidedAtNs": .integer(entry.decidedAt),
            "decidedIn": .array(entry.regions.map { .string($0) }),
            "marginNs": .integer(margin), "winner": winner, "loser": loser,
            "differences": .array(Self.differences(winner["item"], loser["item"])),
            "loserKind": loser["kind"] ?? .null, "loserItem": loser["item"] ?? .null,
            "wrongClock": clock ?? .null,
        ]
    }

    /// The attributes that are not the same in both items, in the order of the loser's.
    private static func differences(_ won: JSONValue?, _ lost: JSONValue?) -> [JSONValue] {
        let names = (lost?.members ?? []).map(\.name)
        let more = (won?.members ?? []).map(\.name).filter { !names.contains($0) }
        return (names + more).compactMap { name in
            let (kept, gone) = (won?[name], lost?[name])
            guard kept != gone else { return nil }
            return ["attribute": .string(name), "won": kept ?? .null, "lost": gone ?? .null]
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
    ) -> JSONValue? {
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
            if let culprit { return self.json(culprit) }
            if lead > 0, !isShared {
                return ["region": .null, "nodes": [], "leadNs": .integer(lead), "isLeast": false]
            }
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
    ) -> JSONValue? {
        guard winner.lead == nil, let lost = loser.lead, lost.magnitude < self.noiseNanoseconds
        else { return nil }
        let lead = Int(winner.time - min(winner.time, loser.time)) + lost
        guard lead >= self.noiseNanoseconds else { return nil }
        let culprit = clocks.culprit(stamp: winner.time, of: winner.region, lead: lead)
        if let culprit, culprit.region == winner.region { return self.json(culprit) }
        return [
            "region": .string(winner.region), "nodes": [], "leadNs": .integer(lead),
            "isLeast": true,
        ]
    }

    private static func json(_ culprit: ClockLog.Culprit) -> JSONValue {
        [
            "region": .string(culprit.region),
            "nodes": .array(culprit.nodes.map { .string($0) }),
            "leadNs": .integer(culprit.error), "isLeast": false,
        ]
    }
}
