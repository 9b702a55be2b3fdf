import CommandKit
import Experiments

/// A bad write is in every region at once; a restore brings back what was, and not what came since.
@MainLoop final class BadDeploy: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "bad-deploy",
        title: "A bad deployment",
        summary: "a bad write replicates; recover with a point-in-time restore",
        opening:
            "Two regions take orders for one ring each. Point-in-time recovery (PITR) is enabled.",
        scenery: Scenery(number: "rings"),
        next: [
            ("run bad-deploy", "as an experiment"),
            ("up --detach", "or with your tables"),
            ("backup on TABLE", "enable PITR"),
            ("backup restore TABLE --to 10:42:07", "restore to a point in time"),
        ]
    )

    private static let restored = Customer.table + "-restored"

    private let orders = Orders()
    /// The one that pictures show.
    private var table = Customer.table

    func play(on stage: Stage) async throws(ClusterError) {
        try await stage.run("backup on \(Customer.table)")
        try await self.orders.take(12, in: [Customer.table], stage)
        await stage.still()

        await stage.scene("A bad deployment in Virginia sets every order to 0 rings.")
        // The time is typed in milliseconds, and must not be before the last order.
        await stage.rest(milliseconds: 2)
        let now = TimeText.now
        let moment = TimeText.moment(now, now: now)
        let spread = try await self.spoil(stage)
        await stage.say(
            "Ireland had every bad write \(Figures.duration(spread)) after the last one. A "
                + "replica is not a backup."
        )

        await stage.scene("The bug goes unnoticed, and more orders arrive.")
        try await self.orders.take(6, in: [Customer.table], stage)

        await stage.scene("We restore the table to a time just before the deployment.")
        var start = stage.now
        try await stage.run("backup restore \(Customer.table) --to \(moment)")
        let restore = stage.now - start
        self.table = Self.restored
        await stage.say(
            "That took \(Figures.duration(restore)); on AWS it is minutes to hours. "
                + "\(Self.restored) is a new table, and only Virginia has it."
        )

        await stage.scene("We add the replica in Ireland again.")
        start = stage.now
        _ = try await stage.work().replicate(Self.restored)
        let global = restore + stage.now - start
        let kept = try await stage.work().scan(Self.restored).count
        await stage.say(
            "The table is a global table again after \(Figures.duration(global)). But "
                + "\(self.orders.count - kept) of \(self.orders.count) orders arrived after the "
                + "restore time: switching now would lose them."
        )

        await stage.scene("The old table still has them. We copy what the new one lacks.")
        let copied = try await stage.work().copy(Customer.table, to: Self.restored)
        try await stage.wait(until: "Ireland has every ring") {
            await stage.ireland.using(Self.restored).sum() == self.orders.count
        }
        await stage.say(
            "\(copied) orders copied. That was enough because they were new items. A valid "
                + "update to a corrupted item would need manual repair."
        )
    }

    /// - Returns: how long Ireland took for it.
    private func spoil(_ stage: Stage) async throws(ClusterError) -> UInt64 {
        for number in 0..<self.orders.count {
            await stage.pause(milliseconds: 100)
            try await stage.virginia.set(Orders.id(number), to: 0)
        }
        let end = stage.now
        try await stage.wait(until: "Ireland has the bad writes") { await stage.ireland.sum() == 0 }
        return stage.now - end
    }

    func picture(_ stage: Stage) async -> Picture {
        await stage.picture(await self.rows(of: stage.virginia), await self.rows(of: stage.ireland))
    }

    private func rows(of region: Customer) async -> [Picture.Row] {
        let customer = region.using(self.table)
        guard let count = await customer.count(), let rings = await customer.sum() else {
            return [Picture.Row("orders", nil, .bad("no such table")), Picture.Row("rings", nil)]
        }
        return [
            Picture.Row("orders", count, .plain(self.table)),
            Picture.Row("rings", rings, rings < count ? .bad("\(count - rings) corrupted") : nil),
        ]
    }
}
