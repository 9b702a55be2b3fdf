import ClusterProcesses
import CommandKit
import Dashboard
import Faults
import JSON
import Telemetry
import Topology

/// Drives the regions that join or leave to completion.
///
/// It adds and removes table replicas through UpdateTable, like any client, so a leaving region
/// first replicates all of its writes.
@MainLoop struct RegionMoves {
    let editor: MembershipEditor
    private var faults: FaultController { self.editor.faults }
    private var telemetry: Telemetry { self.editor.telemetry }
    private var processes: Processes { self.editor.processes }
    private var cluster: ClusterContext { self.editor.cluster }
    let newcomers: Newcomers
    let standstill: Standstill
    private var questions: RegionQuestions { self.processes.regionQuestions }

    func step(into round: inout ChangeRound) async throws(ClusterError) {
        for region in self.cluster.charter.regions {
            switch region.standing {
            case .new: try await self.start(region.name, into: &round)
            case .settled: try await self.fill(region, into: &round)
            case .leaving: try await self.empty(region.name, into: &round)
            case .gone: break
            }
        }
    }

    /// Reports a stall; progress counts whole tables, so a large table also looks stalled.
    private func watch(_ region: String, _ done: String, left: Int, into round: inout ChangeRound) {
        guard self.standstill.hasLasted("\(region) \(done)", at: [UInt64(left)]) else { return }
        let span = Figures.duration(Standstill.patience)
        round.obstacles.append(
            "\(region), where no table has been \(done) for \(span). Large tables take longer; if "
                + "a region is down, partitioned or paused (see: atoll status), run: atoll heal "
                + "--all"
        )
    }

    // MARK: Joining

    private func start(_ region: String, into round: inout ChangeRound) async throws(ClusterError) {
        let nodes = self.processes.members.filter { $0.region == region }
        let ready = nodes.count { $0.condition == .ready }
        round.progress.append("\(region): \(ready) of \(nodes.count) nodes are ready")
        guard ready < nodes.count else {
            return try await self.editor.amendCharter { $0.settle(region) }
        }
        for node in nodes {
            guard let reason = await self.newcomers.keep(node, isHeard: node.condition == .ready)
            else { continue }
            round.failures.append("\(region) failed to join because of \(node.name): \(reason)")
            // A user may have created tables there in the meantime.
            await self.telemetry.changes.look()
            guard self.telemetry.changes.census.tableNames(in: region).isEmpty else {
                return try await self.editor.amendCharter { $0.settle(region) }
            }
            return try await self.editor.dismiss(nodes) { $0.retire(region) }
        }
    }

    private func fill(_ region: Charter.Region, into round: inout ChangeRound)
        async throws(ClusterError)
    {
        guard !region.awaitedTables.isEmpty else { return }
        let (name, count) = (region.name, region.awaitedTables.count)
        round.progress.append("\(name): \(Figures.count(count, "table")) left to backfill")
        self.watch(name, "backfilled", left: count, into: &round)
        await self.telemetry.changes.look()
        let census = self.telemetry.changes.census
        var over: [String] = []
        for table in region.awaitedTables {
            guard let donor = self.holder(of: table, besides: name) else {
                let isDeleted = census.accounts.allSatisfy {
                    $0.isPresent && $0.tables[table] == nil
                }
                if isDeleted {
                    over.append(table)
                } else {
                    round.obstacles.append(
                        "a reachable region that has \(table): atoll heal --all"
                    )
                }
                continue
            }
            switch await self.questions.replica(of: table, in: name, by: donor) {
            case "ACTIVE":
                if await self.questions.describe(table, in: name)?["TableStatus"] == "ACTIVE" {
                    over.append(table)
                }
            case "":
                guard let refusal = await self.questions.update(table, "Create", name, by: donor)
                else { break }
                round.failures.append("cannot create a replica of \(table) in \(name): \(refusal)")
                over.append(table)
            default: break
            }
        }
        guard !over.isEmpty else { return }
        try await self.editor.amendCharter { charter in
            for table in over { charter.stopAwaiting(table, in: name) }
        }
    }

    // MARK: Leaving

    private func empty(_ region: String, into round: inout ChangeRound) async throws(ClusterError) {
        let tables = await self.tables(binding: region)
        round.progress.append(
            "\(region): \(Figures.count(tables.count, "replica")) left to drain"
        )
        guard self.telemetry.changes.census.isPresent(region) else {
            return round.obstacles.append("\(region), where no node responds: atoll heal --all")
        }
        guard !tables.isEmpty else { return try await self.dismiss(region) }
        self.watch(region, "drained", left: tables.count, into: &round)
        let back = "or keep \(region): add it to the file again and run atoll cluster apply"
        for table in tables {
            guard let own = await self.questions.describe(table, in: region),
                own["TableStatus"] != "DELETING"
            else { continue }
            let links = self.telemetry.changes.census.account(region)?.tables[table]?.regions ?? [:]
            guard let heir = self.holder(of: table, besides: region, among: Array(links.keys))
            else {
                round.obstacles.append(
                    "a replica of \(table) in a remaining, reachable region; create one, delete "
                        + "the table, \(back)"
                )
                continue
            }
            guard await self.questions.replica(of: table, in: region, by: heir) == "ACTIVE",
                // The user may have restored the region in the file during these requests.
                self.cluster.charter.regions.contains(where: {
                    $0.name == region && $0.standing == .leaving
                }),
                let refusal = await self.questions.update(table, "Delete", region, by: heir)
            else { continue }
            round.obstacles.append("\(table) in \(region): \(refusal) Fix that, \(back)")
        }
    }

    /// Returns the tables that a region has, or in which others list it as a replica or voter.
    private func tables(binding region: String) async -> [String] {
        await self.telemetry.changes.look()
        let tables = self.telemetry.changes.census.accounts.flatMap { account in
            account.tables.filter {
                account.name == region || $1.regions[region] != nil || $1.voters.contains(region)
            }.keys
        }
        return Set(tables).sorted()
    }

    private func dismiss(_ region: String) async throws(ClusterError) {
        guard let rank = self.cluster.charter.rank(of: region) else { return }
        // No client may create a table between the last check and the removal.
        await self.processes.closeEndpoint(of: region)
        if await self.tables(binding: region).isEmpty {
            try await self.editor.dismiss(self.processes.members.filter { $0.region == region }) {
                charter in
                if charter.regions[rank].standing == .leaving { charter.retire(region) }
            }
        }
        guard !self.cluster.charter.regions[rank].isGone else {
            return self.cluster.note("\(region) has left the cluster", .node)
        }
        await self.faults.settings.sendAll(toNodes: [], endpoints: [rank])
    }

    /// Returns a remaining, reachable region that has a complete replica of a table.
    private func holder(of table: String, besides region: String, among: [String]? = nil) -> String?
    {
        self.cluster.charter.regions.first { other in
            guard other.standing == .settled, other.name != region,
                among?.contains(other.name) ?? true,
                let account = self.telemetry.changes.census.account(other.name), account.isPresent,
                let known = account.tables[table]
            else { return false }
            return known.regions[other.name] != true
        }?.name
    }
}
