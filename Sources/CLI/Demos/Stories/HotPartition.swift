import CommandKit
import Primitives

/// One item takes all writes and is throttled; spread over several, the same writes flow.
@MainLoop final class HotPartition: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "hot-partition",
        title: "A hot partition",
        summary: "writes to one key are throttled; write sharding fixes it",
        opening: "A show counts votes in an on-demand table. Limits are scaled to 1% here: a "
            + "partition accepts 10 writes per second, not 1,000.",
        scenery: Scenery(number: "votes", partitions: 8, settings: ["capacity: x0.01"]),
        next: [
            ("up --detach", "three regions; for limits, use the topology throttled"),
            ("capacity", "consumed capacity and throttled requests"),
        ]
    )

    private static let shards = 10
    /// Twice what a partition takes, and half of what the table does.
    private static let voteEvery: UInt64 = 50
    /// Reads have their capacity, too.
    private static let readEvery: Nanoseconds = .milliseconds(300)

    /// Of all scenes; `taken` and `refused` are of the present one.
    private var total = 0
    private var taken = 0
    private var refused = 0
    private var reason = ""
    private var sums: [Int?] = [0, 0]
    private var readAt: Nanoseconds = 0

    func play(on stage: Stage) async throws(ClusterError) {
        await stage.scene("20 votes a second come in, all for one item: \"song\".")
        try await self.vote(stage, until: "votes are throttled", { self.refused == 15 }) { _ in
            "song"
        }
        await stage.say("The table could take twice as many, but one key lives in one partition:")
        await stage.say(self.reason)

        await stage.scene("Atoll identifies the hot key.", showsRegions: false)
        try await stage.run("capacity shop --region us-east-1", showing: Self.essence)

        await stage.scene("The same votes go to ten items in turn: \"song#0\" to \"song#9\".")
        // The hot partition's bucket is empty, and would refuse the first vote that comes to it.
        await stage.rest(milliseconds: 200)
        (self.taken, self.refused) = (0, 0)
        try await self.vote(stage, until: "50 votes are accepted", { self.taken == 50 }) {
            "song#\($0 % Self.shards)"
        }
        await stage.say(
            (self.refused == 0 ? "None was throttled" : "Fewer were throttled")
                + ": the items are spread over several partitions. This is write sharding. The "
                + "cost is that readers must sum the shards."
        )
    }

    /// Of what `atoll capacity` prints: the table's figures, why it refused, and its keys.
    private nonisolated static func essence(of lines: [String]) -> [String] {
        let table = lines.drop { !$0.hasPrefix("table") }.prefix { !$0.hasPrefix("  partition") }
        let keys = lines.drop { !$0.hasPrefix("  key") }.prefix(2)
        return table + ["  …"] + keys
    }

    /// One after the other, so that a machine that stalls makes no burst; then Ireland has all.
    private func vote(
        _ stage: Stage,
        until what: String,
        _ isEnough: () -> Bool,
        for item: (Int) -> String
    ) async throws(ClusterError) {
        let deadline = stage.now + .seconds(30)
        while !isEnough() {
            guard stage.now < deadline else {
                throw ClusterError(
                    "timed out waiting until \(what)",
                    hint: "This machine may be busy."
                )
            }
            let begun = stage.now
            if let reason = try await stage.virginia.offer(1, to: item(self.taken + self.refused)) {
                self.refused += 1
                self.reason = reason
            } else {
                self.taken += 1
                self.total += 1
            }
            let spent = (stage.now - begun) / 1_000_000
            await stage.rest(milliseconds: Self.voteEvery - min(spent, Self.voteEvery))
        }
        try await stage.wait(until: "both regions have every vote") {
            await self.read(stage)
            return self.sums.allSatisfy { $0 == self.total }
        }
    }

    private func read(_ stage: Stage) async {
        guard stage.now > self.readAt + Self.readEvery else { return }
        self.readAt = stage.now
        self.sums = [await stage.virginia.sum(), await stage.ireland.sum()]
    }

    func picture(_ stage: Stage) async -> Picture {
        await self.read(stage)
        return await stage.picture(
            [
                .init("all votes", self.sums[0]), .init("accepted", self.taken),
                .init("rejected", self.refused, self.refused > 0 ? .bad("throttled") : nil),
            ],
            [.init("all votes", self.sums[1])]
        )
    }
}
