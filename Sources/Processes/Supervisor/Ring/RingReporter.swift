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
    private var cluster: ClusterContext { self.partitions.processes.cluster }

    func reportHashRing(_ filter: SupervisorAPI.TableFilter) async throws(APIError)
        -> SupervisorAPI.HashRingStatus
    {
        let region = filter.region ?? self.cluster.regionNames[0]
        try self.cluster.validateRegions([region])
        let report = await self.partitions.pollPartitions(table: filter.table, region: region).first
        let tables = report?.latest == nil ? nil : report?.listing
        if let table = filter.table, tables?.isEmpty == true {
            throw PartitionAdminController.tableNotFoundError(table, in: region)
        }
        var (replicas, leads) = ([String: Int](), [String?: Int]())
        for partition in (tables ?? []).flatMap(\.partitions) {
            for node in partition.nodes { replicas[node, default: 0] += 1 }
            leads[partition.leader, default: 0] += 1
        }
        let shares = HashRing(
            self.cluster.membershipRecord.ringMembers(of: region, in: [.joining, .member])
        )
        .ownershipShares()
        var ring = SupervisorAPI.HashRingStatus {
            ($0.region, $0.tables, $0.limits) = (region, tables, report?.latest?.limits)
        }
        for process in self.partitions.processes.members where process.region == region {
            var node = SupervisorAPI.HashRingStatus.Node()
            (node.name, node.zone) = (process.name, process.node.zone)
            node.state =
                report?.responders.contains(process.name) == true
                ? "up" : process.makeNodeState(report: nil).text
            node.membership = self.cluster.memberState(of: process).rawValue
            node.partsPerMillion =
                shares.first { Int($0.node.index) == process.index }?.partsPerMillion ?? 0
            if tables != nil {
                (node.replicas, node.leads) = (replicas[node.name] ?? 0, leads[node.name] ?? 0)
            }
            ring.nodes.append(node)
        }
        return ring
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
            location.regions.append(
                .init {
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
