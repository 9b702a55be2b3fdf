import JSON

/// Finds the results that one copy of an application never gives.
///
/// 1. It learns the volatile values from repetitions on one copy.
/// 2. It judges three more plays on one copy as controls. If one deviates, the application does not
///    specify itself, and no trial is played.
/// 3. It plays the trials, the quickest first, and groups the deviations by their anomaly.
/// 4. It plays the first trial of each group again at once, with longer waits. Only a deviation
///    that repeats is a finding.
public final class OneCopyCheck {
    public struct Results: Sendable {
        public var trials: [RunReport.Trial] = []
        public var findings: [RunReport.Finding] = []
        /// Why the check is incomplete, if it is.
        public var problem: String?
        /// The number of listed trials for which the check had no time.
        public var omittedCount = 0
        /// The number of trials that the planner did not list; a lower bound.
        public var unlistedCount = 0
        /// The fields whose numbers differ between repetitions, and are therefore not compared.
        public var uncomparedFields: [String] = []

        public init() {}
    }

    /// The deviations of one class and anomaly.
    private struct Group {
        /// The indexes of the trials whose deviation did not repeat.
        var unconfirmed: [Int] = []
        /// The trial of the group's finding, once it has one.
        var finding: String?
    }

    private var trials: [RunReport.Trial] = []
    private var findings: [RunReport.Finding] = []
    private var groups: [[String]: Group] = [:]

    /// The most trials of one group that are played again to confirm it.
    private static let confirmationsMax = 3
    /// A service may choose a region by a random ID, so that a flaw shows in every second play.
    private static let repetitionsMax = 3
    /// The journeys in each region that give a recheck by itself something to find.
    private static let recheckJourneyCount = 3

    private let profile: JourneyProfile
    private let references: References
    private var judge: TrialJudge { TrialJudge(profile: self.profile, references: self.references) }

    /// Creates a check; `now` is in seconds since 1970.
    public init(_ profile: JourneyProfile, now: Double, player: @escaping ScriptPlayer) {
        self.profile = profile
        self.references = References(profile, now: now, player: player)
    }

    /// Plays one trial, or else all of them until `continuesAfterTrial` returns false.
    ///
    /// That function gets the results so far. Call this one only once.
    public func run(
        only trial: Trial? = nil,
        continuesAfterTrial: (Results) -> Bool = { _ in true }
    )
        -> Results
    {
        precondition(self.references.playCount == 0, "a check runs once")
        let planner = TrialPlanner(self.profile)
        var remaining = (trial.map { [$0] } ?? planner.ordered)[...]
        var problem: String?
        // A cut changes nothing for copies that never call another region.
        let isUseful = { (next: Trial) in
            next.kind != .cut || self.references.hasCrossedRegions || trial != nil
        }
        let makeResults = {
            var results = self.results
            results.unlistedCount = trial == nil ? planner.unlistedCount : 0
            (results.omittedCount, results.problem) = (remaining.count(where: isUseful), problem)
            return results
        }
        do throws(CheckStopped) {
            try self.references.learn()
            try self.checkControls()
            while let next = remaining.popFirst() {
                guard isUseful(next) else { continue }
                if next.kind == .recheck { try self.recheck(next) } else { try self.play(next) }
                guard continuesAfterTrial(makeResults()) else { break }
            }
        } catch {
            problem = error.reason
        }
        return makeResults()
    }

    private var results: Results {
        var results = Results()
        results.trials = self.trials
        // These names are the least specific, so other anomalies come before them.
        let vague = [Anomaly.readYourWrites, .undetermined].map(\.rawValue)
        let rank = { (finding: RunReport.Finding) in
            finding.class != .lasting ? 2 : vague.contains(finding.anomaly) ? 1 : 0
        }
        results.findings = self.findings.sorted { rank($0) < rank($1) }
        results.uncomparedFields = self.references.volatility.numbers.map {
            "\($0.path) of \(self.profile.steps[$0.step].name)"
        }.sorted()
        return results
    }

    private func checkControls() throws(CheckStopped) {
        let journey = Script(journeyOf: self.profile.length, in: 0).calls
        let rival = journey.map { PlannedCall(customer: Caller.rival, step: $0.step, region: 0) }
        let last = self.profile.hasRivals ? journey + rival : journey
        for (calls, region) in [(journey, 0), (journey, 1), (last, 0)] {
            let script = Script(
                reference: calls,
                in: region,
                customerCount: calls.count / journey.count
            )
            guard
                case .deviates(let deviation) = try self.judge.judge(
                    self.references.play(script),
                    of: script
                )
            else { continue }
            // A breach of `once` is no sign of noise, and the plain trials report it.
            guard deviation.closest != nil || deviation.play.incident != nil else { continue }
            throw CheckStopped(
                "one copy does not repeat its own results: " + self.explainControl(deviation)
            )
        }
    }

    /// Names the value that differs between plays on one copy, and the key that would hide it.
    private func explainControl(_ deviation: Deviation) -> String {
        guard let closest = deviation.closest, let slot = deviation.slots.first else {
            return deviation.play.incident?.text ?? ""
        }
        guard let step = slot.step.map({ self.profile.steps[$0].name }) else {
            return
                "the number of calls to an outside service varies; remove that service from outside"
        }
        let values = [deviation.play, closest].map {
            self.references.volatility.outcome(of: $0, scope: deviation.scope)[slot]
        }
        guard values[0]?["status"] == values[1]?["status"],
            let (own, other) = values[0].flatMap({ own in values[1].map { (own, $0) } })
        else {
            return
                "the status of \(step) varies; if an earlier step needs time, "
                + "give this one a pause such as after: 1s"
        }
        guard
            let (path, isOrder) = (own["body"] ?? .null).firstDifference(
                from: other["body"] ?? .null
            )
        else {
            return "the Location of \(step) varies in more than an ID"
        }
        return
            "\(isOrder ? "the order of " : "")\(path) varies in \(step); "
            + "add \(isOrder ? "unordered" : "ignore"): [\"\(path)\"] to that step"
    }

    // MARK: Trials

    /// Lists a trial, which is inconclusive while its deviation is unconfirmed.
    private func list(_ trial: Trial, as result: TrialJudge.Result, omission: String?) {
        var row = RunReport.Trial()
        (row.name, row.kind, row.title) = (trial.name, trial.kind, trial.title)
        switch result {
        case .same:
            (row.result, row.reason) = (omission == nil ? .passed : .notApplicable, omission)
        case .unknown(let reason): row.reason = reason
        case .notApplicable(let reason): (row.result, row.reason) = (.notApplicable, reason)
        case .deviates: row.reason = "it differed from one copy, but Atoll could not confirm that"
        }
        self.trials.append(row)
    }

    private func play(_ trial: Trial) throws(CheckStopped) {
        let play = try self.references.play(trial.script)
        try self.references.checkStillWorking(after: play)
        let result = try self.judge.judge(play, of: trial.script)
        self.list(trial, as: result, omission: play.omission)
        guard case .deviates(let first) = result else { return }
        let index = self.trials.count - 1
        let key = [first.class.rawValue, self.name(first, of: trial).rawValue]
        var group = self.groups[key] ?? Group()
        defer { self.groups[key] = group }
        if let finding = group.finding { return self.add([index], to: finding) }
        guard group.unconfirmed.count < Self.confirmationsMax,
            let deviation = try self.confirm(first, of: trial)
        else {
            group.unconfirmed.append(index)
            // Only a lasting anomaly could have failed the run.
            if first.class != .lasting { self.trials[index].result = .passed }
            return
        }
        let finding = self.report(deviation, of: trial)
        // A trial whose anomaly a cache explains says nothing about the others of its group.
        guard deviation.class == first.class else { return self.add([index], to: finding) }
        group.finding = finding
        self.add(group.unconfirmed + [index], to: finding)
    }

    private func recheck(_ trial: Trial) throws(CheckStopped) {
        for _ in 0..<(self.trials.isEmpty ? Self.recheckJourneyCount : 0) {
            for region in self.profile.regions.indices {
                _ = try self.references.playOnce(Script(journeyOf: self.profile.length, in: region))
            }
        }
        let result = try self.references.earlierPlays.recheck(with: self.references.playOnce)
        let omission = "on one copy too, later customers change what an earlier one reads"
        self.list(trial, as: result ?? .same, omission: result == nil ? omission : nil)
        guard case .deviates(let deviation) = result else { return }
        self.add([self.trials.count - 1], to: self.report(deviation, of: trial))
    }

    // MARK: Findings

    private func name(_ deviation: Deviation, of trial: Trial) -> Anomaly {
        Diagnosis(deviation, of: trial, in: self.profile).anomaly
    }

    /// Adds a finding unless there is one of the same class and anomaly, and returns its trial.
    private func report(_ deviation: Deviation, of trial: Trial) -> String {
        let finding = FindingBuilder(
            profile: self.profile,
            trial: trial,
            deviation: deviation,
            volatility: self.references.volatility
        ).build()
        let earlier = self.findings.first {
            ($0.class, $0.anomaly) == (finding.class, finding.anomaly)
        }
        if earlier == nil { self.findings.append(finding) }
        return (earlier ?? finding).trial
    }

    private func add(_ members: [Int], to finding: String) {
        guard let position = self.findings.firstIndex(where: { $0.trial == finding }) else {
            preconditionFailure("a finding is reported before it gets trials")
        }
        let isLasting = self.findings[position].class == .lasting
        for member in members {
            self.findings[position].trials.append(self.trials[member].name)
            self.trials[member].result = isLasting ? .failed : .passed
            (self.trials[member].finding, self.trials[member].reason) = (finding, nil)
        }
    }

    private func confirm(_ first: Deviation, of trial: Trial) throws(CheckStopped) -> Deviation? {
        for _ in 0..<(first.class == .lasting ? Self.repetitionsMax : 1) {
            if let deviation = try self.repeatTrial(trial, after: first) { return deviation }
        }
        return nil
    }

    /// Returns the deviation if it repeats.
    ///
    /// One that ends when caches have expired is transient.
    private func repeatTrial(_ trial: Trial, after first: Deviation) throws(CheckStopped)
        -> Deviation?
    {
        let script = trial.script.waiting(trial.kind == .drift ? .drift : .long)
        guard
            case .deviates(var deviation) = try self.judge.judge(
                self.references.play(script),
                of: script
            )
        else { return nil }
        guard deviation.class == first.class else {
            // The longer waits may have let background work do lasting harm.
            return deviation.class == .lasting
                ? try self.repeatTrial(trial, after: deviation) : nil
        }
        let isOnlyFinals = deviation.slots.allSatisfy {
            if case .final = $0 { true } else { false }
        }
        guard deviation.class == .lasting, deviation.dependsOnFinals, isOnlyFinals else {
            return deviation
        }
        let patient = trial.script.waiting(.untilExpiry)
        if case .deviates(let later) = try self.judge.judge(
            self.references.play(patient),
            of: patient
        ), later.class == .lasting {
            return later
        }
        deviation.class = .transient
        return deviation
    }
}
