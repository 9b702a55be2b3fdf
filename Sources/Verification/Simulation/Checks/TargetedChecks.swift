import GlobalReplication
import History
import NodeCore
import PartitionStore
import Primitives

extension History {
    /// Finds a stale read that returned a version which the item never had in the read's region.
    func findNeverAppliedVersion(among staleReads: Set<UInt64>) -> String? {
        struct Version: Hashable {
            var region: RegionRank
            var key: InternedKey
            var write: InternedWriteID
        }
        var applied: Set<Version> = []
        var reads: [UInt64: (region: RegionRank, key: InternedKey?)] = [:]
        var returned: [(id: UInt64, version: Version)] = []
        func recordRead(_ id: UInt64, _ key: InternedKey?, _ seen: ObservedValue) {
            guard let read = reads[id], let key = key ?? read.key, let write = seen.name else {
                return
            }
            returned.append((id, Version(region: read.region, key: key, write: write)))
        }
        for event in self.events where !staleReads.isEmpty {
            switch event {
            case .apply(let record) where record.decision == .applied:
                guard let write = record.write.name else { continue }
                applied.insert(Version(region: record.region, key: record.key, write: write))
            case .invoke(let read) where staleReads.contains(read.id):
                reads[read.id] = (read.region, read.key)
            case .pageRequest(let read) where staleReads.contains(read.id):
                reads[read.id] = (read.region, nil)
            case .ok(let completion): recordRead(completion.id, nil, completion.write)
            case .row(let row): recordRead(row.id, row.key, row.write)
            default: break
            }
        }
        return returned.first { !applied.contains($0.version) }.map { id, version in
            "a stale read returned a version that the item never had: operation \(id) read "
                + "\(self.names.displayName(version.write)) "
                + "of \(self.names.displayName(version.key)) in "
                + self.names.regions[Int(version.region)]
        }
    }
}

extension SimulatedCluster {
    /// Finds a conflict that the ledger of one partition has twice.
    var repeatedConflict: String? {
        struct Pair: Hashable {
            var key: [UInt8]
            var winner: HistoryTimestamp
            var loser: HistoryTimestamp
        }
        for machine in self.machines where !machine.disk.isCorrupt {
            guard let process = machine.process else { continue }
            for replica in process.loop.node.reporter.servingReplicas(
                of: WorkloadRequestBuilder.table
            ) {
                var seen: Set<Pair> = []
                let entries = try? process.loop.node.reporter.conflicts(
                    of: replica.id,
                    after: 0,
                    max: 100_000
                )
                for record in (entries ?? []).map(\.record) {
                    let (winner, loser) = (
                        HistoryTimestamp(record.winner), HistoryTimestamp(record.loser)
                    )
                    guard seen.insert(Pair(key: record.key, winner: winner, loser: loser)).inserted
                    else {
                        return "a conflict is recorded twice: partition \(replica.id.number) on "
                            + "\(self.nodeName(machine.index)), loser \(loser.time)"
                    }
                }
            }
        }
        return nil
    }
}
