import CommandKit
import Experiments
import HTTP

/// One experiment on both kinds of global table.
@FleetLoop final class StrongOrFast: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "strong-or-fast",
        title: "Strong or fast",
        summary: "the same load on both kinds of table: never old, or never waiting",
        opening: "Clients in three regions write the same items, and read them strongly. For four "
            + "seconds Ireland is cut off. We do that twice, on real clusters of nine nodes.",
        next: [
            ("run strong-or-fast", "the same, with its verdict"),
            ("run strong-or-fast --seeds 1..20", "twenty times, in virtual time"),
            ("replay strong-or-fast-strong", "then watch one of them"),
        ]
    )

    func play(on stage: Stage) async throws(ClusterError) {
        let name = Self.playbill.name
        await stage.scene(
            "First an eventual table: each region answers by itself.",
            showsRegions: false
        )
        let eventual = try await stage.report(of: name, on: .eventual)
        await stage.say(Self.story(of: eventual))

        await stage.scene(
            "Now a strong table: a write waits until a second region has it.",
            showsRegions: false
        )
        let strong = try await stage.report(of: name, on: .strong)
        await stage.say(Self.story(of: strong))

        await stage.scene("Side by side.", showsRegions: false)
        try await stage.keep(
            SideBySide(name: name, reports: [eventual, strong], line: "atoll run \(name)")
        )
        await stage.say(
            "No table has both. Strong is for what must never be wrong, and may wait: a balance, a "
                + "lock, the last seat. Eventual is for what must always answer."
        )
    }

    /// A read that missed a write; else what it cost that none did.
    private static func story(of report: JSONValue) -> String {
        let account = report["consistency"] ?? .null
        if let example = account["example"], example != .null {
            let text = { (key: String) in example[key]?.string ?? "" }
            return "\(text("writer")) acknowledged a write. \(text("gap")) later a strongly "
                + "consistent read in \(text("reader")) returned the item as it had been before."
        }
        guard account.list("rows").first?["text"] == "yes" else {
            return "This run does not show that all regions were as one: its report tells why."
        }
        let write = account.list("regions").last?["write"]?.string ?? ""
        return "No read missed a write, anywhere. The price: a write in Ireland took \(write)."
    }

    func picture(_ stage: Stage) async -> Picture { await stage.picture([], []) }
}
