import CommandKit

/// A query of a global secondary index misses writes that the table has acknowledged.
@MainLoop final class IndexLag: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "index-lag",
        title: "Index lag",
        summary: "a query of an index misses orders that the table has",
        opening: "The page \"My orders\" queries a global secondary index, by-customer.",
        scenery: Scenery(number: "customer", index: "by-customer"),
        next: [
            ("up --detach", "three regions"),
            ("fault pause-index orders", "your table; now write to it"),
            ("pending", "list pending index updates"),
            ("deliver --next", "apply one change"),
        ]
    )

    private static let customer = 7

    func play(on stage: Stage) async throws(ClusterError) {
        try await stage.virginia.set("ring", to: Self.customer)
        try await self.waitForIndex(in: stage.virginia, toList: 1, stage)
        try await self.waitForIndex(in: stage.ireland, toList: 1, stage)
        await stage.still()

        await stage.scene("We pause Virginia's index. The customer places two more orders there.")
        try await stage.run("fault pause-index shop by-customer --region us-east-1")
        for order in ["watch", "chain"] {
            try await stage.virginia.set(order, to: Self.customer)
            await stage.pause(milliseconds: 500)
        }
        try await self.waitForIndex(in: stage.ireland, toList: 3, stage)
        await stage.say(
            "Both writes were acknowledged, but the query in Virginia misses them and returns no "
                + "error. Each region updates its own index, so Ireland's is complete."
        )

        await stage.scene("We deliver the older of the two pending changes to the index.")
        try await stage.run("deliver --next")
        try await self.waitForIndex(in: stage.virginia, toList: 2, stage)

        await stage.scene("We end the pause, and the index catches up.")
        try await stage.run("heal --all")
        try await self.waitForIndex(in: stage.virginia, toList: 3, stage)
        await stage.say(
            "A global secondary index has no strongly consistent reads, and its lag has no upper "
                + "bound. The fix: to see your own write, read the table with ConsistentRead."
        )
    }

    private func waitForIndex(
        in client: Customer,
        toList count: Int,
        _ stage: Stage
    ) async throws(ClusterError) {
        try await stage.wait(until: "the index in \(client.region) lists \(count) orders") {
            await client.count(Self.customer, inIndex: "by-customer") == count
        }
    }

    func picture(_ stage: Stage) async -> Picture {
        await stage.picture(self.rows(stage.virginia), self.rows(stage.ireland))
    }

    private func rows(_ client: Customer) async -> [Picture.Row] {
        let stored = await client.count()
        let listed = await client.count(Self.customer, inIndex: "by-customer")
        var remark: Picture.Remark?
        if let stored, let listed, listed < stored { remark = .bad("\(stored - listed) missing") }
        return [Picture.Row("in the table", stored), Picture.Row("in the index", listed, remark)]
    }
}
