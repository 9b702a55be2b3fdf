import Catalog
import ClusterReports
import CommandKit
import ControlAPI
import DataModel
import DynamoAPI
import GlobalReplication
import JSON
import NodeCore
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups
import Simulation

/// Reads the simulated nodes' state, which changes nothing in the run.
extension SimulatedBackend: ClusterObserver {
    private typealias Partition = SupervisorAPI.PartitionsResponse.Partition

    /// The period over which lag is summarized.
    private static let lagSeconds: Int = 60

    private var regions: [String] { self.cluster.plan.regions.map(\.name) }

    private func runningNodes(in region: Int) -> [(index: Int, process: SimulatedMachine.Process)] {
        self.cluster.members(of: region).compactMap { machine in
            machine.process.map { (machine.index, $0) }
        }
    }

    /// Returns a table's partitions as the first running node of a region knows them.
    private func findPartitioning(of table: String, in region: Int) -> PartitioningReport? {
        self.runningNodes(in: region).lazy.compactMap {
            $0.process.loop.node.reporter.partitioningReports(of: table, now: self.cluster.uptime)
                .first
        }.first
    }

    // MARK: Items

    /// Returns the latest version of each item on any running node; nil if none runs.
    func readStoredItems(of table: String, in region: Int) -> [JSONValue]? {
        let nodes = self.runningNodes(in: region)
        guard !nodes.isEmpty else { return nil }
        let stored = nodes.flatMap { self.cluster.storedItems(of: table, on: $0.index) }
        let latest = Dictionary(stored.map { ($0.key, $0.record) }) {
            $0.timestamp < $1.timestamp ? $1 : $0
        }
        return latest.sorted { $0.key.lexicographicallyPrecedes($1.key) }
            .compactMap { $0.value.item.map(JSONValue.init) }
    }

    /// Returns the version of an item that one node has applied.
    func readStoredRecord(of key: JSONValue, in table: String, on node: Int) -> ItemRecord? {
        guard let process = self.cluster.machines[node].process,
            let (_, key) = self.encode(key, in: table, on: process)
        else { return nil }
        return self.cluster.storedItems(of: table, on: node).first { $0.key == key.bytes }?.record
    }

    private func encode(_ key: JSONValue, in table: String, on process: SimulatedMachine.Process)
        -> (table: TableID, key: ItemKey)?
    {
        guard let record = process.loop.node.table(named: table),
            let attributes = try? ItemJSON.parseItem(key.serialized()),
            let encoded = try? ItemKey(record.schema, keyAttributes: attributes)
        else { return nil }
        return (record.id, encoded)
    }

    func readVersions(of key: JSONValue, in table: String) -> [[StoredItemVersion]] {
        self.regions.indices.map { region in
            let records = self.runningNodes(in: region).lazy.compactMap {
                _,
                process -> [ItemRecord]? in
                guard let (id, key) = self.encode(key, in: table, on: process) else { return nil }
                return try? process.loop.node.reporter.itemVersions(
                    of: key,
                    in: id,
                    now: self.cluster.uptime
                )?.all
            }
            return (records.first ?? []).map { record in
                StoredItemVersion {
                    $0.item = record.item.map(JSONValue.init) ?? .null
                    $0.timestamp = "\(record.timestamp.time).\(record.timestamp.region.rank)"
                    $0.writtenIn = self.regions[Int(record.timestamp.region.rank)]
                }
            }
        }
    }

    // MARK: Partitions

    func readPartitions(of table: String, in region: Int)
        -> [SupervisorAPI.PartitionsResponse.Partition]
    {
        guard let report = self.findPartitioning(of: table, in: region) else { return [] }
        // A deposed leader may not know yet, so the latest term decides.
        let leaders = self.readReplicas(of: table, in: region).filter { $0.role == "leader" }
        return report.serving.enumerated().map { index, placed in
            var partition = Partition { ($0.id, $0.place) = (placed.id.number, index + 1) }
            partition.from = Hex.encode(placed.range.start.bytes)
            partition.to = placed.range.end.map { Hex.encode($0.bytes) }
            partition.nodes = placed.replicas.map { self.nodeNames[Int($0.node.index)] }
            let token = PartitionMap.placementToken(table: report.id, range: placed.range)
            partition.position = Hex.encode(token, digits: 16)
            partition.leader =
                leaders.filter { $0.partition == index + 1 }.max { $0.term < $1.term }?.node
            return partition
        }
    }

    func describeNodes(of region: Int) -> [SupervisorAPI.HashRingStatus.Node] {
        let layout = self.cluster.layout
        return self.cluster.members(of: region).map { machine in
            let member = layout.members[machine.index]
            return .init {
                ($0.name, $0.zone) = (member.name, member.zone)
                $0.state = !machine.isAlive ? "dead" : machine.isPaused ? "frozen" : "up"
                $0.membership = member.state == .leaving ? "leaving" : "member"
            }
        }
    }

    func readRing(of table: String, in region: Int) -> SupervisorAPI.HashRingStatus {
        let (name, partitions) = (self.regions[region], self.readPartitions(of: table, in: region))
        var placed = PlacedRing(
            of: name,
            in: self.cluster.layout,
            replicationFactor: self.cluster.plan.replicationFactor,
            partitions: partitions
        )
        var status = SupervisorAPI.HashRingStatus { ($0.region, $0.layout) = (name, placed.layout) }
        status.nodes = self.describeNodes(of: region)
        status.tables = [.init { ($0.region, $0.table, $0.partitions) = (name, table, partitions) }]
        guard let former = self.formerRings[region] else { return status }
        status.change = placed.describeChange(from: former)
        status.change?.isInProgress = !self.cluster.isRebalanced(region)
        placed.ring = former
        status.change?.formerLayout = placed.layout
        return status
    }

    func locate(_ key: String, in table: String) throws(ClusterError)
        -> SupervisorAPI.KeyLocationReport
    {
        var location = SupervisorAPI.KeyLocationReport { ($0.table, $0.key) = (table, key) }
        for (region, name) in self.regions.enumerated() {
            guard let report = self.findPartitioning(of: table, in: region) else {
                location.silent.append(name)
                continue
            }
            guard let bytes = report.notation.parseKey(key) else {
                let hint = "Write the values of \(report.notation.form)."
                throw ClusterError("this is not a key of \(table)", hint: hint)
            }
            location.hash = Hex.encode(KeyBoundary(key: bytes).token, digits: 16)
            let all = self.readPartitions(of: table, in: region)
            let holders = zip(report.serving, all).filter { $0.0.range.contains(bytes) }.map(\.1)
            location.regions.append(
                .init { ($0.region, $0.partitionCount, $0.partitions) = (name, all.count, holders) }
            )
        }
        return location
    }

    func readReplicas(of table: String, in region: Int) -> [ReplicaStatus] {
        self.runningNodes(in: region).flatMap { index, process in
            let views = process.loop.node.reporter.groupViews
            let status = process.loop.node.reporter.status(now: self.cluster.uptime)
            let partitions = status.tables.first { $0.name == table }?.partitions ?? []
            return partitions.enumerated().compactMap { place, partition -> ReplicaStatus? in
                guard let view = views.first(where: { $0.id == partition.id }) else { return nil }
                return ReplicaStatus(
                    partition: place + 1,
                    node: self.nodeNames[index],
                    role: partition.role,
                    term: partition.term,
                    commit: partition.commit,
                    vote: view.vote.map { self.nodeNames[Int($0.node.index)] },
                    lastIndex: view.last.index.value
                )
            }
        }
    }

    // MARK: Replication

    func readLag(of table: String) -> [LinkLag] {
        guard self.hasLag(table) else { return [] }
        return self.regions.indices.flatMap { source in
            self.regions.indices.filter { $0 != source }.map {
                self.readLag(of: table, from: source, to: $0)
            }
        }
    }

    /// Returns nil while a partition has no leader, which alone knows its backlog.
    func countPendingChanges(of tables: [String]) -> UInt64? {
        let counts = tables.flatMap(self.readLag).map(\.pending)
        return counts.contains(nil) ? nil : counts.compactMap { $0 }.reduce(0, +)
    }

    private func readLag(of table: String, from source: Int, to destination: Int) -> LinkLag {
        let now = self.cluster.uptime
        var link = LinkLag(source: self.regions[source], destination: self.regions[destination])
        // Only a partition's leader knows its backlog.
        let partitions = self.readPartitions(of: table, in: source)
        if !partitions.isEmpty, partitions.allSatisfy({ $0.leader != nil }) {
            let backlogs = self.runningNodes(in: source)
                .flatMap { $0.process.loop.node.reporter.outboundLag(now: now) }
                .filter { $0.table == table && Int($0.destination.rank) == destination }
            link.pending = backlogs.map(\.backlogChanges).reduce(0, +)
            link.oldest = backlogs.map(\.watermarkAge).max()
        }
        // The window must not reach back to the changes of the setup.
        let seconds = min(Self.lagSeconds, 1 + Int((self.now - self.setupEnd) / .seconds(1)))
        var lags = Histogram()
        for (_, process) in self.runningNodes(in: destination) {
            for lag in process.loop.node.reporter.inboundLag(lastSeconds: seconds, now: now)
            where lag.table == table && Int(lag.source.rank) == source {
                lags.merge(lag.histogram)
            }
        }
        if !lags.isEmpty { (link.median, link.max) = (lags.quantile(perMille: 500), lags.max) }
        return link
    }

    func readConflicts(of table: String) -> [WriteConflict] {
        var entries: [ConflictLedgerEntry] = []
        for region in self.regions.indices {
            for (_, process) in self.runningNodes(in: region) {
                for (name, id, _) in process.loop.node.reporter.ledPartitions() where name == table
                {
                    entries +=
                        (try? process.loop.node.reporter.conflicts(of: id, after: 0, max: 1_000))
                        ?? []
                }
            }
        }
        // Each region that decides a conflict records it.
        var losers: Set<HybridTimestamp> = []
        return entries.sorted { $0.record.loser > $1.record.loser }
            .filter { losers.insert($0.record.loser).inserted }
            .map {
                WriteConflict(
                    key: JSONValue($0.key),
                    winner: self.describe($0.record.winnerImage, at: $0.record.winner),
                    loser: self.describe($0.record.loserImage, at: $0.record.loser)
                )
            }
    }

    private func describe(_ image: ConflictRecord.ItemImage, at timestamp: HybridTimestamp)
        -> WriteConflict.Write
    {
        var write = WriteConflict.Write(
            region: self.regions[Int(timestamp.region.rank)],
            time: timestamp.time
        )
        switch image {
        case .item(let bytes): write.item = JSONValue(Item(trusted: bytes))
        case .deletion: write.item = JSONValue.null
        case .omitted: break
        }
        return write
    }

    func measureLoad() -> LoadRates {
        if self.waitsForEffects { self.sleep(for: .seconds(1)) }
        return self.load.rates
    }
}
