import ClusterProcesses
import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import Primitives
import Topology

/// Verifies that a region's catalog has recorded the loss or return of its replication permission.
@MainLoop struct DenialProbe {
    let region: Int
    /// Empty means all tables.
    let tables: [String]
    let probes: ClusterProbes
    private var processes: Processes { self.probes.processes }
    private var cluster: ClusterContext { self.probes.cluster }

    /// How long a catalog may take to record the change, including an election.
    private static let timeout: Nanoseconds = .seconds(10)

    func probe(_ change: PlanChange) -> Probe {
        let subject = "replicas in \(self.cluster.topology.regions[self.region].name)"
        return Probe(subject) { [await self.measure(subject, change.former)] }
    }

    private enum Permission: String {
        case authorized
        case denied = "not authorized"
        /// The replica of an MRSC table was denied for too long to recover.
        case lost = "permanently lost"
    }

    /// The permission of each affected replica, by table name.
    private typealias Replicas = [String: Permission]

    /// Returns the permissions that the region's catalog leader reports; nil without a leader.
    private func replicas() async -> Replicas? {
        let statuses = await self.probes.statuses(of: self.probes.listening(in: [self.region]))
        guard
            let leader = statuses.compactMap({ $0 }).first(where: { $0.catalog.leader == $0.node })
        else { return nil }
        var replicas = Replicas()
        for table in leader.tables where table.status != TableReport.keyless {
            guard self.tables.isEmpty || self.tables.contains(table.name) else { continue }
            let isGlobal = table.replicas.count > 1
            if let denial = table.denial {
                replicas[table.name] = denial.leftMs == nil ? .lost : isGlobal ? .denied : nil
            } else if isGlobal, table.status == "ACTIVE" {
                replicas[table.name] = .authorized
            }
        }
        return replicas
    }

    /// Waits until the catalog matches the plan.
    private func measure(_ subject: String, _ former: FaultPlan) async -> Measurement {
        let deadline = self.cluster.loop.now + Self.timeout
        while let after = await self.replicas() {
            let expected = self.permissions(of: after, under: self.processes.plan)
            guard after == expected || self.cluster.loop.now > deadline else {
                await self.cluster.loop.sleep(milliseconds: 20)
                continue
            }
            let before = self.permissions(of: after, under: former)
            return Measurement(
                subject,
                before: Self.text(before),
                after: Self.text(after),
                expected: Self.text(expected),
                ok: after == expected,
                unproved: before == after ? Measurement.noChangeReason([]) : nil
            )
        }
        return .unmeasured(subject)
    }

    private func permissions(of replicas: Replicas, under plan: FaultPlan) -> Replicas {
        let denied = plan.deniedTables(in: self.region)
        var permissions = replicas
        for name in replicas.keys where replicas[name] != .lost {
            permissions[name] = denied?.contains(name) ?? true ? .denied : .authorized
        }
        return permissions
    }

    private static func text(_ replicas: Replicas) -> String {
        guard !replicas.isEmpty else { return "no global table replicas" }
        let parts = [Permission.denied, .lost].compactMap { permission -> String? in
            let names = replicas.filter { $1 == permission }.keys.sorted()
            return names.isEmpty ? nil : "\(permission.rawValue): \(NameList.text(names, max: 4))"
        }
        return parts.isEmpty ? Permission.authorized.rawValue : parts.joined(separator: "; ")
    }
}
