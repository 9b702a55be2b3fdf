import GlobalReplication
import NodeCore
import PartitionStore
import Primitives

/// Where replicas differ, key by key.
extension SimulatedCluster {
    private typealias StoredItemCopy = (node: Int, key: [UInt8], record: ItemRecord)

    /// Describes up to `limit` keys whose replicas hold different versions.
    func describeDivergentKeys(in regions: [Int], max limit: Int) -> [String] {
        var held: [StoredItemCopy] = []
        for machine in self.machines {
            held += self.storedVersions(on: machine).map { (machine.index, $0.key, $0.record) }
        }
        held.sort {
            ($0.key.lexicographicallyPrecedes($1.key)) || ($0.key == $1.key && $0.node < $1.node)
        }
        var lines: [String] = []
        var start = 0
        while start < held.count, lines.count < limit {
            var end = start
            while end < held.count, held[end].key == held[start].key { end += 1 }
            let copies = held[start..<end]
            let copiesMax = regions.reduce(0) {
                $0 + min(self.machines(in: $1).count, self.plan.replicationFactor)
            }
            let timestamp = held[start].record.timestamp
            if copies.count < copiesMax
                || copies.contains(where: { $0.record.timestamp != timestamp })
            {
                lines.append(self.describeItemCopies(Array(copies)))
            }
            start = end
        }
        return lines
    }

    private func describeItemCopies(_ copies: [StoredItemCopy]) -> String {
        let key = copies[0].key
        let length = Int(key[8]) << 8 | Int(key[9])
        let name = [key[10..<10 + length], key[(10 + length)...]].filter { !$0.isEmpty }
            .map { String(decoding: $0, as: UTF8.self) }.joined(separator: "|")
        let texts = copies.map { node, _, record in
            let write = record.item?.writeID.map { String(decoding: $0, as: UTF8.self) } ?? "?"
            return "\(self.nodeName(node)) \(record.isTombstone ? "deleted" : write) at "
                + "\(record.timestamp.time % 1_000_000_000_000).\(record.timestamp.region.rank)"
        }
        return "\(name): " + texts.joined(separator: ", ")
    }
}
