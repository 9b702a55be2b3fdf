import CommandKit
import Primitives

/// Customers fail over, and the cache there has an older price than they had set themselves.
///
/// A key may be long in coming, so that the first scenes have the five minutes that DAX begins
/// with. Only the last one has a time to live whose end people can wait for.
@MainLoop final class StaleCache: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "stale-cache",
        title: "A stale cache",
        summary: "after a failover the table has the new price, the cache the old",
        opening: "A ring costs 10. Each region reads it through its DAX cache, with a TTL of 5 "
            + "minutes.",
        scenery: Scenery(number: "price", settings: ["dax: {nodes: 1}"]),
        next: [
            ("run stale-cache", "as an experiment"),
            ("up cached --detach", "two regions with caches"),
            ("dax", "hits, misses and ages"),
            ("dax flush", "a step of your failover"),
        ]
    )

    private static let shortSeconds = 3
    /// The last that was acknowledged.
    private var price = 10
    private var isLost = false

    func play(on stage: Stage) async throws(ClusterError) {
        try await self.warm(stage)
        await stage.still()

        await stage.scene("Virginia sets 12, through its cache. Replication takes it to Ireland.")
        try await self.set(12, stage)
        guard try await self.isStale(stage) else { return await self.giveUp(stage) }
        await stage.say("Ireland's table has 12, but replication does not invalidate its cache.")

        await stage.scene("Virginia goes down. Its customers fail over to Ireland.")
        try await stage.run("fault region-down us-east-1")
        self.isLost = true
        guard try await self.isStale(stage) else { return await self.giveUp(stage) }
        await stage.say(
            "The write of 12 was acknowledged and replicated, yet customers read 10 until the "
                + "TTL expires. A strongly consistent read bypasses the cache, but consumes "
                + "table capacity."
        )

        await stage.scene("One fix is to flush the cache during failover.")
        try await stage.run("dax flush --region eu-west-1")
        try await self.waitForNews(stage)
        await stage.say("Reads return 12 at once. But every first read now goes to the table.")

        try await self.countDown(stage)
    }

    private func countDown(_ stage: Stage) async throws(ClusterError) {
        try await stage.open(
            Self.playbill,
            settings: ["dax: {nodes: 1, item-ttl: \(Self.shortSeconds)s}"]
        )
        self.isLost = false
        await stage.scene(
            "Another fix is a short TTL. We repeat the change with a TTL of \(Self.shortSeconds) "
                + "s."
        )
        // On a busy machine the time may be up before the price has arrived.
        for _ in 0..<5 {
            try await self.warm(stage)
            try await self.set(12, stage)
            guard try await self.isStale(stage) else { continue }
            let changedAt = stage.now
            await stage.still(then: "When the TTL expires:")
            try await self.waitForNews(stage)
            return await stage.say(
                "The old price was served for \(Figures.seconds(stage.now - changedAt)). The TTL "
                    + "bounds how far a cache lags behind its table."
            )
        }
        await self.giveUp(stage)
    }

    private func giveUp(_ stage: Stage) async {
        await stage.say("The TTL expired before the old price was read. Try it again.")
    }

    /// Both caches hold 10, Ireland's since just now.
    private func warm(_ stage: Stage) async throws(ClusterError) {
        try await self.set(10, stage)
        try await self.waitForNews(stage)
    }

    /// Returns when Ireland's table has it.
    private func set(_ price: Int, _ stage: Stage) async throws(ClusterError) {
        try await stage.cache(of: stage.virginia).customer.set("ring", to: price)
        self.price = price
        try await stage.wait(until: "Ireland's table has the price") {
            await stage.ireland.read("ring") == price
        }
    }

    private func isStale(_ stage: Stage) async throws(ClusterError) -> Bool {
        try await stage.cache(of: stage.ireland).customer.read("ring", strongly: false) == 10
    }

    private func waitForNews(_ stage: Stage) async throws(ClusterError) {
        let reader = try stage.cache(of: stage.ireland).customer
        try await stage.wait(until: "Ireland's cache has the price") {
            if await reader.read("ring", strongly: false) == self.price { return true }
            await stage.rest(milliseconds: 20)
            return false
        }
    }

    func picture(_ stage: Stage) async -> Picture {
        // Whoever reads a price that is on its way would put the former one into the cache.
        let isQuiet = await stage.ireland.read("ring") == self.price
        let right = await self.rows(of: stage.ireland, readsCache: isQuiet, stage)
        return await stage.picture(
            await self.rows(of: stage.virginia, readsCache: isQuiet, stage),
            right
        )
    }

    private func rows(of table: Customer, readsCache: Bool, _ stage: Stage) async -> [Picture.Row] {
        guard let cache = try? stage.cache(of: table) else { return [] }
        var cached: Int?
        var entry: (age: Nanoseconds, left: Nanoseconds)?
        // Its time may be up between the two questions.
        for _ in 0..<2 where entry == nil {
            if readsCache { cached = await cache.customer.read("ring", strongly: false) }
            entry = await cache.entry()
        }
        let (strong, stored) = (await cache.customer.read("ring"), await table.read("ring"))
        let isStale = cached != nil && stored != nil && cached != stored
        let seconds = { (time: Nanoseconds) in Int(time / .seconds(1)) }
        return [
            Picture.Row("table", stored, stored == nil && self.isLost ? .bad("no reply") : nil),
            Picture.Row("cache", cached, isStale ? .bad("stale") : nil),
            Picture.Row(
                "  its age",
                entry.map { seconds($0.age) },
                entry == nil ? nil : .plain("s")
            ),
            Picture.Row(
                "  time left",
                entry.map { seconds($0.left + .milliseconds(999)) },
                entry == nil ? nil : .plain("s")
            ),
            Picture.Row("strong read", strong),
        ]
    }
}
