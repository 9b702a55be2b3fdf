import JSON

/// Why a check cannot go on, such as an interrupt or a cluster that has stopped.
public struct CheckStopped: Error, Sendable {
    public let reason: String

    public init(_ reason: String) { self.reason = reason }
}

/// Plays a script against the application, and leaves all regions converged.
public typealias ScriptPlayer = (Script) throws(CheckStopped) -> Play

/// The plays on one copy that trials are compared with.
///
/// Most trials match their first reference, so references are played only as they are needed. An
/// anomaly needs all of them: every order of the calls, in both regions, and twice.
final class References {
    /// The result of comparing a play with one copy.
    enum Comparison {
        case match
        /// None of the references has the outcome; `closest` is the most similar.
        case mismatch(closest: Play, slots: [Outcome.Slot], scope: OutcomeScope, all: [Play])
        /// The calls have more orders than are played.
        case unfinished
    }

    private(set) var volatility: Volatility
    private(set) var playCount = 0
    /// Whether a copy has called another region.
    private(set) var hasCrossedRegions = false
    private(set) var earlierPlays = EarlierPlays()
    private let profile: JourneyProfile
    private let player: ScriptPlayer
    private var plays: [Script: [Play]] = [:]

    /// The number of the journey's first steps that each region's copy has accepted on its own.
    private var acceptedCounts: [Int: Int]

    private static let ordersMax = 70

    init(_ profile: JourneyProfile, now: Double, player: @escaping ScriptPlayer) {
        self.profile = profile
        self.player = player
        // The rehearsal succeeded there.
        self.acceptedCounts = [0: profile.length]
        self.volatility = Volatility(profile, now: now)
    }

    /// Plays a script.
    ///
    /// With counters, a whole journey first shows their values.
    func play(_ script: Script) throws(CheckStopped) -> Play {
        var baseline: [Field: Double] = [:]
        if !self.volatility.counters.isEmpty {
            var calibration = Script(journeyOf: self.profile.length, in: 0)
            calibration.wait = script.wait == .usual ? .usual : .long
            baseline = self.volatility.counterValues(in: try self.playOnce(calibration))
        }
        var play = try self.playOnce(script)
        play.baseline = baseline
        return play
    }

    func playOnce(_ script: Script) throws(CheckStopped) -> Play {
        self.playCount += 1
        var play = try self.player(script)
        play.script = script
        self.volatility.remember(tokensOf: play)
        play.responses = self.volatility.normalizeResponses(of: play)
        self.hasCrossedRegions = self.hasCrossedRegions || play.hasCrossedRegions
        if script.recheckedPlay == nil { self.earlierPlays.add(play) }
        if let region = script.onlyRegion { try self.checkAcceptance(of: play, in: region) }
        return play
    }

    /// Stops if a copy refuses the start of a journey that it has accepted before.
    ///
    /// A rate limit or an empty stock refuses trials and references alike, so all would match.
    private func checkAcceptance(of reference: Play, in region: Int) throws(CheckStopped) {
        let start = reference.calls.enumerated().prefix {
            $1.plan.customer == reference.calls[0].plan.customer && $1.plan.step == $0
                && !$1.plan.isHidden
        }.map(\.element)
        let (count, known) = (
            start.prefix(while: \.isAccepted).count, self.acceptedCounts[region] ?? 0
        )
        self.acceptedCounts[region] = max(count, known)
        guard count < min(start.count, known), reference.incident == nil else { return }
        throw CheckStopped(
            "\(self.profile.regions[region]) no longer accepts a new customer's "
                + "\(self.profile.steps[count].name) (\(start[count].problem ?? "")); "
                + Self.explainRejection(of: start[count])
        )
    }

    private static func explainRejection(of call: Play.Call) -> String {
        if call.status == 429 { return "trials make many calls, so raise the service's rate limit" }
        guard let request = call.requests.last(where: { $0.error != nil }) else {
            return "its DynamoDB requests do not show why, so read the service's log"
        }
        return "its last failed request was \(request.text)"
    }

    /// Plays a whole journey in each region that did not accept one of a trial's calls.
    func checkStillWorking(after trial: Play) throws(CheckStopped) {
        let refused = (trial.calls + trial.finals.joined()).filter { !$0.isAccepted && !$0.isHit }
        let calls = Script(journeyOf: self.profile.length, in: 0).calls
        for region in Set(refused.map(\.plan.region)).sorted() where trial.incident == nil {
            _ = try self.playOnce(Script(reference: calls, in: region, customerCount: 1))
        }
    }

    /// Finds the counters and the volatile values of one customer's journey.
    func learn() throws(CheckStopped) {
        let calls = Script(journeyOf: self.profile.length, in: 0).calls
        let script = Script(reference: calls, in: 0, customerCount: 1)
        let (first, second) = (try self.play(script), try self.play(script))
        self.volatility.learn(from: first, second, findsCounters: true)
        for region in self.profile.regions.indices {
            _ = try self.reference(
                Script(reference: calls, in: region, customerCount: 1),
                repetition: 1
            )
        }
    }

    private func reference(_ script: Script, repetition: Int) throws(CheckStopped) -> Play {
        while self.plays[script, default: []].count <= repetition {
            let play = try self.play(script)
            if let incident = play.incident { throw CheckStopped("on one copy, " + incident.text) }
            self.volatility.count(textsOf: play)
            if let first = self.plays[script]?.first { self.volatility.learn(from: first, play) }
            self.plays[script, default: []].append(play)
        }
        return self.plays[script, default: []][repetition]
    }

    /// Compares the parts of a play in `scope` with every order of its calls on one copy.
    ///
    /// A call that failed, or whose response was lost, may have happened or not. A call in
    /// `scope.omitted` that did not fail has not happened.
    func compare(_ play: Play, scope: OutcomeScope, customerCount: Int, wait: Script.Wait = .usual)
        throws(CheckStopped) -> Comparison
    {
        var scope = scope
        let isFailed = { (call: Play.Call) in
            call.isFailure && self.profile.steps[call.plan.step].isChange
        }
        var (calls, unsure) = ([PlannedCall](), [Int]())
        for call in play.calls
        where isFailed(call) || call.plan.isHidden || !scope.omitted.contains(call.slot) {
            calls.append(call.plan)
            guard call.plan.isHidden || isFailed(call) else { continue }
            if !call.plan.isHidden { scope.omitted.insert(call.slot) }
            calls[calls.count - 1].isHidden = true
            unsure.append(calls.count - 1)
        }
        var (orders, isComplete) = ([[PlannedCall]](), unsure.count <= 4)
        for choice in 0..<1 << min(4, unsure.count) {
            let dropped = unsure.enumerated().filter { choice >> $0.offset & 1 == 1 }.map(\.element)
            let kept = calls.indices.filter { !dropped.contains($0) }.map { calls[$0] }
            let units = [true, false].map { isFirst in
                // A retry can end before its first try.
                let own = kept.filter { ($0.customer == Caller.customer) == isFirst }
                return self.profile.units(
                    of: own.sorted {
                        ($0.step, $0.isHidden ? 0 : 1) < ($1.step, $1.isHidden ? 0 : 1)
                    }
                )
            }
            let all = interleavings(units[0][...], units[1][...], limit: Self.ordersMax + 1)
            if all.count > Self.ordersMax { isComplete = false }
            // The play's own order is the likeliest match, and the best one to explain a finding.
            orders += [kept] + all.prefix(Self.ordersMax).map { Array($0.joined()) }
        }
        let used = (play.calls.map(\.plan.region) + [0, 1]).groupedInOrder { $0 }.map { $0[0] }
        let scripts = used.prefix(2).sorted().flatMap { region in
            orders.map { order in
                var script = Script(reference: order, in: region, customerCount: customerCount)
                (script.wait, script.idleSeconds) = (wait, play.script?.idleSeconds)
                return script
            }
        }
        return try self.search(scripts, for: play, scope: scope, isComplete: isComplete)
    }

    /// Whether a reference has another outcome with longer waits.
    ///
    /// If it has not, the application has no late work, and the other orders need no slow plays.
    func dependsOnWaits(_ reference: Play, scope: OutcomeScope) throws(CheckStopped) -> Bool {
        guard let script = reference.script, !script.calls.isEmpty, !self.profile.hasBackgroundWork
        else { return true }
        let slow = try self.reference(script.waiting(.long), repetition: 0)
        return !self.volatility.differences(between: reference, and: slow, scope: scope).isEmpty
    }

    private func search(_ scripts: [Script], for play: Play, scope: OutcomeScope, isComplete: Bool)
        throws(CheckStopped) -> Comparison
    {
        let differences = { self.volatility.differences(between: play, and: $0, scope: scope) }
        let scripts = scripts.groupedInOrder { $0 }.map { $0[0] }
        let known = { scripts.flatMap { self.plays[$0, default: []] } }
        if known().contains(where: { differences($0).isEmpty }) { return .match }
        // A slow reference only adds to the usual ones, which have already been repeated.
        for repetition in 0..<(scripts[0].wait == .usual ? 2 : 1) {
            for script in scripts where self.plays[script, default: []].count <= repetition {
                if differences(try self.reference(script, repetition: repetition)).isEmpty {
                    return .match
                }
            }
        }
        // The repetitions may have revealed more volatile values.
        let results = known().map { (play: $0, slots: differences($0)) }
        let distance = { (slots: [Outcome.Slot]) in
            let calls = slots.count { if case .call = $0 { true } else { false } }
            return (calls, calls > 0 ? 0 : slots.count)
        }
        guard let closest = results.min(by: { distance($0.slots) < distance($1.slots) }),
            !closest.slots.isEmpty
        else { return .match }
        guard isComplete else { return .unfinished }
        return .mismatch(closest: closest.play, slots: closest.slots, scope: scope, all: known())
    }
}

extension Play.Incident {
    public var text: String {
        switch self {
        case .crash(let copy, let text): "\(copy) exited (\(text))"
        case .hang(let copy): "\(copy) did not respond"
        }
    }
}
