import CommandKit
import Experiments

/// Orders move to another table while they keep coming, and back.
@MainLoop final class Migration: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "migration",
        title: "A migration, rehearsed",
        summary: "move to a new table: dual writes, backfill, cutover and rollback",
        opening: "Two regions take orders. We move them to a new table without downtime.",
        scenery: Scenery(number: "rings"),
        next: [
            ("run migration", "as an experiment"),
            ("up --detach", "or with your tables"),
            ("backup on TABLE", "enable PITR"),
            ("backup restore TABLE --to now --with-replicas", "a second table"),
        ]
    )

    private static let old = Customer.table
    private static let new = Customer.table + "-2"

    private let orders = Orders()
    /// The first is read; all are written.
    private var tables = [Customer.table]

    func play(on stage: Stage) async throws(ClusterError) {
        let work = try stage.work()
        try await stage.run("backup on \(Self.old)")
        try await self.orders.take(8, in: self.tables, stage)

        await stage.scene("The new table begins as a restore. Orders keep coming.")
        try await stage.run(
            "backup restore \(Self.old) --to now --name \(Self.new) --with-replicas"
        )
        try await self.orders.take(4, in: self.tables, stage)

        await stage.scene("From now on each order is written to both tables.")
        self.tables = [Self.old, Self.new]
        try await self.orders.take(6, in: self.tables, stage)

        await stage.scene("Before we switch, we compare every item.", showsRegions: false)
        await stage.say(
            "\(try await self.comparison(work)): those that came after the restore, and before the "
                + "dual writes."
        )

        await stage.scene("We copy what is missing, and compare again.", showsRegions: false)
        let copied = try await work.copy(Self.old, to: Self.new)
        try await stage.wait(until: "Ireland has the copies") {
            await stage.ireland.using(Self.new).count() == self.orders.count
        }
        await stage.say("\(copied) copied. \(try await self.comparison(work)).")

        await stage.scene("We switch reads to the new table. Writes still go to both.")
        self.tables = [Self.new, Self.old]
        try await self.orders.take(4, in: self.tables, stage)

        await stage.scene("Suppose the new table has a problem. We roll back.")
        self.tables = [Self.old]
        await stage.say(
            "\(try await self.comparison(work)), so nothing is lost. Rollback is safe as long as "
                + "both tables are written."
        )
    }

    private func comparison(_ work: TableWork) async throws(ClusterError) -> String {
        let (items, different) = try await work.compare(Self.old, with: Self.new, looks: 0)
        return "\(different) of \(items) orders differ"
    }

    func picture(_ stage: Stage) async -> Picture {
        await stage.picture(await self.rows(of: stage.virginia), await self.rows(of: stage.ireland))
    }

    private func rows(of region: Customer) async -> [Picture.Row] {
        var rows: [Picture.Row] = []
        for table in [Self.old, Self.new] {
            let use = self.tables.firstIndex(of: table).map {
                $0 == 0 ? "read, written" : "written"
            }
            rows.append(
                Picture.Row(table, await region.using(table).count(), use.map { .plain($0) })
            )
        }
        return rows
    }
}
