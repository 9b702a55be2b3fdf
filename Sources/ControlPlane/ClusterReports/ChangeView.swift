public import CommandKit
public import ControlAPI

/// Renders a plan for a membership change.
extension TopologyChangePreview {
    /// Renders the differences and the planned moves.
    public func render(_ style: TextStyle) -> String {
        guard !self.differences.isEmpty else { return "" }
        var table = ReportTable(indent: 2, headings: ["what", "current", "desired", ""])
        for row in self.differences {
            table.addRow([.plain(row.what), .plain(row.now), .plain(row.wished), .dim(row.steps)])
        }
        let moves = self.moves.filter { $0.replicas != 0 }.map {
            "  \($0.region): \($0.formatReplicaShare($0.byRing)) will move; \($0.idealText)\n"
        }
        return table.rendered(style) + moves.joined()
    }

    public func rejectionText(_ style: TextStyle) -> String {
        self.refusals.map { style.red("rejected: ") + "\($0.reason)\n  \($0.wayOut)\n" }.joined()
    }
}

extension TopologyChangeStatus.ReplicaMoveCounts {
    /// `12 of 48 replicas (25 %)`.
    fileprivate func formatReplicaShare(_ count: Int) -> String {
        let all = self.replicas
        let percent = all == 0 ? "" : " (\((100 * count + all / 2) / all) %)"
        return "\(count) of \(DisplayFormat.pluralize(all, "replica"))" + percent
    }

    fileprivate var idealText: String { "an even distribution would move \(self.ideal)" }
}

/// Renders a membership change.
extension TopologyChangeStatus {
    public var progressText: String {
        guard self.state != "proving" else { return "verifying the result" }
        return self.progress.isEmpty ? "beginning" : self.progress.joined(separator: "; ")
    }

    /// The lines of `atoll status`; empty once the change has ended.
    public func renderProgress(_ style: TextStyle) -> String {
        guard self.isInProgress else { return "" }
        return style.yellow("in progress: ") + "\(self.title); \(self.progressText)\n"
            + self.waitsFor.map { "  waiting for \($0)\n" }.joined()
    }

    /// How the change ended, in a few words.
    public func renderOutcome(_ style: TextStyle) -> String {
        let time = DisplayFormat.duration(self.elapsedMs * 1_000_000)
        switch self.state {
        case "done": return style.green("done") + " in \(time)"
        case "unproved": return style.yellow("done in \(time), but not fully verified")
        default: return style.red("aborted") + " after \(time)"
        }
    }

    /// The full report of a change that has ended.
    public func renderFinalReport(_ style: TextStyle) -> String {
        var text = self.failures.map { "  " + style.red($0) + "\n" }.joined()
        for moves in self.moves where moves.replicas != 0 {
            text += "  \(self.formatMoves(moves))\n"
        }
        var table = ReportTable(
            indent: 2,
            headings: ["node", "replicas before", "now", "leads", ""]
        )
        for node in self.nodes {
            table.addRow([
                .plain(node.name), .count(node.before), .count(node.replicas), .count(node.leads),
                .dim(node.standing == "gone" ? "removed" : node.before == nil ? "added" : ""),
            ])
        }
        if !self.nodes.isEmpty { text += "\n" + table.rendered(style) + "\n" }
        for proof in self.proof {
            text +=
                "  \(proof.ok ? style.green("✓") : style.red("✗")) \(proof.what): \(proof.after)"
            text += proof.ok ? "\n" : "; expected: \(proof.expected)\n"
        }
        return text + "\(self.title): \(self.renderOutcome(style))\n"
    }

    private func formatMoves(_ moves: ReplicaMoveCounts) -> String {
        let text =
            "\(moves.region): \(moves.formatReplicaShare(moves.moved)) moved, "
            + "\(DisplayFormat.bytes(moves.bytes))"
        guard !self.resumed else { return text + ", since the cluster started" }
        return text + "; planned: \(moves.byRing), \(moves.idealText)"
            + (moves.undone == 0
                ? "" : "; \(DisplayFormat.pluralize(moves.undone, "move")) rolled back")
    }
}
