import CommandKit
import ControlAPI
import JSON
import Primitives

extension ClusterBackend: ClusterObserver {
    func readVersions(of key: JSONValue, in table: String) async throws(ClusterError)
        -> [[StoredItemVersion]]
    {
        let request = ItemRequest { ($0.table, $0.key) = (self.storedName(of: table), key) }
        let report = try await self.call(SupervisorAPI.item, request)
        return self.regions.map { name in report.regions.first { $0.region == name }?.versions ?? []
        }
    }

    func readRing(of table: String, in region: Int) async throws(ClusterError)
        -> SupervisorAPI.HashRingStatus
    {
        var request = SupervisorAPI.HashRingRequest()
        (request.table, request.region) = (self.storedName(of: table), self.regions[region])
        request.layout = true
        var ring = try await self.call(SupervisorAPI.ring, request)
        if !self.hasChangedNodes { ring.change = nil }
        return ring
    }

    func locate(_ key: String, in table: String) async throws(ClusterError)
        -> SupervisorAPI.KeyLocationReport
    {
        let name = self.storedName(of: table)
        return try await self.call(SupervisorAPI.locate, .init { ($0.table, $0.key) = (name, key) })
    }

    func readReplicas(of table: String, in region: Int) async throws(ClusterError)
        -> [ReplicaStatus]
    {
        let status = try await self.call(SupervisorAPI.status)
        let nodes = status.regions.first { $0.name == self.regions[region] }?.nodes ?? []
        return nodes.flatMap { node in
            let found = node.report?.tables.first { $0.name == self.storedName(of: table) }
            return (found?.partitions ?? []).filter { $0.role != "none" }.map {
                ReplicaStatus(
                    partition: $0.place,
                    node: node.name,
                    role: $0.role,
                    term: $0.term,
                    commit: $0.commit
                )
            }
        }
    }

    func readLag(of table: String) async throws(ClusterError) -> [LinkLag] {
        let entries = try await self.call(SupervisorAPI.lag).lag
            .filter { $0.base.table == self.storedName(of: table) }
        // A link has an entry for each window.
        let longest = entries.filter { entry in
            !entries.contains {
                ($0.base.source, $0.base.destination) == (entry.base.source, entry.base.destination)
                    && $0.base.window > entry.base.window
            }
        }
        return longest.map {
            LinkLag(
                source: $0.base.source,
                destination: $0.base.destination,
                pending: $0.extra.backlogChanges,
                oldest: $0.extra.watermarkAgeUs.map(Nanoseconds.microseconds),
                median: $0.base.p50Us.map(Nanoseconds.microseconds),
                max: $0.base.maxUs.map(Nanoseconds.microseconds)
            )
        }
    }

    func readConflicts(of table: String) async throws(ClusterError) -> [WriteConflict] {
        var request = SupervisorAPI.ConflictsRequest()
        (request.table, request.limit) = (self.storedName(of: table), 1_000)
        let list = try await self.call(SupervisorAPI.conflicts, request)
        let convert = { (write: NodeAPI.WriteConflictInfo.Write) in
            let item: JSONValue? = write.kind == "delete" ? JSONValue.null : write.item
            return WriteConflict.Write(
                region: write.region,
                time: UInt64(write.time) ?? 0,
                item: item
            )
        }
        return list.conflicts.map {
            WriteConflict(key: $0.key, winner: convert($0.winner), loser: convert($0.loser))
        }
    }

    func measureLoad() async throws(ClusterError) -> LoadRates {
        let (before, start) = (try await self.call(SupervisorAPI.load).regions, self.now)
        try await self.sleep(for: .seconds(1))
        let after = try await self.call(SupervisorAPI.load).regions
        let seconds = Double(self.now - start) / 1e9
        let rate = { (count: (SupervisorAPI.LoadGeneratorStatus.Region) -> Int) in
            let added = after.map(count).reduce(0, +) - before.map(count).reduce(0, +)
            return Int((Double(added) / seconds).rounded())
        }
        return LoadRates(
            served: rate { $0.reads + $0.writes },
            failed: rate { $0.failed + $0.skipped },
            lastError: after.compactMap(\.lastError).first
        )
    }
}

extension SupervisorAPI.HashRingStatus {
    /// The partitions of the one table that was asked for.
    var partitions: [SupervisorAPI.PartitionsResponse.Partition] {
        self.tables?.first?.partitions ?? []
    }
}
