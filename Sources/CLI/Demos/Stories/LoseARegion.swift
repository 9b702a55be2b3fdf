import CommandKit

/// A region falls silent with orders that nobody else has; they come when it returns.
@MainLoop final class LoseARegion: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "lose-a-region",
        title: "Lose a region",
        summary: "a region goes silent; its unreplicated writes arrive after recovery",
        opening: "Virginia takes orders. Each one reaches Ireland a second or two later.",
        scenery: Scenery(number: "rings", settings: ["replication: {delay: 1500ms}"]),
        next: [
            ("run lose-a-region", "as an experiment"),
            ("run -- npm test", "under your own tests"),
            ("up --replication aws --detach", "or by hand"),
            ("fault region-down us-east-1 --shape silent", "no responses"),
            ("heal --all", "recover the region"),
        ]
    )

    /// Orders that were acknowledged.
    private var virginia = 0
    private var ireland = 0
    /// Virginia was made silent: pictures do not wait long for it.
    private var isSilent = false

    func play(on stage: Stage) async throws(ClusterError) {
        try await self.takeOrders(12, in: stage.virginia)
        try await stage.waitForOrders(self.virginia + self.ireland)
        await stage.still()

        await stage.scene("After eight more orders Virginia goes silent: requests get no response.")
        try await self.takeOrders(8, in: stage.virginia)
        try await stage.run("fault region-down us-east-1 --shape silent")
        self.isSilent = true
        await stage.pause(milliseconds: 1_500)
        let known = await stage.ireland.count() ?? 0
        let missing = self.virginia - known
        guard missing > 0 else {
            return await stage.say(
                "This time every order reached Ireland before the outage. Try it again."
            )
        }
        await stage.say(
            "Ireland has \(known) of \(self.virginia) acknowledged orders. The other \(missing) "
                + "are the RPO: they are lost unless Virginia recovers."
        )

        await stage.scene("Customers fail over to Ireland, which is still available.")
        for _ in 0..<5 {
            try await self.takeOrders(1, in: stage.ireland)
            await stage.pause(milliseconds: 250)
        }
        await stage.say("Resubmitting the missing orders here would create duplicates later.")

        await stage.scene("Virginia recovers.")
        try await stage.run("heal --all")
        self.isSilent = false
        try await stage.waitForOrders(self.virginia + self.ireland)
        await stage.say(
            "All \(self.virginia + self.ireland) orders are on both sides: \(missing) were "
                + "delayed, and none was lost."
        )
    }

    private func takeOrders(_ count: Int, in region: Customer) async throws(ClusterError) {
        for _ in 0..<count {
            let isFirst = region.region == "us-east-1"
            let number = isFirst ? self.virginia : self.ireland
            try await region.set("\(region.region)-\(number)", to: 1)
            if isFirst { self.virginia += 1 } else { self.ireland += 1 }
        }
    }

    func picture(_ stage: Stage) async -> Picture {
        let left = await stage.virginia.count(patience: self.isSilent ? 300 : 2_000)
        let right = await stage.ireland.count()
        return await stage.picture(
            [
                Picture.Row("orders taken", self.virginia),
                Picture.Row("orders known", left, left == nil ? .bad("no reply") : nil),
            ],
            [Picture.Row("orders taken", self.ireland), Picture.Row("orders known", right)]
        )
    }
}
