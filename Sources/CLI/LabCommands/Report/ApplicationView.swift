import CommandKit
import DNSFailover
import RunReports
import UserText

/// Renders a report's services, routes, audit and export of lost writes for a terminal.
struct ApplicationView {
    let style: TextStyle

    private static let routesMax = 5
    private static let changesMax = 4
    private static let exitsMax = 2
    private static let exportsMax = 3

    /// Returns where the calls went, their routes, and the states of the copies.
    func traffic(of report: RunReport) -> String {
        (report.router.map { self.customers(of: $0) + self.locations(of: $0) + self.routes(of: $0) }
            ?? "")
            + report.regions.map { self.copies(report.services, in: $0) }.joined()
    }

    /// Lists the routes with the most failed calls.
    private func routes(of router: RunReport.Router) -> String {
        guard !router.routes.isEmpty else { return "" }
        var table = ReportTable(
            indent: 4,
            headings: ["route", "calls", "failed", "rto", "availability", "p50", "p99"],
            shrinking: [.drop("p50"), .shorten("route", to: 24)]
        )
        for route in router.routes.sorted(by: { $0.failed > $1.failed }).prefix(Self.routesMax) {
            let name = TextEscaper.escapeForTerminal(route.route, max: 50)
            let metrics = [route.rto, route.availability, route.p50, route.p99].map(\.text)
            let texts = ["\(route.calls)", "\(route.failed)"] + metrics
            table.addRow([.plain(name)] + texts.map(TableCell.number))
        }
        let more = router.routes.count - Self.routesMax
        return table.rendered(self.style) + (more > 0 ? "    and \(more) more in the report\n" : "")
    }

    private func customers(of router: RunReport.Router) -> String {
        let shares = router.regions.filter { $0.calls > 0 }.map { "\($0.calls) to \($0.region)" }
        let moves = router.events.filter { $0.kind == .redirected }.map {
            "to \($0.region) at \(ReportView.tenths($0.at)) s"
        }
        return ReportView.line(
            "routed calls: " + (shares.isEmpty ? "none" : shares.joined(separator: ", "))
                + (moves.isEmpty ? "" : "; moved " + NameListFormatter.format(moves, max: 3))
        )
    }

    private func locations(of router: RunReport.Router) -> String {
        let flows = (router.customers ?? []).groupedInOrder(by: \.location).map { flows in
            let parts = flows.map { "\($0.calls) to \($0.region) (\($0.failed) failed)" }
            return "  from \(flows[0].location): " + parts.joined(separator: ", ")
        }
        let actions = (router.operatorActions ?? []).map {
            "the operator began to fail \($0.isFailback ? "back to" : "over from") \($0.region) "
                + "at \(ReportView.tenths($0.at)) s"
        }
        return (flows + actions).map(ReportView.line).joined()
    }

    /// Returns one line for the copies of a region that share a history.
    private func copies(_ copies: [RunReport.ServiceCopy], in region: String) -> String {
        copies.filter { $0.region == region }.groupedInOrder(by: Self.history).map { group in
            let names = group.map(\.service).joined(separator: ", ")
            return ReportView.line("\(names) in \(region): \(Self.history(of: group[0]))")
        }.joined()
    }

    private static func history(of copy: RunReport.ServiceCopy) -> String {
        let settled =
            copy.states.dropLast().filter { $0.state != .starting } + copy.states.suffix(1)
        guard let first = settled.first else { return "never started" }
        let changes = settled.dropFirst(first.state == .running ? 1 : 0).map {
            "\($0.state.rawValue) at \(ReportView.tenths($0.at)) s"
        }
        return changes.isEmpty
            ? "ran throughout" : NameListFormatter.format(changes, max: self.changesMax)
    }

    /// Returns the last output of the audit, and of the copies that ended by themselves.
    func output(of report: RunReport, includingSuccess: Bool) -> String {
        let exited = report.services.filter {
            !$0.exits.isEmpty && (includingSuccess || !$0.mayExit)
        }
        var text = ""
        for copy in exited.sorted(by: { !$0.mayExit && $1.mayExit }).prefix(Self.exitsMax) {
            let exit = copy.exits[0]
            text += ReportView.line(
                "\(copy.name) ended \(copy.exitCount > 1 ? "\(copy.exitCount) times, first " : "")"
                    + "at \(ReportView.tenths(exit.at)) s (\(exit.text)); log: \(copy.log)"
            )
            text += self.quote(exit.lastOutput, lines: copy.mayExit ? 1 : 3)
        }
        guard let audit = report.verify, includingSuccess || audit.result != .passed else {
            return text
        }
        let log = audit.result == .passed ? nil : audit.log
        text += ReportView.line("verify: \(audit.text)" + (log.map { "; log: \($0)" } ?? ""))
        let output = audit.lastOutput.split(whereSeparator: \.isNewline)
        if output.count == 1, report.reason.hasSuffix(String(output[0])) { return text }
        return text + self.quote(audit.lastOutput, lines: audit.result == .passed ? 1 : 5)
    }

    private func quote(_ output: String, lines: Int) -> String {
        output.split(whereSeparator: \.isNewline).suffix(lines).map {
            self.style.dim("    | " + TextEscaper.escapeForTerminal($0, max: 160)) + "\n"
        }.joined()
    }

    /// Lists the exports of every repetition and consistency mode.
    ///
    /// One with notes always appears.
    func exports(of report: RunReport, includingComplete: Bool) -> String {
        let all = report.parts.flatMap { $0.runs?.map(\.lostWriteExport) ?? [$0.lostWriteExport] }
        let exports = all.compactMap { $0 }.filter {
            includingComplete && $0.lines > 0 || !$0.notes.isEmpty
        }
        let more = exports.count - Self.exportsMax
        return exports.prefix(Self.exportsMax).map(self.render).joined()
            + (more > 0 ? "  and \(DisplayFormat.pluralize(more, "more export"))\n" : "")
    }

    private func render(_ export: RunReport.LossExport) -> String {
        let services = export.services.sorted { $0.key < $1.key }.map { "\($1) by \($0)" }
        var text = "exported " + DisplayFormat.pluralize(export.lost, "lost write")
        if !services.isEmpty { text += " (\(NameListFormatter.format(services, max: 3)))" }
        if export.lines > export.lost {
            text +=
                " and "
                + DisplayFormat.pluralize(export.lines - export.lost, "more discarded version")
        }
        return ReportView.line("\(text): \(export.path)")
            + export.notes.map { ReportView.line("  ! " + $0) }.joined()
    }
}
