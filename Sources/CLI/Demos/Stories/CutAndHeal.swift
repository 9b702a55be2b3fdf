import CommandKit

/// Two regions take orders while they are cut; each order is an item of its own, and none is lost.
@MainLoop final class CutAndHeal: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "cut-and-heal",
        title: "Cut and heal",
        summary: "the link is cut, both sides take orders, and nothing is lost",
        opening: "Two regions take orders; each order is a separate item.",
        scenery: Scenery(number: "rings"),
        next: [
            ("run cut-and-heal", "as an experiment"),
            ("up --detach", "three regions"),
            ("fault partition us-east-1 eu-west-1 --for 30s", "now write to both"),
            ("lag", "see pending writes"),
            ("diff --wait 40s", "check convergence"),
        ]
    )

    /// Orders that were acknowledged.
    private var virginia = 0
    private var ireland = 0

    func play(on stage: Stage) async throws(ClusterError) {
        try await self.takeOrders(virginia: 5, ireland: 3, stage)
        try await stage.waitForOrders(self.virginia + self.ireland)
        await stage.still()

        await stage.scene("We cut the link. Both regions keep taking orders.")
        try await stage.run("fault partition us-east-1 eu-west-1")
        try await self.takeOrders(virginia: 12, ireland: 8, stage)
        await stage.say("Neither region sees the other's new orders. They are queued on disk.")

        await stage.scene("We heal the link.")
        try await stage.run("heal --all")
        try await stage.waitForOrders(self.virginia + self.ireland)
        await stage.say("All \(self.virginia + self.ireland) orders are on both sides.")

        await stage.scene("To verify that, Atoll compares every item.", showsRegions: false)
        try await stage.run("diff --wait 10s", showing: 2)
        await stage.say(
            "Nothing was lost, because no item was written on both sides. To see a conflict: "
                + "atoll demo lost-update."
        )
    }

    /// In turns, so that people can follow.
    private func takeOrders(
        virginia: Int,
        ireland: Int,
        _ stage: Stage
    ) async throws(ClusterError) {
        for turn in 0..<max(virginia, ireland) {
            if turn < virginia {
                try await stage.virginia.set("virginia-\(self.virginia)", to: 1)
                self.virginia += 1
            }
            if turn < ireland {
                try await stage.ireland.set("ireland-\(self.ireland)", to: 1)
                self.ireland += 1
            }
            await stage.pause(milliseconds: 250)
        }
    }

    func picture(_ stage: Stage) async -> Picture {
        let (left, right) = (await stage.virginia.count(), await stage.ireland.count())
        return await stage.picture(
            [Picture.Row("orders taken", self.virginia), Picture.Row("orders known", left)],
            [Picture.Row("orders taken", self.ireland), Picture.Row("orders known", right)],
            withQueues: true
        )
    }
}
