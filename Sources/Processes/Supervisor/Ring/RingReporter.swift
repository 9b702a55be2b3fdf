import ClusterProcesses
import ClusterReports
import CommandKit
import ControlAPI
import Placement
import Primitives
import Telemetry
import Topology
import UserText

/// Reports where partitions and keys are, from the catalogs and leaders of the running nodes.
@MainLoop struct RingReporter {
    private static let keyBytesMax = 4_096
    private static let hashDigits = 16

    let partitions: PartitionAdminController
    let changes: ClusterChangeController
    private var cluster: ClusterContext { self.partitions.processes.cluster }

    func reportHashRing(_ request: SupervisorAPI.HashRingRequest) async throws(APIError)
        -> SupervisorAPI.HashRingStatus
    {
        let region = request.region ?? self.cluster.regionNames[0]
        try self.cluster.validateRegions([region])
        let report = await self.partitions.pollPartitions(table: request.table, region: region)
            .first
        let tables = report?.latest == nil ? nil : report?.listing
        if let table = request.table, tables?.isEmpty == true {
            throw PartitionAdminController.tableNotFoundError(table, in: region)
        }
        let listed = (tables ?? []).flatMap(\.partitions)
        var (replicas, leads) = ([String: Int](), [String?: Int]())
        for partition in listed {
            for node in partition.nodes { replicas[node, default: 0] += 1 }
            leads[partition.leader, default: 0] += 1
        }
        let ring = PlacedRing(of: region, in: self.cluster.membershipRecord, partitions: listed)
        var status = SupervisorAPI.HashRingStatus {
            ($0.region, $0.tables, $0.limits) = (region, tables, report?.latest?.limits)
        }
        for var node in self.describeNodes(of: region, responders: report?.responders ?? []) {
            if tables != nil {
                (node.replicas, node.leads) = (replicas[node.name] ?? 0, leads[node.name] ?? 0)
            }
            status.nodes.append(node)
        }
        if request.layout == true { status.layout = ring.layout }
        status.change = self.describeLatestChange(to: ring, in: region, request: request)
        if request.nextJoin == true {
            let next = try self.planJoin(to: region)
            status.nextJoin = PlacedRing(of: region, in: next, partitions: listed)
                .describeChange(from: ring.ring)
        }
        return status
    }

    private func describeNodes(of region: String, responders: Set<String>)
        -> [SupervisorAPI.HashRingStatus.Node]
    {
        let shares = HashRing(
            self.cluster.membershipRecord.ringMembers(of: region, in: [.joining, .member])
        )
        .ownershipShares()
        return self.partitions.processes.members.filter { $0.region == region }.map { process in
            var node = SupervisorAPI.HashRingStatus.Node()
            (node.name, node.zone) = (process.name, process.node.zone)
            node.state =
                responders.contains(process.name) ? "up" : process.makeNodeState(report: nil).text
            node.membership = self.cluster.memberState(of: process).rawValue
            node.partsPerMillion =
                shares.first { Int($0.node.index) == process.index }?.partsPerMillion ?? 0
            return node
        }
    }

    private func describeLatestChange(
        to current: PlacedRing,
        in region: String,
        request: SupervisorAPI.HashRingRequest
    ) -> SupervisorAPI.RingChange? {
        // A change that was rolled back has not led to the current ring.
        guard let (rebalance, isInProgress) = self.changes.latestRebalance(of: region),
            rebalance.targetMembers == current.ring.members,
            rebalance.ring.members != current.ring.members
        else { return nil }
        let tokens = rebalance.initialTokens
        var placed = current
        placed.partitions.removeAll { !tokens.contains($0.token) }
        var change = placed.describeChange(from: rebalance.ring)
        change?.isInProgress = isInProgress
        placed.ring = rebalance.ring
        if request.layout == true { change?.formerLayout = placed.layout }
        return change
    }

    /// Returns the membership that `atoll node add` would create.
    private func planJoin(to region: String) throws(APIError) -> ClusterMembership {
        let plan = TopologyChangePlan(
            adding: 1,
            to: region,
            zone: nil,
            self.cluster.topology,
            self.cluster.membershipRecord
        )
        guard let rejection = plan.rejections.first else { return plan.membership }
        let hint = rejection.formatHint(file: self.cluster.declaredTopology.path)
        throw APIError(409, rejection.reason, hint: hint)
    }

    func locateKey(_ request: SupervisorAPI.LocateKeyRequest) async throws(APIError)
        -> SupervisorAPI.KeyLocationReport
    {
        guard (1...Self.keyBytesMax).contains(request.key.utf8.count),
            (1...255).contains(request.table.utf8.count)
        else {
            throw APIError(400, "specify a table, and a key of 1 to \(Self.keyBytesMax) bytes")
        }
        var location = SupervisorAPI.KeyLocationReport {
            ($0.table, $0.index, $0.key) = (request.table, request.index, request.key)
        }
        for report in await self.partitions.pollPartitions(
            table: request.table,
            region: nil,
            key: request.key
        ) {
            if report.latest == nil { location.silent.append(report.region) }
            guard
                let (table, listing) = zip(report.tables, report.listing).first(where: {
                    $0.0.index == request.index
                })
            else { continue }
            guard let position = table.place else {
                throw APIError(
                    400,
                    "\(TextEscaper.escapeForTerminal(request.key, max: 60)) "
                        + "is not a key of this table",
                    hint:
                        "Write the values of \(TextEscaper.escapeForTerminal(table.keyForm)), "
                        + "with numbers in decimal and binaries in hexadecimal."
                )
            }
            location.hash = String(position.prefix(Self.hashDigits))
            let holders = listing.partitions.filter { partition in
                let startsInCollection =
                    position == location.hash && partition.from.hasPrefix(position)
                return startsInCollection
                    || partition.from <= position && partition.to.map { position < $0 } != false
            }
            let nodes = self.describeNodes(of: report.region, responders: report.responders)
            location.regions.append(
                .init {
                    $0.nodes = nodes
                    ($0.region, $0.partitionCount, $0.partitions) = (
                        report.region, listing.partitions.count, holders
                    )
                }
            )
        }
        guard location.regions.isEmpty else { return location }
        if let region = location.silent.first {
            throw APIError(503, "no node in \(region) responds", hint: "See atoll status.")
        }
        let name = request.table + (request.index.map { " with the global index " + $0 } ?? "")
        throw PartitionAdminController.tableNotFoundError(
            TextEscaper.escapeForTerminal(name),
            in: nil
        )
    }
}

extension PlacedRing {
    fileprivate init(
        of region: String,
        in membership: ClusterMembership,
        partitions: [SupervisorAPI.PartitionsResponse.Partition]
    ) {
        self.init(
            of: region,
            in: membership.layout,
            replicationFactor: membership.replicationFactor,
            partitions: partitions
        )
    }
}
