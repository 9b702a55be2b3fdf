import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import Placement
import Primitives
import Telemetry
import Topology

/// A dry run of a plan against the live cluster, which finds the replica moves and the blockers.
@MainLoop struct ClusterChangeDryRun {
    private(set) var plan: TopologyChangePlan
    /// The expected moves in each region whose nodes change.
    private(set) var rebalances: [RegionRebalanceProgress] = []
    private let telemetry: Telemetry
    private var processes: ClusterProcessManager { self.telemetry.processes }
    private var cluster: ClusterContext { self.telemetry.cluster }
    private let file: Topology

    /// Runs the checks; the caller holds `changeLock`, so that the membership cannot change.
    init(_ request: ClusterChangeRequest, in telemetry: Telemetry) async {
        await telemetry.replication.poll()
        self.telemetry = telemetry
        self.file = request.file?.topology ?? telemetry.cluster.declaredTopology
        self.plan = request.makeTopologyPlan(for: telemetry)
        guard self.plan.rejections.isEmpty else { return }
        await self.checkRebalanceQuorum()
        await self.checkPorts()
        await self.checkRegionChanges()
    }

    private mutating func addRejection(_ reason: String, remedy: String) {
        self.plan.rejections.append(TopologyChangePlan.Rejection(reason, hint: remedy))
    }

    private mutating func checkRebalanceQuorum() async {
        let (now, next) = (self.cluster.membershipRecord, self.plan.membership)
        for region in self.cluster.regionNames
        where next.regionIndex(named: region) != nil
            && now.nodes(of: region) != next.nodes(of: region)
        {
            let report = await HashRingReport(of: region, in: self.processes, withGroups: true)
            var rebalance = RegionRebalanceProgress(region, report, now)
            rebalance.setTargetMembership(next)
            self.rebalances.append(rebalance)
            let nodes = self.catalogVoters(of: region, report: report)
            let silent = nodes.filter { report.responses[$0.index] == nil }.map(\.name)
            // An election ends by itself, but without a majority no replica could move.
            guard !report.hasLeader, 2 * silent.count >= nodes.count else {
                self.checkPartitionQuorums(in: region, report: report)
                continue
            }
            self.addRejection(
                "cannot rebalance \(region): its catalog has no leader without "
                    + NameListFormatter.format(silent, max: 4),
                remedy: "Bring them back first: atoll heal --all"
            )
        }
    }

    /// Rejects a change that must move a partition whose majority is down.
    private mutating func checkPartitionQuorums(in region: String, report: HashRingReport) {
        let (now, next) = (self.cluster.membershipRecord, self.plan.membership)
        // Canceling a join must stay possible, because it is the way out of a stalled one.
        guard !zip(now.nodes, next.nodes).contains(where: { $0.state == .joining && !$1.stays })
        else { return }
        let ring = HashRing(next.ringMembers(of: region, in: [.joining, .member]))
        var count = 0
        var needed: Set<Int> = []
        for group in report.groups {
            let silent = group.nodes.map { Int($0.index) }.filter { report.responses[$0] == nil }
            let target = ring.replicas(for: group.token, count: next.replicationFactor)
            guard 2 * silent.count >= group.nodes.count, Set(target) != Set(group.nodes) else {
                continue
            }
            count += 1
            needed.formUnion(silent)
        }
        guard count > 0 else { return }
        self.addRejection(
            "cannot rebalance \(region): \(DisplayFormat.pluralize(count, "partition")) must move, "
                + "but a majority of the replicas is unavailable without "
                + NameListFormatter.format(needed.sorted().map { now.nodes[$0].name }, max: 4),
            remedy: "Bring the nodes back first: atoll heal --all; or delete the tables that have "
                + "no leader: atoll status"
        )
    }

    /// Returns the catalog's voters or, if they are unknown, all nodes that may be voters.
    private func catalogVoters(of region: String, report: HashRingReport) -> [NodeProcess] {
        let nodes = self.processes.members.filter { $0.region == region }
        let known = nodes.filter { report.member(withID: $0.index)?.votes == true }
        guard known.isEmpty else { return known }
        return nodes.filter { self.cluster.memberState(of: $0) != .joining }
    }

    private mutating func checkPorts() async {
        let hasNewNodes = self.plan.membership.nodes.count > self.processes.nodes.count
        guard hasNewNodes || self.file.regions.contains(where: { $0.dax != nil }) else { return }
        let topology = self.file.withMembership(self.plan.membership)
        do throws(ClusterError) {
            let own = Set(self.cluster.ports.allPorts(for: self.cluster.topology).map(\.port))
            let ports = try ClusterPorts.makeValidated(
                topology,
                offset: self.cluster.options.portOffset
            )
            let new = ports.allPorts(for: topology).filter { !own.contains($0.port) }
            if let taken = await PortConflictChecker(on: self.cluster.loop).findConflicts(new).first
            {
                self.addRejection(
                    taken.text,
                    remedy: "Stop that process; or start the cluster with another --port-offset."
                )
            }
        } catch {
            self.addRejection(error.message, remedy: error.hint)
        }
        if hasNewNodes, let node = self.processes.reloader.nodesWithStalePorts.first {
            self.addRejection(
                "\(node.name) has outdated membership: it lists removed nodes whose ports the new "
                    + "nodes would reuse",
                remedy: "Resume it: atoll heal --all; or kill it: atoll fault kill \(node.name)"
            )
        }
    }

    private mutating func checkRegionChanges() async {
        let (now, next) = (self.cluster.membershipRecord, self.plan.membership)
        let leaving = zip(now.regions, next.regions).filter {
            $0.state != $1.state && $1.state != .established
        }.map(\.0.name)
        for region in leaving {
            for table in self.telemetry.replication.summary.tableNames(in: region) {
                let client = self.processes.regionClient
                guard let isProtected = await client.hasDeletionProtection(table, in: region) else {
                    self.addRejection(
                        "cannot check deletion protection of table \(table): \(region) does not "
                            + "respond",
                        remedy: "Bring it back first: atoll heal --all"
                    )
                    break
                }
                guard isProtected else { continue }
                self.addRejection(
                    "table \(table) has deletion protection enabled in \(region)",
                    remedy: "aws dynamodb update-table --region \(region) --table-name \(table) "
                        + "--no-deletion-protection-enabled"
                )
            }
        }
    }

    var report: TopologyChangePreview {
        TopologyChangePreview { plan in
            plan.differences = self.plan.differences.map { row in
                .init {
                    ($0.what, $0.now, $0.wished, $0.steps) = (
                        row.subject, row.current, row.desired, row.steps
                    )
                }
            }
            plan.moves = self.rebalances.map(\.moves)
            plan.refusals = self.plan.rejections.map { row in
                .init {
                    ($0.reason, $0.wayOut) = (row.reason, row.formatHint(file: self.file.path))
                }
            }
        }
    }
}
