import CommandKit

/// A clock runs ahead, and a newer write loses to an older one; with hybrid stamps it does not.
@MainLoop final class ClockSkew: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "clock-skew",
        title: "Clock skew",
        summary: "a clock runs ahead, and a newer write loses to an older one",
        opening: "Two regions set a price, and the later write wins. Later by whose clock?",
        scenery: Scenery(number: "price", settings: ["stamps: wall"]),
        next: [
            ("run clock-skew", "as an experiment"),
            ("up --detach", "three regions"),
            ("fault clock eu-west-1 --offset +2s", "now write to both"),
            ("conflicts", "find writes lost to skew"),
        ]
    )

    /// What each region set the price to, once that was acknowledged.
    private var virginia: Int?
    private var ireland: Int?
    private var isSettled = false

    func play(on stage: Stage) async throws(ClusterError) {
        await stage.scene(
            "Ireland's clock is 2 s ahead. It sets 10. Virginia reads 10, and sets 12."
        )
        try await self.setPrices(stage)
        guard await stage.ireland.read("ring") == self.ireland else {
            return await stage.say("This time the newer price stayed. Try it again.")
        }
        await stage.say(
            "The newer price was acknowledged, then lost: the older write has a later timestamp."
        )

        await stage.scene("Atoll shows the cause.", showsRegions: false)
        try await stage.run("conflicts c1", showing: 4)
        self.virginia = nil
        self.ireland = nil
        self.isSettled = false
        try await stage.open(Self.playbill, settings: ["stamps: hybrid"])

        await stage.scene(
            "We repeat this with hybrid logical clocks, which order a write after every write "
                + "that its region has seen."
        )
        try await self.setPrices(stage)
        await stage.say(
            "12 wins despite the same clock skew. Atoll uses hybrid logical clocks unless the "
                + "topology sets \"stamps: wall\"."
        )
    }

    private func setPrices(_ stage: Stage) async throws(ClusterError) {
        try await stage.run("fault clock eu-west-1 --offset +2s")
        try await stage.ireland.set("ring", to: 10)
        self.ireland = 10
        // Whoever writes now has seen the older price.
        try await stage.wait(until: "Virginia reads Ireland's price") {
            await stage.virginia.read("ring") == 10
        }
        await stage.pause(milliseconds: 700)
        try await stage.virginia.set("ring", to: 12)
        self.virginia = 12
        try await stage.wait(until: "both regions have the same price") {
            let price = await stage.virginia.read("ring")
            return await stage.ireland.read("ring") == price
        }
        self.isSettled = true
    }

    func picture(_ stage: Stage) async -> Picture {
        let (left, right) = (await stage.virginia.read("ring"), await stage.ireland.read("ring"))
        // Virginia's was the last.
        let isLost = self.isSettled && left != self.virginia
        return await stage.picture(
            [
                Picture.Row("set to", self.virginia, isLost ? .bad("lost") : nil),
                Picture.Row("price", left),
            ],
            [Picture.Row("set to", self.ireland), Picture.Row("price", right)]
        )
    }
}
