import JSON

/// A way in which a play differs from one copy.
struct Deviation {
    typealias Class = RunReport.Finding.Class

    var `class`: Class
    let play: Play
    /// The most similar play on one copy; nil if the deviation needs no comparison.
    var closest: Play?
    var slots: [Outcome.Slot] = []
    /// The parts that were compared.
    var scope = OutcomeScope(steps: [])
    /// An item of an earlier play that another region's customer has replaced.
    var replacedItem: String?

    /// Whether a final read differs, which a cache can cause for a while.
    var dependsOnFinals: Bool {
        self.slots.contains { if case .final = $0 { true } else { false } }
    }
}

/// Decides whether a play is one that a single copy can give, and if not, how bad that is.
struct TrialJudge {
    enum Result {
        case same
        case deviates(Deviation)
        case unknown(String)
        /// The play differs only in what the file does not ask to be checked.
        case notApplicable(String)
    }

    let profile: JourneyProfile
    let references: References

    private static let repetitionReason =
        "it differs from one copy only as a retry would; to check that, give the step retries: 1"

    func judge(_ play: Play, of script: Script) throws(CheckStopped) -> Result {
        if play.incident != nil { return .deviates(Deviation(class: .lasting, play: play)) }
        guard script.wait != .drift else { return self.judgeDrift(play) }
        // A read that wrote something this time is no longer only a read.
        let changes =
            self.profile.steps.indices.filter { self.profile.steps[$0].isChange }
            + play.calls.filter(\.hasEffect).map(\.plan.step)
        let lasting = OutcomeScope(
            steps: Set(changes.filter { !self.profile.steps[$0].writesOnlyInBackground })
        )
        switch try self.compare(play, of: script, in: lasting) {
        case .match: break
        case .unfinished: return .unknown("its calls have too many orders; shorten the journey")
        case .mismatch(let closest, let slots, let scope, let all):
            var deviation = Deviation(
                class: .lasting,
                play: play,
                closest: closest,
                slots: slots,
                scope: scope
            )
            var without = lasting
            without.omitted = Set(
                play.calls.filter { $0.isRefusal && lasting.steps.contains($0.plan.step) }
                    .map(\.slot)
            )
            if !without.omitted.isEmpty,
                case .match = try self.compare(play, of: script, in: without)
            {
                deviation.class = .rejection
            } else if LastingEffects(play, scope: scope, volatility: self.references.volatility)
                .areThoseOfOneCopy(among: all)
            {
                deviation.class = .transient
            } else if self.isOnlyRepetition(play, closest: closest, all: all) {
                return .notApplicable(Self.repetitionReason)
            }
            return .deviates(deviation)
        }
        // One copy may break a rule of an outside service too.
        let repeated = play.outside.filter { $0.repeated > 0 }.map {
            Outcome.Slot.outside($0.service)
        }
        guard repeated.isEmpty else {
            if play.secondDeviceCall != nil { return .notApplicable(Self.repetitionReason) }
            return .deviates(Deviation(class: .lasting, play: play, slots: repeated))
        }
        if let failed = play.calls.first(where: {
            $0.isFailure && !$0.isHit && lasting.steps.contains($0.plan.step)
        }), script.onlyRegion == nil {
            return .deviates(Deviation(class: .rejection, play: play, slots: [failed.slot]))
        }
        return try self.judgeReads(play, of: script)
    }

    /// Whether a second device has done no more harm than a retry of its call would.
    ///
    /// Only a retry creates the same item twice, or repeats a request that both regions accept. A
    /// file says with `retries` whether its clients do that.
    private func isOnlyRepetition(_ play: Play, closest: Play, all references: [Play]) -> Bool {
        guard let step = play.secondDeviceCall?.plan.step else { return false }
        let isCreation =
            step == self.profile.changes.first
            && closest.calls.contains { $0.plan.step == step && !$0.hasEffect }
        let hasSecondWinner = play.calls.contains {
            $0.hasEffect && !$0.isRefusal && closest.call(like: $0)?.isRefusal == true
        }
        let hasUsualFinals = references.contains { reference in
            self.references.volatility
                .differences(between: play, and: reference, scope: OutcomeScope(steps: []))
                .allSatisfy { $0.step == nil }
        }
        return isCreation || hasUsualFinals && !hasSecondWinner
    }

    private func judgeReads(_ play: Play, of script: Script) throws(CheckStopped) -> Result {
        var all = OutcomeScope(steps: Set(self.profile.steps.indices))
        all.omitted = Set(play.calls.filter { $0.isHit && $0.isFailure }.map(\.slot))
            .subtracting(play.calls.filter(\.plan.isHidden).map(\.slot))
        // The references of two callers lack the orders that differ only in their reads.
        guard !script.hasSecondCaller,
            case .mismatch(let closest, let slots, let scope, _) = try self.compare(
                play,
                of: script,
                in: all
            )
        else { return .same }
        let isFresh = slots.contains { slot in
            if case .call(_, let step) = slot { self.profile.steps[step].isFresh } else { false }
        }
        return .deviates(
            Deviation(
                class: isFresh ? .lasting : .transient,
                play: play,
                closest: closest,
                slots: slots,
                scope: scope
            )
        )
    }

    /// With longer waits, a play may also match the references that have them.
    private func compare(_ play: Play, of script: Script, in scope: OutcomeScope)
        throws(CheckStopped)
        -> References.Comparison
    {
        let count = script.customerCount
        let usual = try self.references.compare(play, scope: scope, customerCount: count)
        guard case .mismatch(let closest, _, let compared, _) = usual, script.wait != .usual,
            try self.references.dependsOnWaits(closest, scope: compared)
        else { return usual }
        return try self.references.compare(play, scope: scope, customerCount: count, wait: .long)
    }

    private func judgeDrift(_ play: Play) -> Result {
        var early = play
        early.finals = play.earlyFinals
        let (scope, volatility) = (OutcomeScope(steps: []), self.references.volatility)
        early.responses = volatility.normalizeResponses(of: early)
        let slots = volatility.differences(between: play, and: early, scope: scope)
        return slots.isEmpty
            ? .same
            : .deviates(
                Deviation(class: .drift, play: play, closest: early, slots: slots, scope: scope)
            )
    }
}
