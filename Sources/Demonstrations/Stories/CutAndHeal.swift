import CommandKit

/// Two regions take orders while they are cut; each order is an item of its own, and none is lost.
@FleetLoop final class CutAndHeal: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "cut-and-heal",
        title: "Cut and heal",
        summary: "the line is cut, both sides take orders, and nothing is lost",
        opening: "Two regions take orders; each order is an item of its own.",
        scenery: Scenery(number: "rings"),
        next: [
            ("run cut-and-heal", "measured"),
            ("up --detach", "three regions"),
            ("fault partition us-east-1 eu-west-1 --for 30s", "now write to both"),
            ("lag", "what waits"),
            ("diff --wait 40s", "equal again?"),
        ]
    )

    /// Orders that were acknowledged.
    private var virginia = 0
    private var ireland = 0

    func play(on stage: Stage) async throws(ClusterError) {
        try await self.takeOrders(virginia: 5, ireland: 3, stage)
        try await stage.waitForOrders(self.virginia + self.ireland)
        await stage.still()

        await stage.scene("We cut the line. Both sides take orders, each alone.")
        try await stage.run("fault partition us-east-1 eu-west-1")
        try await self.takeOrders(virginia: 12, ireland: 8, stage)
        await stage.say("Neither knows the other's. What it has for the other waits on its disk.")

        await stage.scene("We heal the line.")
        try await stage.run("heal --all")
        try await stage.waitForOrders(self.virginia + self.ireland)
        await stage.say("All \(self.virginia + self.ireland) orders are on both sides.")

        await stage.scene("Is that so? Atoll compares every item.", showsRegions: false)
        try await stage.run("diff --wait 10s", showing: 2)
        await stage.say(
            "Nothing was lost, because no item was written on both sides. Where one is: atoll demo "
                + "lost-update."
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
            [Picture.Row("taken here", self.virginia), Picture.Row("orders known", left)],
            [Picture.Row("taken here", self.ireland), Picture.Row("orders known", right)],
            withQueues: true
        )
    }
}
