import JSON

/// Remembers what plays have confirmed, to find the data that a later play destroys.
///
/// Two regions may issue the same ID hours apart, which no single play can show.
struct EarlierPlays {
    /// A later play's write to an item that held an earlier play's values, and no longer does.
    private struct Replacement {
        var item, table: String
        /// The indexes of the two plays.
        var earlier, later: Int
        var isInOneRegion: Bool
    }

    /// The plays whose final reads all succeeded, without the bodies of their calls.
    private var plays: [Play] = []
    /// The last writer of each item that holds a play's values.
    private var owners: [String: (play: Int, region: String)] = [:]
    private var replacements: [Replacement] = []

    /// The oldest plays have had the most time to be harmed.
    private static let recheckedMax = 30
    private static let playsMax = 500

    mutating func add(_ play: Play) {
        let reads = play.finals.joined()
        guard self.plays.count < Self.playsMax, play.incident == nil, !reads.isEmpty,
            reads.allSatisfy(\.isAccepted)
        else { return }
        for (name, item) in play.items.sorted(by: { $0.key < $1.key }) {
            let text = item.value.text
            guard play.isNamed(in: text) else { continue }
            if let owner = self.owners[name], !self.plays[owner.play].isNamed(in: text) {
                self.replacements.append(
                    Replacement(
                        item: name,
                        table: item.table,
                        earlier: owner.play,
                        later: self.plays.count,
                        isInOneRegion: owner.region == item.source
                    )
                )
            }
            self.owners[name] = (self.plays.count, item.source)
        }
        var kept = play
        (kept.items, kept.deliveries) = ([:], [])
        self.plays.append(kept)
    }

    /// Makes the final reads of earlier plays again.
    ///
    /// A read that no longer succeeds is a deviation only if one copy does not explain it: either
    /// another region has replaced the play's item, as no region does by itself, or the oldest play
    /// on each copy still has its data.
    func recheck(with player: ScriptPlayer) throws(CheckStopped) -> TrialJudge.Result? {
        let reusedTables = Set(self.replacements.filter(\.isInOneRegion).map(\.table))
        let collisions = self.replacements.filter { !reusedTables.contains($0.table) }
        for collision in collisions.prefix(Self.recheckedMax) {
            let later = self.plays[collision.later]
            guard var deviation = try self.findLoss(in: collision.earlier, then: later, player)
            else { continue }
            deviation.replacedItem = collision.item
            return .deviates(deviation)
        }
        let references = self.plays.indices.filter { self.plays[$0].script?.onlyRegion != nil }
        let controls = references.groupedInOrder { self.plays[$0].script?.onlyRegion }.map { $0[0] }
        for index in controls where try self.findLoss(in: index, player) != nil { return nil }
        let others = self.plays.indices.filter { !controls.contains($0) }
        for index in others.prefix(Self.recheckedMax) {
            if let deviation = try self.findLoss(in: index, player) { return .deviates(deviation) }
        }
        return controls.isEmpty ? nil : .same
    }

    private func findLoss(in index: Int, then later: Play? = nil, _ player: ScriptPlayer)
        throws(CheckStopped) -> Deviation?
    {
        let earlier = self.plays[index]
        let script = Script(rechecking: earlier)
        guard !Self.findLostReads(of: earlier, in: try player(script)).isEmpty else { return nil }
        // The second look comes after caches have expired.
        var again = try player(script.waiting(.untilExpiry))
        let slots = Self.findLostReads(of: earlier, in: again)
        guard !slots.isEmpty else { return nil }
        let laterCalls = (later?.calls ?? []).filter { $0.plan.customer == Caller.customer }
        again.calls = earlier.calls
        for var call in laterCalls where call.hasEffect {
            call.plan.customer = Caller.rival
            again.calls.append(call)
        }
        return Deviation(class: .lasting, play: again, closest: earlier, slots: slots)
    }

    /// Returns the final reads that now fail their step, or have lost the play's values.
    private static func findLostReads(of earlier: Play, in again: Play) -> [Outcome.Slot] {
        zip(earlier.finals, again.finals).enumerated().flatMap { region, reads in
            zip(reads.0, reads.1).filter { old, new in
                let (before, after) = (old.body.text, new.body.text)
                let hasLostValue = earlier.tokens.contains {
                    before.contains($0.text) && !after.contains($0.text)
                }
                return !new.isFailure && (!new.isAccepted || hasLostValue)
            }.map { .final(region: region, customer: $0.0.plan.customer, step: $0.0.plan.step) }
        }
    }
}
