public import CommandKit
import LabKit
public import RunReports
import UserText

/// Renders a run of `--all-orders` for a terminal: the verdict, the findings and the trials.
public struct TrialsView {
    private typealias Call = RunReport.Finding.Call

    private let style: TextStyle
    private let isVerbose: Bool

    private static let requestsMax = 3
    private static let sharedTrialsMax = 6
    private static let warningCallsMax = 2
    private static let requestWidthMax = 44

    public init(style: TextStyle, isVerbose: Bool) {
        self.style = style
        self.isVerbose = isVerbose
    }

    public func render(_ report: RunReport) -> String {
        // A log keeps the reason on one line, where a search finds it.
        var text =
            self.style.width == nil
            ? "\(report.verdict.label): \(TerminalText.sanitizedLine(report.reason))\n"
            : self.style.headline(report.verdict, reason: report.reason)
        text += (report.findings ?? []).map { "\n" + self.render($0) }.joined()
        let exits = ApplicationView(style: self.style).output(
            of: report,
            includingSuccess: self.isVerbose
        )
        text += [exits, self.trials(of: report)].filter { !$0.isEmpty }.map { "\n" + $0 }.joined()
        return text
            + self.style.notices(
                warnings: report.warnings.map(\.text),
                assumptions: report.assumptions.map(\.text)
            )
    }

    // MARK: Findings

    private func render(_ finding: RunReport.Finding) -> String {
        let isLasting = finding.class == .lasting
        var text = self.wrap(
            isLasting ? finding.headline : "! " + finding.headline,
            as: isLasting ? TableCell.bad : TableCell.warning,
            indent: 2
        )
        let command = self.style.commandLines(finding.command, indent: 4)
        guard isLasting || self.isVerbose else {
            let calls = finding.calls.filter { $0.oneCopy != nil }.prefix(Self.warningCallsMax)
            return text + self.table(of: Array(calls), includingRequests: false) + command
        }
        text += self.wrap("Trial \(finding.trial): \(finding.title)", indent: 4)
        text += self.table(of: finding.calls, includingRequests: true)
        text += (finding.observations + ["Fix: " + finding.fix]).map { self.wrap($0, indent: 4) }
            .joined()
        if !finding.otherTrials.isEmpty {
            let limit = self.isVerbose ? .max : Self.sharedTrialsMax
            let names = NameListFormatter.format(finding.otherTrials, max: limit)
            text += self.wrap("Also in \(names).", as: TableCell.dim, indent: 4)
        }
        return text + command
    }

    /// Lists calls in aligned columns, which a `ReportTable` cannot do with lines between its rows.
    private func table(of calls: [Call], includingRequests: Bool) -> String {
        let regions = Self.align(calls.map(\.region), widthMax: 20)
        let callers = zip(regions, Self.align(calls.map(\.customer), widthMax: 12)).map {
            "\($0)  \($1)"
        }
        let room = self.style.pageWidth - 32 - TerminalText.displayWidth(of: callers.first ?? "")
        let width = min(max(room, 12), Self.requestWidthMax)
        let requests = Self.align(calls.map(\.request), widthMax: width)
        let firstFinal = calls.firstIndex(where: \.isFinal)
        var text = ""
        for (index, call) in calls.enumerated() {
            if index == firstFinal { text += self.style.dim("    at the end:") + "\n" }
            text += self.row(of: call, after: "    \(callers[index])  \(requests[index])  ")
            guard includingRequests else { continue }
            let isCut = TerminalText.displayWidth(of: Self.escape(call.request)) > width
            text += self.details(of: call, isRequestCut: isCut)
                .map { self.wrap($0, as: TableCell.dim, indent: 8) }.joined()
        }
        return text
    }

    /// Ends a row with the result and that of one copy, which get their own lines if they are long.
    private func row(of call: Call, after start: String) -> String {
        let result = Self.escape(call.result)
        let oneCopy = call.oneCopy.map { "on one copy: " + $0 }
        let end = oneCopy.map { "  " + Self.escape($0) } ?? ""
        if TerminalText.displayWidth(of: start + result + end) <= self.style.pageWidth {
            return start + result + self.style.yellow(end) + "\n"
        }
        let line = start + call.statusText
        return line + "\n" + (call.difference.map { self.wrap($0, indent: 6) } ?? "")
            + (oneCopy.map { self.wrap($0, as: TableCell.warning, indent: 6) } ?? "")
    }

    /// Returns the lines below a call: its DynamoDB requests, and with `--verbose` its full texts.
    private func details(of call: Call, isRequestCut: Bool) -> [String] {
        guard !self.isVerbose else {
            return (isRequestCut ? ["request: " + call.request] : []) + call.requests.map(\.text)
                + (call.body.isEmpty ? [] : ["response: " + call.body])
        }
        // Errors and writes explain the most.
        let rank = { (index: Int) in
            let request = call.requests[index]
            return (request.error != nil ? 0 : request.isWrite ? 1 : 2, index)
        }
        let shown = call.requests.indices.sorted { rank($0) < rank($1) }.prefix(Self.requestsMax)
        let more = call.requests.count - shown.count
        return shown.sorted().map { call.requests[$0].text }
            + (more > 0 ? ["and " + DisplayFormat.pluralize(more, "more request")] : [])
    }

    // MARK: Trials

    private func trials(of report: RunReport) -> String {
        guard let trials = report.trials, !trials.isEmpty else { return "" }
        let counts = RunVerdict.allCases.compactMap { result in
            let count = trials.count { $0.result == result }
            return count > 0 ? "\(count) \(result.label)" : nil
        }
        var text = self.wrap("Trials: \(counts.joined(separator: ", "))", indent: 2)
        if report.verdict == .passed { text += self.kinds(of: trials) }
        var table = ReportTable(indent: 4)
        for trial in trials where self.isVerbose || trial.result == .inconclusive {
            let note = trial.reason ?? report.finding(of: trial)?.anomaly
            table.addRow([
                trial.result.cell, .plain(Self.escape(trial.name)),
                .plain(Self.escape(trial.title + (note.map { ": " + $0 } ?? ""))),
            ])
        }
        return text + table.rendered(self.pageStyle)
    }

    /// Counts the trials of each kind, and separately those that tested nothing.
    private func kinds(of trials: [RunReport.Trial]) -> String {
        var table = ReportTable(indent: 4)
        for kind in RunReport.Trial.Kind.allCases {
            let own = trials.filter { $0.kind == kind }
            guard !own.isEmpty else { continue }
            let unused = own.count { $0.result == .notApplicable }
            table.addRow([
                .number("\(own.count - unused)"), .plain(kind.rawValue),
                .dim(kind.summary + (unused > 0 ? " (\(unused) not applicable)" : "")),
            ])
        }
        return table.rendered(self.pageStyle)
    }

    // MARK: Layout

    private var pageStyle: TextStyle {
        TextStyle(isColored: self.style.isColored, width: self.style.pageWidth)
    }

    /// Escapes text and wraps it, also within a word, because a JSON value has no spaces.
    private func wrap(_ text: String, as cell: (String) -> TableCell = TableCell.plain, indent: Int)
        -> String
    {
        var table = ReportTable(indent: indent)
        table.addRow([cell(Self.escape(text))])
        return table.rendered(self.pageStyle)
    }

    private static func escape(_ text: String) -> String {
        TextEscaper.escapeForTerminal(text, max: 4_000)
    }

    /// Escapes texts, and pads or truncates them to one width.
    private static func align(_ texts: [String], widthMax: Int) -> [String] {
        let cells = texts.map { TerminalText.truncated(self.escape($0), to: widthMax) }
        let widths = cells.map { TerminalText.displayWidth(of: $0) }
        let width = widths.max() ?? 0
        return zip(cells, widths).map { $0 + String(repeating: " ", count: width - $1) }
    }
}
