import DynamoAPI
import NodeCore
import PartitionStore
import Primitives
import RaftGroups
import RocksStore
import Topology

/// Collects the measurements for ``WriteAdmissionControl``.
extension NodeHost {
    func makePressureSampler() -> () -> WritePressure {
        var replication = ReplicationDebt()
        return { [unowned self] in
            var pressure = WritePressure()
            // A stalled node fails its requests at once.
            guard !self.core.isStalled else { return pressure }
            let now = self.now
            let load = self.core.measureWriteLoad(now: now)
            for (node, time) in load.roundTrips {
                let emulated = 2 * (self.network.delayLimit(from: node) ?? 0)
                pressure.delay = max(pressure.delay, time - min(time, emulated))
            }
            let debt = replication.update(load.backlogs, now: now) { self.normalRoundTrip(to: $0) }
            pressure.debt = max(debt, self.disk.items?.debt ?? 0)
            pressure.diskDebt = self.disk.files?.writeback.debt ?? 0
            pressure.largeItemBytes = load.largeItemBytes
            return pressure
        }
    }

    /// Returns the size of the item that an update changes, or nil unless this node is its leader.
    func storedBytes(ofItemIn update: ItemWrite) -> Int? {
        let now = self.now
        let record = self.core.withNode {
            $0.reporter.readStoredRecord(at: update.key, of: update.table, now: now)
        }
        return record.map { $0?.bytes.count ?? 0 }
    }

    /// Returns the topology's round trip to a region, or nil if the link from there is impaired.
    private func normalRoundTrip(to region: RegionID) -> Nanoseconds? {
        guard let node = self.topology.nodes.first(where: { $0.region == region && !$0.isGone })?.id
        else { return nil }
        let inbound = self.topology.linkSettings(from: node, to: self.member.id)
        let outbound = self.topology.linkSettings(from: self.member.id, to: node)
        let back = inbound.latency + inbound.jitter
        guard self.network.delayLimit(from: node) == back else { return nil }
        return outbound.latency + outbound.jitter + back
    }
}
