import CommandKit
import Primitives

/// Money moves between two accounts at once; another region sees it gone and not yet arrived.
@MainLoop final class HalfATransaction: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "half-a-transaction",
        title: "Half a transaction",
        summary: "another region sees the debit before the credit",
        opening: "Alice has 100, and Bob has nothing. Virginia moves 40, in one transaction.",
        scenery: Scenery(nodes: 3, number: "money", partitions: 4),
        next: [
            ("up --detach", "three regions"),
            ("fault slow us-east-1 eu-west-1 --jitter 100ms", "add jitter"),
            ("transactions", "find partial reads"),
        ]
    )

    private static let accounts = ["alice", "bob"]

    /// How long Ireland had a part of the transaction, once it has all.
    private var tornFor: Nanoseconds?

    func play(on stage: Stage) async throws(ClusterError) {
        try await stage.virginia.set("alice", to: 100)
        let before = try await stage.leaders(in: stage.virginia)
        try await stage.virginia.set("bob", to: 0)
        let after = try await stage.leaders(in: stage.virginia)
        try await stage.wait(until: "Ireland has both accounts") {
            await stage.ireland.readTogether(Self.accounts) != nil
        }
        await stage.still()

        // Bob's account lies in the partition that has one item more.
        let place = zip(before, after).first { $0.items != $1.items }?.1.node ?? "us-east-1-b"
        await stage.scene(
            "We slow the link to Ireland from the node that has Bob's account.",
            showsRegions: false
        )
        try await stage.run("fault slow \(place) eu-west-1 --latency 2s --one-way")

        await stage.scene("Virginia moves 40 from Alice to Bob: both writes, or none.")
        try await stage.virginia.move(40, from: "alice", to: "bob")
        try await stage.wait(until: "Ireland has the first write") {
            await stage.ireland.readTogether(Self.accounts) != [100, 0]
        }
        let begin = stage.now
        guard await stage.ireland.readTogether(Self.accounts) != [60, 40] else {
            return await stage.say("This time Ireland got both writes at once. Try it again.")
        }
        await stage.still(then: "A moment later:")
        try await stage.wait(until: "Ireland has the whole transaction") {
            await stage.ireland.readTogether(Self.accounts) == [60, 40]
        }
        let time = stage.now - begin
        self.tornFor = time
        await stage.say(
            "For \(Figures.duration(time)) the money was missing in Ireland. A transaction is "
                + "atomic only in the region that ran it; other regions receive its writes one "
                + "by one."
        )
    }

    func picture(_ stage: Stage) async -> Picture {
        let virginia = self.rows(await stage.virginia.readTogether(Self.accounts))
        var ireland = self.rows(await stage.ireland.readTogether(Self.accounts))
        if let time = self.tornFor {
            ireland[2].remark = .plain("60 for \(Figures.duration(time))")
        }
        return await stage.picture(virginia, ireland)
    }

    private func rows(_ balances: [Int]?) -> [Picture.Row] {
        let sum = balances.map { $0.reduce(0, +) }
        let missing = 100 - (sum ?? 100)
        return [
            Picture.Row("Alice", balances?[0]), Picture.Row("Bob", balances?[1]),
            Picture.Row("sum", sum, missing == 0 ? nil : .bad("\(missing) missing")),
        ]
    }
}
