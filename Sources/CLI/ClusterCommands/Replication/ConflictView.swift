import ClusterReports
import CommandKit
public import ControlAPI
import JSON
import LabKit
import RunReports
import UserText

/// Renders the output of `atoll conflicts`: a list, or the details of one conflict.
public struct ConflictView {
    public typealias Conflict = SupervisorAPI.WriteConflictInfo

    let style: TextStyle

    /// Lists the first `limit` conflicts, then the causes, which stay visible above the prompt.
    func renderList(
        _ report: SupervisorAPI.WriteConflictList,
        limit: Int,
        table name: String?,
        causes: SupervisorAPI.ConflictCauses,
        clusterOption: String
    ) -> String {
        let conflicts = report.conflicts.prefix(limit)
        let name = name.map { TextEscaper.escapeForTerminal($0, max: 255) }
        let total = report.available ?? report.total
        guard total > 0 else {
            guard report.total == 0 else { return self.renderCaveats(report) }
            let isSure = report.silent.isEmpty && report.caveats == nil
            return "no write " + (name.map { "to \($0) " } ?? "")
                + (isSure ? "has" : "is known to have")
                + " lost to another region's write\n" + self.renderCaveats(report)
        }
        var table = ReportTable(
            headings: ["id", "when", "table", "key", "won", "lost", "margin", ""],
            shrinking: [
                .shorten("won", to: 24), .shorten("lost", to: 24), .drop("margin"),
                .shorten("won", to: 16), .shorten("lost", to: 16), .shorten("key", to: 12),
                .drop("table"),
            ]
        )
        for conflict in conflicts {
            table.addRow([
                .plain(conflict.id),
                .plain(LocalTimeFormat.localTime(conflict.decidedAtNs)),
                .plain(conflict.table), .plain(AttributeFormatter.formatKey(conflict.key)),
                .plain(Self.summarizeWrite(of: conflict, won: true)),
                .plain(Self.summarizeWrite(of: conflict, won: false)),
                .number(Self.formatTimestampGap(conflict)),
                .warning(self.listNote(conflict)),
            ])
        }
        var text = table.rendered(self.style)
        if total > conflicts.count {
            text += "\(conflicts.count) of \(total); more: atoll conflicts --limit \(total)"
            text += name.map { " --table \(TextEscaper.quoteForShell($0))" } ?? ""
            text += clusterOption + "\n"
        }
        if let id = conflicts.first?.id {
            text += self.style.dim("details: atoll conflicts \(id)\(clusterOption)\n")
        }
        if !causes.causes.isEmpty { text += "\n" + self.style.bold("By cause") + "\n" }
        text += LostWriteCauseView.render(
            causes.causes.prefix(20).compactMap { try? $0.decoded(as: RunReport.LossCause.self) }[
                ...
            ],
            total: causes.causeCount,
            indent: 0,
            style: self.style
        )
        if let count = causes.discarded, count > 0 {
            text += "conflicts discarded " + (causes.isDiscardedExact ? "" : "at least ")
            text += DisplayFormat.pluralize(count, "acknowledged version") + "\n"
        }
        text += causes.notes.map {
            self.style.dim(TextEscaper.escapeForTerminal($0, max: 500)) + "\n"
        }.joined()
        return text + self.renderCaveats(report)
    }

    private func listNote(_ conflict: Conflict) -> String {
        guard conflict.uncertainty == nil else { return "uncertain" }
        return Self.clockSkewNote(conflict) ?? Self.tornTransactionNote(conflict)
            ?? (conflict.hasEqualItems ? "equal items" : "")
    }

    /// Explains why the list may be incomplete.
    private func renderCaveats(_ report: SupervisorAPI.WriteConflictList) -> String {
        var text = ""
        let unlisted = report.total - (report.available ?? report.total)
        if unlisted > 0 {
            text += report.isTotalEstimated == true ? "about " : ""
            text += "\(DisplayFormat.pluralize(report.total, "conflict")) in total, "
            text += "\(unlisted) without details\n"
        }
        if report.forgotten {
            text += "older details were dropped: a partition keeps its latest 16,384 conflicts, "
            text += "until stream-retention after it splits or merges\n"
        }
        for caveat in report.caveats ?? [] {
            text += self.style.yellow(TextEscaper.escapeForTerminal(caveat, max: 500)) + "\n"
        }
        let silent = report.silent
        if !silent.isEmpty {
            let regions = silent.joined(separator: ", ")
            text +=
                self.style.yellow("\(regions) does not respond or has partitions without a leader")
                + ": conflicts recorded only there are not listed\n"
        }
        return text
    }

    // MARK: One conflict

    func renderDetails(_ conflict: Conflict) -> String {
        let regions = conflict.decidedIn
        var text = self.style.bold(conflict.id)
        text += " \(conflict.table) \(AttributeFormatter.formatKey(conflict.key))\n"
        if let reason = conflict.uncertainty {
            text += "  " + self.style.yellow("uncertain: \(reason)") + "\n"
        } else if conflict.relation == "concurrent" {
            text += "  the writes were concurrent; the later timestamp won\n"
        } else {
            text += "  the losing write came later, but clock skew gave it the earlier timestamp\n"
        }
        text += "  resolved \(LocalTimeFormat.localTime(conflict.decidedAtNs)) in "
        text += regions.joined(separator: ", ") + ", margin \(Self.formatTimestampGap(conflict))\n"
        for note in [Self.clockSkewNote(conflict), Self.tornTransactionNote(conflict)] {
            if let note { text += "  " + self.style.yellow(note) + "\n" }
        }
        return text + self.renderWrite(title: "won", write: conflict.winner)
            + self.renderWrite(title: "lost", write: conflict.loser)
    }

    private func renderWrite(title: String, write side: NodeAPI.WriteConflictInfo.Write) -> String {
        let time = side.time
        var text = "\n\(title): \(side.region), timestamp "
        text += LocalTimeFormat.localTime(UInt64(time) ?? 0) + self.style.dim(" (\(time))") + "\n"
        switch side.kind {
        case "delete": return text + "  a deletion\n"
        case "put":
            let lines = (side.item ?? .null).prettyPrinted().split(separator: "\n")
            return text
                + lines.map { "  \(TextEscaper.escapeForTerminal(String($0), max: .max))\n" }
                .joined()
        case "unknown": return text + "  not recorded by the release that stored this conflict\n"
        default: return text + "  an item too large for the conflict log\n"
        }
    }

    // MARK: Parts

    /// Returns the region and its differing attributes: `us-east-1 a=1 b=0`.
    ///
    /// Equal items show their numbers first, because two increments can have the same result.
    private static func summarizeWrite(of conflict: Conflict, won: Bool) -> String {
        let side = won ? conflict.winner : conflict.loser
        let region = side.region
        switch side.kind {
        case "delete": return "\(region) deleted it"
        case "unknown": return region
        case "put": break
        default: return "\(region) wrote a large item"
        }
        var values = conflict.differences.map {
            (name: $0.attribute, own: won ? $0.won : $0.lost, other: won ? $0.lost : $0.won)
        }
        if conflict.hasEqualItems {
            let members = side.item?.members ?? []
            values =
                (members.filter { $0.value["N"] != nil } + members.filter { $0.value["N"] == nil })
                .map { ($0.name, $0.value, .null) }
        }
        values.removeAll { conflict.key[$0.name] != nil }
        guard !values.isEmpty else { return "\(region) wrote only the key" }
        let shown = values.prefix(3).map { name, own, other in
            let name = TextEscaper.escapeForTerminal(name, max: 40)
            return own == .null
                ? "no \(name)" : "\(name)=\(AttributeFormatter.formatValue(own, comparedTo: other))"
        }
        let more = values.count - shown.count
        return ([region] + shown + (more > 0 ? ["+\(more)"] : [])).joined(separator: " ")
    }

    private static func formatTimestampGap(_ conflict: Conflict) -> String {
        let margin = conflict.marginNs
        guard margin > 0 else { return "tie" }
        return margin < 1_000 ? "\(margin) ns" : DisplayFormat.duration(margin)
    }

    /// `1 of 2 writes of a transaction`: last-writer-wins kept the others.
    private static func tornTransactionNote(_ conflict: Conflict) -> String? {
        guard let transaction = conflict.loser.transaction, let lost = transaction.lost,
            lost < transaction.writes
        else { return nil }
        return "\(lost) of \(transaction.writes) writes of a transaction"
    }

    private static let nodesMax = 3

    /// Describes the clock skew, if any: `clock of eu-west-1 5.0 s ahead`.
    public static func clockSkewNote(_ conflict: Conflict) -> String? {
        guard let clock = conflict.wrongClock else { return nil }
        let lead = clock.leadNs
        let least = clock.isLeast ? "≥ " : ""
        let span = least + DisplayFormat.duration(UInt64(lead.magnitude))
        guard let region = clock.region else {
            return "timestamp \(span) ahead: clock skew on an unknown node"
        }
        let nodes = clock.nodes
        let owner = nodes.isEmpty ? region : NameListFormatter.format(nodes, max: self.nodesMax)
        return "clock of \(owner) \(span) " + (lead > 0 ? "ahead" : "behind")
    }
}
