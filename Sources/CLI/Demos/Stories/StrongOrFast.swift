import CommandKit
import Experiments
import JSON

/// One experiment on both kinds of global table.
@MainLoop final class StrongOrFast: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "strong-or-fast",
        title: "Strong or fast",
        summary: "the same load with strong (MRSC) and eventual (MREC) consistency",
        opening: "Clients in three regions write the same items, and read them with strongly "
            + "consistent reads. For four seconds Ireland is cut off. We do that twice, on "
            + "real clusters of nine nodes.",
        next: [
            ("run strong-or-fast", "the same, with its verdict"),
            ("run strong-or-fast --seeds 1..20", "twenty times, in virtual time"),
            ("replay strong-or-fast-strong", "then watch one of them"),
        ]
    )

    func play(on stage: Stage) async throws(ClusterError) {
        let name = Self.playbill.name
        await stage.scene(
            "First, eventual consistency (MREC): each region responds on its own.",
            showsRegions: false
        )
        let eventual = try await stage.report(of: name, on: .eventual)
        await stage.say(Self.story(of: eventual))

        await stage.scene(
            "Now strong consistency (MRSC): a write waits for a second region.",
            showsRegions: false
        )
        let strong = try await stage.report(of: name, on: .strong)
        await stage.say(Self.story(of: strong))

        await stage.scene("Side by side.", showsRegions: false)
        try await stage.keep(
            SideBySide(name: name, reports: [eventual, strong], line: "atoll run \(name)")
        )
        await stage.say(
            "The MRSC table never returns stale data to a strongly consistent read: use it for a "
                + "balance, a lock or the last seat. The MREC table stays available in a region "
                + "that is cut off."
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
            return "This run did not establish linearizability across regions; see its report."
        }
        let write = account.list("regions").last?["write"]?.string ?? ""
        return "No read missed a write, anywhere. The price: a write in Ireland took \(write)."
    }

    func picture(_ stage: Stage) async -> Picture { await stage.picture([], []) }
}
