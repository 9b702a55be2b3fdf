import ExperimentMetrics

/// Explains lost writes.
///
/// The numbers in a sentence add up to the verdict's count.
struct LossCauses {
    let run: RunEvidence

    /// A cause, and the number of lost writes that its sentence accounts for.
    private typealias Candidate = (cause: FailureCause, count: Int)

    private var writes: RunReport.AffectedWrites { self.run.report.writes ?? .init() }

    /// Returns the cause that accounts for the most lost writes.
    func explain(includingVanished: Bool) -> FailureCause? {
        let vanished = self.describeLosses { includingVanished && $0.winningRegion == nil }
        let isMostlyVanished = vanished?.count ?? 0 > self.writes.overwritten
        guard let (cause, count) = isMostlyVanished ? vanished : self.overwrites ?? vanished else {
            return nil
        }
        let missing = includingVanished ? self.writes.vanished + self.writes.abandoned : 0
        let rest = self.writes.overwritten + missing - count
        guard rest > 0 else { return cause }
        return cause.appending(
            "; \(rest) other \(rest == 1 ? "write was" : "writes were") lost too"
        )
    }

    private var overwrites: Candidate? {
        let total = self.writes.overwritten
        for kind in [LossGroup.Kind.inverted, .expired, .overwrittenByFunction] {
            if let main = self.describeLosses(where: { $0.kind == kind }), 2 * main.count > total {
                return main
            }
        }
        for event in self.run.observed.returns
        where event.age >= DataCauses.backlogAgeMin && 2 * event.lost > total {
            let writes = CauseText.count(event.lost, of: "write")
            let effect = "writing the same items there lost \(writes)"
            return (DataCauses.describeReturn(event, effect: effect), event.lost)
        }
        // Once two regions hold one lock, the writes that it guards conflict too.
        return self.describeLosses { $0.kind == .conditional } ?? self.conflicts
    }

    /// Describes the conflicts of one table: its races for a condition, or else all of them.
    private var conflicts: Candidate? {
        let all = self.run.report.causes.filter { $0.kind != .vanished && $0.severity != .harmless }
        let races = all.filter { $0.kind == .condition }
        let ordered = (races.isEmpty ? all : races).sorted { $0.count > $1.count }
        guard let main = ordered.first else { return nil }
        let causes = ordered.filter { $0.table == main.table }
        let count = causes.map(\.count).reduce(0, +)
        let items = "\(CauseText.keys(causes.map(\.keyPattern))) in the table \(main.table)"
        let isCounter = causes.allSatisfy { $0.kind == .increment }
        let noun = isCounter ? "increment" : "write"
        var cause = FailureCause(
            kind: races.isEmpty ? .concurrentUpdates : .conditionRace,
            subject: [main.table, main.keyPattern],
            sentence: races.isEmpty
                ? "two regions wrote \(items) concurrently, and the last writer overwrote "
                    + CauseText.count(count, of: noun)
                : "a conditional write to \(items) succeeded in two regions at once"
                    + (count > 1 ? ", \(count) times" : "")
        )
        if isCounter { cause.remedy = Anomaly.lostUpdate.fix(given: [.counter]) }
        return (cause, count)
    }

    /// Describes the largest matching group.
    ///
    /// Either region can lose a race, so both sides count.
    private func describeLosses(where isWanted: (RunReport.Evidence.Losses) -> Bool) -> Candidate? {
        guard let main = self.run.observed.losses.first(where: isWanted) else { return nil }
        let isRace = [.conditional, .expired, .overwrittenByFunction].contains(main.kind)
        let groups = self.run.observed.losses.filter {
            $0.kind == main.kind && $0.table == main.table
                && (isRace || $0.region == main.region)
        }
        let count = groups.map(\.count).reduce(0, +)
        let writes = "\(CauseText.count(count, of: "write")) to the table \(main.table)"
        let winners = groups.compactMap(\.winningRegion)
        let kind: FailureCause.Kind
        let sentence: String
        var remedy: String?
        switch main.kind {
        case .inverted:
            let time = CauseText.duration(groups.map(\.time).reduce(0, max))
            kind = .clockSkew
            sentence =
                "\(writes) in \(main.region) lost to writes in \(CauseText.list(winners)) "
                + "that were up to \(time) older but had later timestamps"
        case .expired:
            kind = .expiredItem
            sentence =
                "TTL deleted \(CauseText.keys(groups.map(\.keyPattern))) in "
                + "\(CauseText.list(winners)) before another region's write had arrived, which "
                + "lost \(writes)"
            remedy = Anomaly.expiryAgainstUpdate.fix()
        case .overwrittenByFunction:
            kind = .streamFunction
            sentence =
                (main.function.map { "the stream function \($0)" } ?? "a stream function")
                + " wrote \(CauseText.keys(groups.map(\.keyPattern))) in "
                + "\(CauseText.list(winners)) before another region's write had arrived, which "
                + "lost \(writes)"
            // The function may already handle each change in one region only.
            if self.run.observed.repeatedChanges == nil {
                remedy = "Write each item in one region, or give the function items of its own."
            }
        case .conditional:
            let regions = groups.map(\.region) + winners
            kind = .conditionRace
            sentence =
                "conditional writes to \(CauseText.keys(groups.map(\.keyPattern))) succeeded in "
                + (Set(regions).count == 2 ? "both " : "")
                + "\(CauseText.list(regions)), which lost \(writes)"
        case .regional:
            kind = .missingTable
            sentence = "\(main.region) was lost with \(writes), which had no other replica"
        case .unreplicated:
            kind = .unreplicatedWrites
            sentence = "\(main.region) was lost before it replicated \(writes)"
        }
        let subject = [main.table]
        return (
            FailureCause(kind: kind, subject: subject, sentence: sentence, remedy: remedy), count
        )
    }
}
