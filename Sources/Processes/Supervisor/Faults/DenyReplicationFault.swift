import CommandKit
import EventLoop
import HTTPClient
import JSON
import Primitives
import Topology

/// Takes a region's replicas their permission to replicate.
///
/// Nothing leaves them or arrives, as in a pause. Unlike a pause it has a deadline, which the
/// region's catalog keeps: who heals it too late finds the replica gone from its table.
public struct DenyReplicationFault: Fault {
    public static let kind = "deny-replication"
    public let title: String
    private let region: Int
    /// None means all.
    private let tables: [String]
    private let pause: PauseReplicationFault

    /// How long a catalog may take to note it, an election included.
    private static let patience: Nanoseconds = .seconds(10)

    public init(_ arguments: FaultArguments) throws(FaultError) {
        self.region = try arguments.region("region")
        self.tables = arguments.json.texts("tables")
        let name = arguments.topology.regions[self.region].name
        var paused = arguments
        paused.json = ["a": .string(name), "tables": .array(self.tables.map { .string($0) })]
        self.pause = try PauseReplicationFault(paused)
        let only = self.tables.isEmpty ? "" : " of \(NameList.text(self.tables, max: 4))"
        self.title = "deny-replication \(name)\(only)"
    }

    public func enter(_ id: Int, into plan: inout FaultPlan) {
        self.pause.enter(id, into: &plan)
        plan.add(fault: id, denying: self.region, of: self.tables)
    }

    public func check(in fleet: Supervisor) throws(FaultError) {
        let older = fleet.members.map(\.name).filter {
            fleet.programs.program(of: $0).formats.newest < Formats.longRules
        }
        guard older.isEmpty else {
            throw FaultError(
                "the binary on \(NameList.text(older, max: 4)) does not support deny-replication",
                hint: "Upgrade all nodes first: atoll cluster upgrade"
            )
        }
    }

    public func checkNames(in fleet: Supervisor) async throws(FaultError) {
        try await NamedTables.check(self.tables, areGlobal: true, at: self.nodes(fleet), in: fleet)
    }

    public func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        let subject = "replicas in \(fleet.topology.regions[self.region].name)"
        return self.pause.probes(change, in: fleet)
            + [Probe(subject) { [await self.measure(subject, change.former, fleet)] }]
    }

    // MARK: The probe

    private enum Permission: String {
        case authorized
        case denied = "not authorized"
        /// Of a strong table, and denied for too long.
        case lost = "permanently lost"
    }

    /// Each replica that the fault is about, by the name of its table.
    private typealias Replicas = [String: Permission]

    @MainLoop private func nodes(_ fleet: Supervisor) -> [Int] {
        fleet.sources(of: [RegionPair(from: self.region, to: self.region)])
    }

    /// As the leader of the region's catalog has them; nil without one.
    @MainLoop private func replicas(_ fleet: Supervisor) async -> Replicas? {
        let reports = await fleet.liveness(of: self.nodes(fleet)).compactMap { try? $0.get().json }
        guard let leader = reports.first(where: { $0["catalog"]?["leader"] == $0["node"] }) else {
            return nil
        }
        var replicas = Replicas()
        for table in leader.list("tables") {
            guard let name = table["name"]?.string, table["status"]?.string != TableReport.keyless,
                self.tables.isEmpty || self.tables.contains(name)
            else { continue }
            let isGlobal = table.list("replicas").count > 1
            if let denial = table["denial"] {
                replicas[name] = denial["leftMs"] == .null ? .lost : isGlobal ? .denied : nil
            } else if isGlobal, table["status"] == "ACTIVE" {
                replicas[name] = .authorized
            }
        }
        return replicas
    }

    /// Waits until the catalog matches the plan.
    @MainLoop private func measure(
        _ subject: String,
        _ former: FaultPlan,
        _ fleet: Supervisor
    ) async -> Measurement {
        let deadline = fleet.loop.now + Self.patience
        while let after = await self.replicas(fleet) {
            let expected = self.permissions(of: after, under: fleet.plan)
            guard after == expected || fleet.loop.now > deadline else {
                await fleet.loop.sleep(milliseconds: 20)
                continue
            }
            let before = self.permissions(of: after, under: former)
            return Measurement(
                subject,
                before: Self.text(before),
                after: Self.text(after),
                expected: Self.text(expected),
                isAsExpected: after == expected,
                unproved: before == after ? Measurement.sameAsBefore([]) : nil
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
