public import CommandKit
public import JSON

/// Plans and changes for people.
public struct ChangeView {
    public let json: JSONValue
    public let style: TextStyle

    public init(json: JSONValue, style: TextStyle) {
        self.json = json
        self.style = style
    }

    // MARK: Of a plan

    /// What differs, and what would move.
    public var plan: String {
        let differences = self.json.list("differences")
        guard !differences.isEmpty else { return "" }
        var table = ReportTable(indent: 2, headings: ["what", "current", "desired", ""])
        for row in differences {
            table.row(
                ["what", "now", "wished"].map { .plain(row[$0]?.string ?? "") }
                    + [.dim(row["steps"]?.string ?? "")]
            )
        }
        let moves = self.json.list("moves").filter { $0["replicas"] != 0 }.map { moves in
            "  \(moves["region"]?.string ?? "?"): \(Self.share(moves["byRing"], moves)) will "
                + "move; \(Self.ideal(moves))\n"
        }
        return table.rendered(self.style) + moves.joined()
    }

    /// Every reason against a plan, each with its way out.
    public var refusals: String {
        self.json.list("refusals").map { refusal in
            self.style.red("rejected: ") + (refusal["reason"]?.string ?? "") + "\n  "
                + (refusal["wayOut"]?.string ?? "") + "\n"
        }.joined()
    }

    /// `12 of 48 replicas (25 %)`.
    private static func share(_ count: JSONValue?, _ moves: JSONValue) -> String {
        let (count, all) = (count?.int ?? 0, moves["replicas"]?.int ?? 0)
        let percent = all == 0 ? "" : " (\((100 * count + all / 2) / all) %)"
        return "\(count) of \(Figures.count(all, "replica"))" + percent
    }

    private static func ideal(_ moves: JSONValue) -> String {
        "an even distribution would move \(moves["ideal"]?.int ?? 0)"
    }

    // MARK: Of a change

    /// How far one is that is under way.
    public var progress: String {
        guard self.json["state"] != "proving" else { return "verifying the result" }
        let parts = self.json.texts("progress")
        return parts.isEmpty ? "beginning" : parts.joined(separator: "; ")
    }

    /// The lines of `atoll status`; none when no change is under way.
    public var status: String {
        guard ["underWay", "proving"].contains(self.json["state"]?.string) else { return "" }
        return self.style.yellow("in progress: ") + (self.json["title"]?.string ?? "")
            + "; \(self.progress)\n"
            + self.json.texts("waitsFor").map { "  waiting for \($0)\n" }.joined()
    }

    /// How one has ended, in a few words.
    public var outcome: String {
        let time = Figures.duration((self.json["elapsedMs"]?.uint64 ?? 0) * 1_000_000)
        switch self.json["state"]?.string {
        case "done": return self.style.green("done") + " in \(time)"
        case "unproved": return self.style.yellow("done in \(time), but not fully verified")
        default: return self.style.red("aborted") + " after \(time)"
        }
    }

    /// All about one that has ended.
    public var result: String {
        var text = self.json.texts("failures").map { "  " + self.style.red($0) + "\n" }.joined()
        for moves in self.json.list("moves") where moves["replicas"] != 0 {
            text += "  " + self.text(ofMoves: moves) + "\n"
        }
        let nodes = self.json.list("nodes")
        if !nodes.isEmpty {
            var table = ReportTable(
                indent: 2,
                headings: ["node", "replicas before", "now", "leads", ""]
            )
            for node in nodes {
                let isGone = node["standing"] == "gone"
                table.row(
                    [.plain(node["name"]?.string ?? "")]
                        + ["before", "replicas", "leads"].map {
                            .number(node[$0]?.numberText ?? "–")
                        }
                        + [.dim(isGone ? "removed" : node["before"] == .null ? "added" : "")]
                )
            }
            text += "\n" + table.rendered(self.style) + "\n"
        }
        for proof in self.json.list("proof") {
            let isGood = proof["ok"]?.bool == true
            text += "  " + (isGood ? self.style.green("✓") : self.style.red("✗"))
            text += " \(proof["what"]?.string ?? ""): \(proof["after"]?.string ?? "")"
            text += isGood ? "\n" : "; expected: \(proof["expected"]?.string ?? "")\n"
        }
        return text + (self.json["title"]?.string ?? "") + ": " + self.outcome + "\n"
    }

    private func text(ofMoves moves: JSONValue) -> String {
        let bytes = Figures.bytes(moves["bytes"]?.uint64 ?? 0)
        let undone = moves["undone"]?.int ?? 0
        let region = moves["region"]?.string ?? "?"
        let text = "\(region): \(Self.share(moves["moved"], moves)) moved, \(bytes)"
        guard self.json["resumed"]?.bool != true else {
            return text + ", since the cluster started"
        }
        return text + "; planned: \(moves["byRing"]?.int ?? 0), \(Self.ideal(moves))"
            + (undone == 0 ? "" : "; \(Figures.count(undone, "move")) rolled back")
    }
}
