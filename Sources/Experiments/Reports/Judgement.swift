import CommandKit
import HTTP
import Measures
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
}

/// What an experiment says: held, broken, or undecided where it cannot know.
struct Judgement: Sendable {
    var lines: [JudgedLine]
    /// Why nothing is said although every line holds; nil when it can be.
    var doubt: String?
    private let isClusterGone: Bool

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
                Self.broken("the program ends well", end.text, not: "exit 0", at: ended)
            )
        }
        self.lines += events.steps.compactMap { step in
            step.finding.map {
                Self.broken("the template completes", $0, not: "completed", at: step.endedAt)
            }
        }
        self.doubt = Self.doubt(plan, events, measures)
        self.isClusterGone = events.isClusterGone
    }

    /// Broken beats undecided: a limit that was passed stays passed.
    var result: Holding {
        if self.isClusterGone { return .undecided("the cluster ended in the middle of the run") }
        if self.lines.contains(where: { $0.result == .broken }) { return .broken }
        if let doubt = self.doubt { return .undecided(doubt) }
        if self.lines.isEmpty {
            return .undecided("nothing was expected, so nothing can hold; the figures are below")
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
                ? "the expectation held" : "all \(self.lines.count) expectations held"
        case .undecided(let why): return why
        case .broken:
            let broken = self.lines.filter { $0.result == .broken }
            let first = broken[0]
            let others = broken.count > 1 ? ", and \(broken.count - 1) more" : ""
            return "\(first.text) was expected, and it was \(first.measured)\(others)"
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
        case (.broken, .atLeast(_, let why)): reason = why
        default: break
        }
        if result != .held, self.holdsOverall(expectation, measures) {
            reason =
                "others served meanwhile; of a program that fails over ask: unavailable overall"
        }
        return JudgedLine(
            text: expectation.text,
            figure: subject.figure.rawValue,
            measured: FigureText.text(reading, subject.unit),
            limit: FigureText.text(expectation.limit, subject.unit),
            limitValue: FigureText.number(expectation.limit, subject.unit),
            value: reading.value.map { FigureText.number($0, subject.unit) } ?? .null,
            result: result,
            breachedAt: result == .broken ? measures.breach(of: expectation) : nil,
            reason: reason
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
        _ text: String,
        _ measured: String,
        not limit: String,
        at time: UInt64?
    )
        -> JudgedLine
    {
        JudgedLine(text: text, measured: measured, limit: limit, result: .broken, breachedAt: time)
    }

    /// What makes all figures worth nothing.
    private static func doubt(
        _ plan: ExperimentPlan,
        _ events: RunEvents,
        _ measures: Measures
    ) -> String? {
        if events.isInterrupted { return "it was interrupted" }
        if events.isCutShort {
            return "the program was ended before it was done; what it would have said is not known"
        }
        if let silence = measures.silence { return silence }
        let missed = events.steps.filter { $0.begunAt == nil && $0.problem == nil }
        if let first = missed.first {
            let region = "(the region that it asks most)"
            let text = ExperimentPlan.naming(busiest: region, in: first.step.text)
            return
                "the program ended before \"\(text)\" was due; let it work longer, or "
                + "write a file with earlier steps"
        }
        if let difference = events.difference { return difference }
        if let failed = events.steps.first(where: { $0.problem != nil }) {
            return "\"\(failed.step.text)\" failed: \(failed.problem ?? "")"
        }
        let lastFault = events.steps.last { $0.step.isFault }?.begunAt
        if let ended = events.programEndedAt, let lastFault, ended < lastFault + 1_000_000_000 {
            return "the program ended as soon as something was broken"
        }
        return nil
    }
}
