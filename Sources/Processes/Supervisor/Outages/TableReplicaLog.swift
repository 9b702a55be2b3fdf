import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import Gateway
import History
import JSON
import Primitives
import Telemetry
import Topology

/// Follows which regions hold each table, and since when, from the polls of the change counters.
@MainLoop final class TableReplicaLog {
    /// What must change before a region's tables can have changed.
    private struct RegionVersion: Equatable {
        var name: String
        var catalog: UInt64?
        var isResponding: Bool
    }

    private var tables: [String: ClusterSetting.Table] = [:]
    private var versions: [RegionVersion] = []
    private var updatedAt: UInt64 = 0
    /// The keys of the tables, as DescribeTable reports them, also of those that no longer respond.
    private var keys: [String: JSONValue] = [:]
    private var describedVersions: [RegionVersion] = []
    private let telemetry: Telemetry
    private var cluster: ClusterContext { self.telemetry.processes.cluster }

    init(_ telemetry: Telemetry) { self.telemetry = telemetry }

    /// The regions that have neither left the cluster nor begun to.
    var stayingRegions: [String] {
        self.cluster.membershipRecord.regions.filter { !$0.isGone && $0.state != .leaving }
            .map(\.name)
    }

    /// Returns the regions that hold a table, in the order of the cluster's regions.
    func regions(of table: String) -> [String] {
        self.update()
        let regions = self.cluster.topology.regions
        return (self.tables[table]?.replicas ?? []).map(\.region).sorted().map {
            regions[Int($0)].name
        }
    }

    func refresh() async {
        await self.telemetry.replication.poll()
        self.update()
    }

    /// Takes over the latest poll, which costs little unless a catalog has changed.
    func update() {
        let (summary, staying) = (self.telemetry.replication.summary, self.stayingRegions)
        let states = summary.regionStates.filter { staying.contains($0.name) }
        let versions = states.map {
            RegionVersion(name: $0.name, catalog: $0.catalogVersion, isResponding: $0.isResponding)
        }
        // A replica that is new in this poll may have been ready just after the previous one.
        let previous = exchange(&self.updatedAt, with: self.cluster.loop.now)
        guard exchange(&self.versions, with: versions) != versions else { return }
        let names = Set(states.flatMap(\.tables.keys))
        self.tables = Dictionary(
            uniqueKeysWithValues: names.compactMap { name in
                self.makeTable(name, from: states, newSince: previous).map { (name, $0) }
            }
        )
    }

    private func makeTable(_ name: String, from states: [RegionReplicationState], newSince: UInt64)
        -> ClusterSetting.Table?
    {
        let reports = states.compactMap { state in state.tables[name].map { (state.name, $0) } }
        var holders: [(replica: ClusterSetting.Replica, name: String, peers: [String])] = []
        for (region, report) in reports {
            let peers = reports.filter { $0.0 != region && report.regions[$0.0] != nil }
            let isRegional = report.regions.isEmpty && report.voters.isEmpty
            let hasLeft = !peers.isEmpty && peers.allSatisfy { $0.1.regions[region] == nil }
            guard isRegional || report.regions[region] == false && !hasLeft,
                let rank = self.cluster.topology.region(named: region)?.id.rank
            else { continue }
            let known = self.tables[name]?.replicas.first { $0.region == rank }
            let since = known?.since ?? (self.tables[name] == nil ? 0 : newSince)
            holders.append((.init(region: rank, since: since, origin: nil), region, peers.map(\.0)))
        }
        guard !holders.isEmpty else { return nil }
        holders.sort { $0.replica.since < $1.replica.since }
        let replicas = holders.indices.map { index in
            var replica = holders[index].replica
            let older = holders[..<index].first { $0.peers.contains(holders[index].name) }
            replica.origin = older?.replica.region
            return replica
        }
        let hash = RequestWindowDecoder.hash(table: name)
        var table = ClusterSetting.Table(name: name, hash: hash, replicas: replicas)
        table.isStrong = reports.contains { !$0.1.voters.isEmpty }
        return table
    }

    /// Returns the key schemas of the tables, and fetches them if a catalog has changed.
    func describeKeys() async -> [String: JSONValue] {
        self.update()
        let versions = self.versions
        guard versions != self.describedVersions else { return self.keys }
        let reports = await self.telemetry.processes.pollNodes(
            NodeAPI.tables,
            timeoutMilliseconds: 1_000
        )
        self.keys = self.keys.filter { self.tables[$0.key] != nil }
        for report in reports.compactMap({ $0 }).sorted(by: {
            $0.catalogVersion < $1.catalogVersion
        }) {
            for description in report.tables.map(\.description) {
                guard let name = description["TableName"]?.string, description["KeySchema"] != nil
                else { continue }
                self.keys[name] = Self.selectKeys(of: description)
            }
        }
        let isComplete = self.tables.keys.allSatisfy { self.keys[$0] != nil }
        if isComplete || versions.contains(where: { !$0.isResponding }) {
            self.describedVersions = versions
        }
        return self.keys
    }

    /// Drops the counts and states of a description, so that equal keys compare equal.
    private static func selectKeys(of description: JSONValue) -> JSONValue {
        var keys: JSONValue = [:]
        for name in ["IndexName", "KeySchema", "AttributeDefinitions"] {
            keys[name] = description[name]
        }
        for name in ["GlobalSecondaryIndexes", "LocalSecondaryIndexes"] {
            keys[name] = description[name]?.array.map { .array($0.map(Self.selectKeys)) }
        }
        return keys
    }

    /// The regions, nodes and tables as they are now.
    var setting: ClusterSetting {
        self.update()
        let topology = self.cluster.topology
        // A later region can have the name of one that has left.
        let names = topology.regions.map { region in
            let isLatest = topology.regions.last { $0.name == region.name }?.id == region.id
            return isLatest ? region.name : "\(region.name) (\(region.id.rank))"
        }
        var setting = ClusterSetting(
            regions: names,
            nodes: topology.nodes.map(\.name),
            tables: self.tables.values.sorted { $0.name < $1.name }
        )
        setting.formerRegions = zip(names, topology.regions).filter { $1.isGone }.map { $0.0 }
        return setting
    }

    /// The age of the oldest change that a region has yet to receive; nil if none waits.
    var backlogAge: Nanoseconds? {
        let staying = self.stayingRegions
        return self.telemetry.replication.summary.backlogs(now: self.cluster.loop.now)
            .filter { staying.contains($0.key.destination) && $0.value.changes.lowerBound ?? 0 > 0 }
            .map { $0.value.age.lowerBound ?? 0 }.max()
    }
}
