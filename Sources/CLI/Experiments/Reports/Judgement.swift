import CommandKit
import ExperimentMetrics
import JSON
import Primitives

/// A line of a verdict: what was expected, what was measured, and what that means.
struct JudgedLine: Equatable, Sendable {
    var text: String
    /// As the report's figures are called; empty for what is no figure.
    var figure = ""
    var measured: String
    var limit: String
    var limitValue: JSONValue = .null
    /// What was measured, as a number.
    var value: JSONValue = .null
    var result: Holding
    /// When the limit was passed, on the record's clock.
    var breachedAt: UInt64?
    var reason: String?
    /// The sentence that reports the failure; nil unless the expectation failed.
    var failure: String?
}

/// What an experiment says: held, broken, or undecided where it cannot know.
struct Judgement: Sendable {
    var lines: [JudgedLine]
    /// Why nothing is said although every line holds; nil when it can be.
    var doubt: String?
    /// Why even a failed expectation says nothing; nil if the run went as planned.
    private let invalidity: String?

    init(_ plan: ExperimentPlan, _ events: RunEvents, _ measures: Measures) {
        self.lines = plan.expectations.map { Self.line($0, measures) }
        let time = plan.time
        if time != .real, case .known(let span) = measures.reading(of: Subject(.tookEffect)) {
            for place in self.lines.indices
            where self.lines[place].figure == Figure.tookEffect.rawValue {
                self.lines[place].reason = "\(Figures.duration(span / time.factor)) at \(time.text)"
            }
        }
        if let end = events.programEnd, end != .stopped, end != .status(0) {
            let ended = events.programEndedAt
            self.lines.append(
                Self.broken("the program", "succeeds", end.text, not: "exit 0", at: ended)
            )
        }
        self.lines += events.steps.compactMap { step in
            step.finding.map {
                Self.broken("the template", "completes", $0, not: "completed", at: step.endedAt)
            }
        }
        self.doubt = Self.doubt(plan, events, measures)
        self.invalidity =
            events.isClusterGone
            ? "the cluster stopped during the run"
            : ScheduleCheck(outages: measures.outages).miss(among: events.steps)
    }

    /// Broken beats undecided: a limit that was passed stays passed.
    var result: Holding {
        if let invalidity = self.invalidity { return .undecided(invalidity) }
        if self.lines.contains(where: { $0.result == .broken }) { return .broken }
        if let doubt = self.doubt { return .undecided(doubt) }
        if self.lines.isEmpty {
            return .undecided("no expectations were set; the metrics are below")
        }
        for line in self.lines {
            if case .undecided(let why) = line.result { return .undecided("\(line.text): \(why)") }
        }
        return .held
    }

    /// One sentence.
    var reason: String {
        switch self.result {
        case .held:
            return self.lines.count == 1
                ? "the expectation was met" : "all \(self.lines.count) expectations met"
        case .undecided(let why): return why
        case .broken:
            return FailureText.summary(self.lines.compactMap(\.failure), of: self.lines.count)
        }
    }

    // MARK: Lines

    private static func line(_ expectation: Expectation, _ measures: Measures) -> JudgedLine {
        let subject = expectation.subject
        let reading = measures.reading(of: subject)
        let result = expectation.result(of: reading)
        var reason: String?
        switch (result, reading) {
        case (.undecided(let why), _): reason = why
        case (.broken, _): reason = reading.caveat
        case (.held, .between): reason = "even if every pause was an outage"
        default: break
        }
        if result != .held, self.holdsOverall(expectation, measures) {
            reason =
                "other regions kept serving; if the program fails over, use rto or "
                + "unavailable overall"
        }
        let measured = FigureText.text(reading, subject.unit)
        let limit = FigureText.text(expectation.limit, subject.unit)
        var failure = FailureText.sentence(
            expectation.text,
            expectation.relation,
            measured: measured,
            limit: limit
        )
        if case .never(_, let why) = reading { failure += ": \(why)" }
        return JudgedLine(
            text: expectation.text,
            figure: subject.figure.rawValue,
            measured: measured,
            limit: limit,
            limitValue: FigureText.number(expectation.limit, subject.unit),
            value: reading.value.map { FigureText.number($0, subject.unit) } ?? .null,
            result: result,
            breachedAt: result == .broken ? measures.breach(of: expectation) : nil,
            reason: reason,
            failure: result == .broken ? failure : nil
        )
    }

    /// A region's outage is not that of a program which has left it.
    private static func holdsOverall(_ expectation: Expectation, _ measures: Measures) -> Bool {
        guard expectation.subject == Subject(.unavailable),
            [.below, .atMost].contains(expectation.relation)
        else { return false }
        let reading = measures.reading(of: Subject(.unavailable, isOverall: true))
        return expectation.result(of: reading) == .held
    }

    /// Of what is no figure, and has gone wrong.
    private static func broken(
        _ actor: String,
        _ expected: String,
        _ measured: String,
        not limit: String,
        at time: UInt64?
    )
        -> JudgedLine
    {
        JudgedLine(
            text: "\(actor) \(expected)",
            measured: measured,
            limit: limit,
            result: .broken,
            breachedAt: time,
            failure: "\(actor) failed (\(measured))"
        )
    }

    /// What makes all figures worth nothing.
    private static func doubt(
        _ plan: ExperimentPlan,
        _ events: RunEvents,
        _ measures: Measures
    ) -> String? {
        if events.isInterrupted { return "the run was interrupted" }
        if let problem = events.probeProblem { return problem }
        if events.isCutShort {
            return "the program was stopped before it finished, so its result is unknown"
        }
        if let silence = measures.silence { return silence }
        let missed = events.steps.filter { $0.begunAt == nil && $0.problem == nil }
        if let first = missed.first {
            let region = "(the busiest region)"
            let text = ExperimentPlan.naming(busiest: region, in: first.step.text)
            return
                "the program ended before \"\(text)\" was due; run it for longer, or "
                + "use an experiment with earlier steps"
        }
        // A region that lost all its data cannot be expected to match the others.
        if let difference = events.difference, measures.wipes.isEmpty { return difference }
        if let failed = events.steps.first(where: { $0.problem != nil }) {
            return "\"\(failed.step.text)\" failed: \(failed.problem ?? "")"
        }
        // A fault that has held or hit a request has certainly met the program.
        let lastFault = events.steps.last {
            $0.step.isFault && $0.step.barrier == nil && !$0.step.selectsRequests
        }?.begunAt
        if let ended = events.programEndedAt, let lastFault, ended < lastFault + 1_000_000_000 {
            return "the program ended within 1 s of the last fault's start"
        }
        return nil
    }
}
