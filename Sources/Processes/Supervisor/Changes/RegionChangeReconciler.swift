import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import Dashboard
import FaultModel
import Faults
import JSON
import Telemetry
import Topology

/// Drives the regions that join or leave to completion.
///
/// It adds and removes table replicas through UpdateTable, like any client, so a leaving region
/// first replicates all of its writes.
@MainLoop struct RegionChangeReconciler {
    let editor: MembershipEditor
    private var faults: FaultController { self.editor.faults }
    private var telemetry: Telemetry { self.editor.telemetry }
    private var processes: ClusterProcessManager { self.editor.processes }
    private var cluster: ClusterContext { self.editor.cluster }
    let joiningNodes: JoiningNodeManager
    let stallDetector: ChangeStallDetector
    private var client: DirectRegionClient { self.processes.regionClient }

    func reconcile(into round: inout MembershipReconcileResult) async throws(ClusterError) {
        for region in self.cluster.membershipRecord.regions {
            switch region.state {
            case .new: try await self.startRegion(region.name, into: &round)
            case .established: try await self.backfillRegion(region, into: &round)
            case .leaving: try await self.drainRegion(region.name, into: &round)
            case .gone: break
            }
        }
    }

    /// Reports a stall; progress counts whole tables, so a large table also looks stalled.
    private func reportIfStalled(
        _ region: String,
        activity done: String,
        remaining left: Int,
        into round: inout MembershipReconcileResult
    ) async {
        guard self.stallDetector.isStalled("\(region) \(done)", counters: [UInt64(left)]) else {
            return
        }
        let span = DisplayFormat.duration(ChangeStallDetector.timeout)
        let text = "\(region), where no table has been \(done) for \(span)"
        guard await self.isReplicationInterrupted() else {
            return round.slowSteps.append(text + "; large tables and slow links take longer")
        }
        round.blockers.append(text + "; a region is down, partitioned or paused: atoll heal --all")
    }

    private func isReplicationInterrupted() async -> Bool {
        let (plan, nodes) = (self.processes.plan, self.processes.members)
        let isCut = nodes.contains { !plan.links.blockedDestinations(from: $0.index).isEmpty }
        let isPaused = self.cluster.topology.regions.indices.contains {
            !plan.pausedDestinations(of: $0).isEmpty || !plan.pausedTables(of: $0).isEmpty
                || !plan.pausedKeys(of: $0).isEmpty || plan.deniedTables(in: $0) != []
        }
        let isDown = self.telemetry.replication.summary.regionStates.contains { !$0.isResponding }
        if isCut || isPaused || isDown { return true }
        return await !self.telemetry.replicas.fetchReport().leaderless.isEmpty
    }

    // MARK: Joining

    private func startRegion(_ region: String, into round: inout MembershipReconcileResult)
        async throws(ClusterError)
    {
        let nodes = self.processes.members.filter { $0.region == region }
        let ready = nodes.count { $0.condition == .ready }
        round.progress.append("\(region): \(ready) of \(nodes.count) nodes are ready")
        guard ready < nodes.count else {
            return try await self.editor.updateMembership { $0.markRegionBootstrapped(region) }
        }
        for node in nodes {
            guard
                let reason = await self.joiningNodes.superviseJoiningNode(
                    node,
                    isReachable: node.condition == .ready
                )
            else { continue }
            let failure = "\(region) failed to join because of \(node.name): \(reason)"
            guard try await self.abandonJoin(of: region, nodes: nodes) else {
                return round.blockers.append(
                    "\(region), which may already have tables, although \(node.name) failed to "
                        + "join (\(reason)): atoll heal --all; or discard the region: atoll down; "
                        + "atoll up FILE --fresh-region \(region)"
                )
            }
            return round.failures.append(failure)
        }
    }

    /// Keeps a region that has tables and deletes an empty one; returns false if that is unknown.
    private func abandonJoin(of region: String, nodes: [NodeProcess]) async throws(ClusterError)
        -> Bool
    {
        guard let rank = self.cluster.membershipRecord.regionIndex(named: region) else {
            return true
        }
        var hasTables = await self.hasTables(in: region, nodes: nodes)
        if hasTables == false {
            // No client may create a table between the last check and the removal.
            await self.processes.closeEndpoint(of: region)
            hasTables = await self.hasTables(in: region, nodes: nodes)
            if hasTables == false {
                try await self.editor.removeNodes(nodes) { $0.retireRegion(region) }
                return true
            }
            await self.faults.settings.sendAll(toNodes: [], endpoints: [rank])
        }
        guard hasTables == true else { return false }
        try await self.editor.updateMembership { $0.markRegionBootstrapped(region) }
        return true
    }

    /// Returns nil if a table could be known only to nodes that do not respond.
    private func hasTables(in region: String, nodes: [NodeProcess]) async -> Bool? {
        await self.telemetry.replication.poll()
        let summary = self.telemetry.replication.summary
        guard summary.tableNames(in: region).isEmpty else { return true }
        let reports = nodes.filter { self.cluster.directory.holdsData(of: $0.name) }
            .map { summary.currentReport(of: $0.index)?.report }
        let isKnown = reports.allSatisfy { $0 != nil } || reports.contains { $0?.ready == true }
        return isKnown ? false : nil
    }

    private func backfillRegion(
        _ region: ClusterMembership.Region,
        into round: inout MembershipReconcileResult
    )
        async throws(ClusterError)
    {
        guard !region.awaitedTables.isEmpty else { return }
        let (name, count) = (region.name, region.awaitedTables.count)
        round.progress.append(
            "\(name): \(DisplayFormat.pluralize(count, "table")) left to backfill"
        )
        await self.reportIfStalled(name, activity: "backfilled", remaining: count, into: &round)
        await self.telemetry.replication.poll()
        let summary = self.telemetry.replication.summary
        var finished: [String] = []
        for table in region.awaitedTables {
            guard let donor = self.findRegionWithReplica(of: table, besides: name) else {
                let isDeleted = summary.regionStates.allSatisfy {
                    $0.isResponding && $0.tables[table] == nil
                }
                if isDeleted {
                    finished.append(table)
                } else {
                    round.blockers.append(
                        "a reachable region that has \(table): atoll heal --all"
                    )
                }
                continue
            }
            switch await self.client.replicaStatus(of: table, in: name, reportedBy: donor) {
            case "ACTIVE":
                if await self.client.describeTable(table, in: name)?["TableStatus"] == "ACTIVE" {
                    finished.append(table)
                }
            case "":
                guard
                    let rejection = await self.client.updateReplica(
                        of: table,
                        action: "Create",
                        in: name,
                        via: donor
                    )
                else { break }
                round.failures.append(
                    "cannot create a replica of \(table) in \(name): \(rejection)"
                )
                finished.append(table)
            default: break
            }
        }
        guard !finished.isEmpty else { return }
        try await self.editor.updateMembership { membership in
            for table in finished { membership.removePendingReplica(of: table, in: name) }
        }
    }

    // MARK: Leaving

    private func drainRegion(_ region: String, into round: inout MembershipReconcileResult)
        async throws(ClusterError)
    {
        let tables = await self.tables(involving: region)
        round.progress.append(
            "\(region): \(DisplayFormat.pluralize(tables.count, "replica")) left to drain"
        )
        guard self.telemetry.replication.summary.isResponding(region) else {
            return round.blockers.append("\(region), where no node responds: atoll heal --all")
        }
        guard !tables.isEmpty else { return try await self.removeRegion(region) }
        await self.reportIfStalled(
            region,
            activity: "drained",
            remaining: tables.count,
            into: &round
        )
        let back = "or keep the region: atoll region add \(region)"
        for table in tables {
            guard let own = await self.client.describeTable(table, in: region),
                own["TableStatus"] != "DELETING"
            else { continue }
            let links =
                self.telemetry.replication.summary.regionState(of: region)?.tables[table]?.regions
                ?? [:]
            guard
                let survivor = self.findRegionWithReplica(
                    of: table,
                    besides: region,
                    among: Array(links.keys)
                )
            else {
                round.blockers.append(
                    "a replica of \(table) in a remaining, reachable region; create one, delete "
                        + "the table, \(back)"
                )
                continue
            }
            guard
                await self.client.replicaStatus(of: table, in: region, reportedBy: survivor)
                    == "ACTIVE",
                // The user may have restored the region in the file during these requests.
                self.cluster.membershipRecord.regions.contains(where: {
                    $0.name == region && $0.state == .leaving
                }),
                let rejection = await self.client.updateReplica(
                    of: table,
                    action: "Delete",
                    in: region,
                    via: survivor
                )
            else { continue }
            round.blockers.append("\(table) in \(region): \(rejection) Fix that, \(back)")
        }
    }

    /// Returns the tables that a region has, or in which others list it as a replica or voter.
    private func tables(involving region: String) async -> [String] {
        await self.telemetry.replication.poll()
        let tables = self.telemetry.replication.summary.regionStates.flatMap { regionState in
            regionState.tables.filter {
                regionState.name == region || $1.regions[region] != nil
                    || $1.voters.contains(region)
            }.keys
        }
        return Set(tables).sorted()
    }

    private func removeRegion(_ region: String) async throws(ClusterError) {
        guard let rank = self.cluster.membershipRecord.regionIndex(named: region) else { return }
        // No client may create a table between the last check and the removal.
        await self.processes.closeEndpoint(of: region)
        if await self.tables(involving: region).isEmpty {
            try await self.editor.removeNodes(self.processes.members.filter { $0.region == region })
            {
                membership in
                if membership.regions[rank].state == .leaving { membership.retireRegion(region) }
            }
        }
        guard !self.cluster.membershipRecord.regions[rank].isGone else {
            return self.cluster.logEvent("\(region) has left the cluster", .node)
        }
        await self.faults.settings.sendAll(toNodes: [], endpoints: [rank])
    }

    /// Returns a remaining, reachable region that has a complete replica of a table.
    private func findRegionWithReplica(
        of table: String,
        besides region: String,
        among: [String]? = nil
    ) -> String? {
        self.cluster.membershipRecord.regions.first { other in
            guard other.state == .established, other.name != region,
                among?.contains(other.name) ?? true,
                let regionState = self.telemetry.replication.summary.regionState(of: other.name),
                regionState.isResponding,
                let known = regionState.tables[table]
            else { return false }
            return known.regions[other.name] != true
        }?.name
    }
}
