import CommandKit
import Primitives

/// A price changes, and some still read the old one for a while.
@MainLoop final class StaleRead: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "stale-read",
        title: "A stale read",
        summary: "a price changes in Virginia; who still reads the old one?",
        opening: "A ring costs 10 in both regions. Virginia changes the price.",
        scenery: Scenery(nodes: 3, number: "price"),
        next: [
            ("up --detach", "three regions"),
            ("fault slow us-east-1 eu-west-1 --latency 1s", "slow one link"),
            ("lag", "replication lag"),
        ]
    )

    private var virginia: [PriceReader] = []
    private var ireland: [PriceReader] = []
    private var price = 10
    /// When the price was last acknowledged.
    private var changedAt: Nanoseconds = 0

    func play(on stage: Stage) async throws(ClusterError) {
        try await stage.virginia.set("ring", to: self.price)
        try await stage.wait(until: "Ireland has the price") {
            await stage.ireland.read("ring") == self.price
        }
        self.virginia = [PriceReader("strong read", stage.virginia, isStrong: true)]
        self.ireland = [PriceReader("strong read", stage.ireland, isStrong: true)]
        await stage.still()

        await stage.scene("The ring now costs 12. Both regions keep reading as fast as they can.")
        try await self.change(to: 12, at: stage.virginia, stage)
        try await self.waitForNews(stage)
        // On a busy machine the first read may come late; then all of it happens again.
        for _ in 0..<5 where !self.ireland[0].hasReadOld {
            for price in [10, 12] {
                try await self.change(to: price, at: stage.virginia, stage)
                try await self.waitForNews(stage)
            }
        }
        let delay = Figures.duration(self.ireland[0].delay ?? 0)
        await stage.say(
            self.ireland[0].hasReadOld
                ? "Ireland read the old price for \(delay): that is the replication lag."
                : "This machine is too busy to read while the new price is on its way."
        )

        // Of the three copies in Virginia one learns of the price late. Who asks the leader itself
        // is not held up by that.
        let leader = try await stage.leaders(in: stage.virginia)[0].node
        let follower = leader == "us-east-1-b" ? "us-east-1-c" : "us-east-1-b"
        let (first, late) = (stage.customer(at: leader), stage.customer(at: follower))
        self.virginia = [
            PriceReader("strong read", first, isStrong: true),
            PriceReader("eventual read", late, isStrong: false),
        ]
        self.ireland.append(PriceReader("eventual read", stage.ireland, isStrong: false))
        await stage.scene("The price is 15, in slow motion: 2 s to Ireland, 1 s within Virginia.")
        try await stage.run("fault slow us-east-1 eu-west-1 --latency 2s --one-way")
        try await stage.run("fault slow \(leader) \(follower) --latency 1s --one-way")
        try await self.change(to: 15, at: first, stage)
        await stage.still(then: "A moment later:")
        try await self.waitForNews(stage)
        await stage.say(
            "A strongly consistent read in the region that wrote is never stale. Any other read "
                + "can be, even a strongly consistent read in another region."
        )
    }

    private func change(
        to price: Int,
        at customer: Customer,
        _ stage: Stage
    ) async throws(ClusterError) {
        try await customer.set("ring", to: price)
        self.price = price
        self.changedAt = stage.now
        for reader in self.virginia + self.ireland { reader.begin() }
    }

    private func waitForNews(_ stage: Stage) async throws(ClusterError) {
        try await stage.wait(until: "every reader sees the new price") {
            await self.look(stage)
            return (self.virginia + self.ireland).allSatisfy { $0.delay != nil }
        }
    }

    /// Everybody reads once.
    private func look(_ stage: Stage) async {
        for reader in self.virginia + self.ireland {
            let askedAt = stage.now
            let price = await reader.customer.read("ring", strongly: reader.isStrong)
            // An answer to an earlier question says nothing of the new price.
            guard askedAt >= self.changedAt else { continue }
            reader.hears(price, isNew: price == self.price, after: stage.now - self.changedAt)
        }
    }

    func picture(_ stage: Stage) async -> Picture {
        await self.look(stage)
        return await stage.picture(self.virginia.map(\.row), self.ireland.map(\.row))
    }
}

/// Somebody who asks for the price again and again.
private final class PriceReader {
    let customer: Customer
    let isStrong: Bool
    private let label: String
    private var price: Int?
    private var isOld = false
    /// Since the price changed; before that, nothing can be old.
    private var isWatching = false
    private(set) var hasReadOld = false
    /// How long after the change the new price was read.
    private(set) var delay: Nanoseconds?

    init(_ label: String, _ customer: Customer, isStrong: Bool) {
        self.label = label
        self.customer = customer
        self.isStrong = isStrong
    }

    /// The price has changed.
    func begin() {
        self.isWatching = true
        self.hasReadOld = false
        self.delay = nil
    }

    func hears(_ price: Int?, isNew: Bool, after time: Nanoseconds) {
        self.price = price
        self.isOld = !isNew
        if isNew { self.delay = self.delay ?? time } else { self.hasReadOld = true }
    }

    var row: Picture.Row {
        var row = Picture.Row(self.label, self.price)
        guard self.isWatching else { return row }
        if self.isOld {
            row.remark = .bad("old")
        } else if !self.hasReadOld {
            row.remark = .good("never old")
        } else if let delay = self.delay {
            // There is no room for "998.5 ms".
            let isWide = (.milliseconds(99) ..< .seconds(1)).contains(delay)
            let time = isWide ? Figures.seconds(delay) : Figures.duration(delay)
            row.remark = .plain("old \(time)")
        }
        return row
    }
}
