import CommandKit

/// Two regions count in one item while they are cut; what one side counted is gone.
@MainLoop final class LostUpdate: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "lost-update",
        title: "A lost update",
        summary: "two regions count visitors in one item while the link is cut",
        opening: "Two regions count visitors in one item. Then the link between them is cut.",
        scenery: Scenery(number: "hits"),
        next: [
            ("up --detach", "three regions"),
            ("fault partition us-east-1 eu-west-1 --for 30s", "now write to both"),
            ("conflicts", "list the lost writes"),
            ("run -- npm test", "under your own tests"),
        ]
    )

    /// Visitors whose counting was acknowledged.
    private var virginia = 0
    private var ireland = 0
    private var isHealed = false

    func play(on stage: Stage) async throws(ClusterError) {
        try await stage.virginia.set("page", to: 0)
        try await stage.wait(until: "Ireland has the counter") {
            await stage.ireland.read("page") == 0
        }
        await stage.still()

        await stage.scene("We cut the link. Visitors keep arriving in both regions.")
        try await stage.run("fault partition us-east-1 eu-west-1")
        for visitor in 1...10 {
            // The last ones of both sides come at the same moment.
            if visitor > 3 {
                try await stage.ireland.add(1, to: "page")
                self.ireland += 1
            }
            try await stage.virginia.add(1, to: "page")
            self.virginia += 1
            await stage.pause(milliseconds: 250)
        }
        let all = self.virginia + self.ireland
        await stage.say("\(all) visitors arrived. Every increment was acknowledged.")

        await stage.scene("We heal the link. What will the counter show?")
        try await stage.run("heal --all")
        try await stage.wait(until: "both regions agree") {
            let counter = await stage.virginia.read("page")
            return await stage.ireland.read("page") == counter
        }
        self.isHealed = true
        let counter = await stage.virginia.read("page") ?? 0
        await stage.say(
            "\(counter), not \(all): the last writer wins and replaces the whole item. "
                + "\(all - counter) increments are lost, and no client received an error."
        )

        await stage.scene("Atoll records the write that lost the conflict.", showsRegions: false)
        try await stage.run("conflicts", showing: 2)
        await stage.say(
            "The fix: give each region its own counter item, and sum them when reading."
        )
    }

    func picture(_ stage: Stage) async -> Picture {
        let (left, right) = (await stage.virginia.read("page"), await stage.ireland.read("page"))
        return await stage.picture(
            [Picture.Row("counter", left), self.own(self.virginia, left)],
            [Picture.Row("counter", right), self.own(self.ireland, right)],
            withQueues: true
        )
    }

    /// A region's own visitors; after the healing they are lost where the counter is another's.
    private func own(_ visitors: Int, _ counter: Int?) -> Picture.Row {
        let isLost = self.isHealed && visitors != counter
        return Picture.Row("visitors", visitors, isLost ? .bad("lost") : nil)
    }
}
