import Checkers
import History

extension RegionWipe {
    /// Finds the faults that erased every copy of a region's data.
    ///
    /// The title of such a fault ends in `wiped`. It names the region, or it and the wipes that
    /// overlap it name every node of the region that applied a write.
    static func findAll(in log: ExperimentRunLog, names: HistoryStringTable) -> [RegionWipe] {
        let faults = log.outages.filter { $0.text.hasSuffix(" wiped") }
        guard !faults.isEmpty else { return [] }
        var nodes = [Set<InternedNode>](repeating: [], count: names.regions.count)
        for record in log.evidence.applied { nodes[Int(record.region)].insert(record.node) }
        return faults.flatMap { fault in
            let active = faults.filter { $0.from <= fault.from && fault.from <= $0.until ?? .max }
            let targets = Set(
                active.flatMap { $0.text.split { $0 == " " || $0 == "," } }.map(String.init)
            )
            // The disks are erased at some time between the start and the first heal.
            let time = active.map { $0.until ?? .max }.min() ?? .max
            return names.regions.indices.filter { rank in
                targets.contains(names.regions[rank])
                    || !nodes[rank].isEmpty
                        && nodes[rank].allSatisfy { targets.contains(names.displayName($0)) }
            }.map { RegionWipe(region: RegionRank($0), time: time) }
        }
    }
}
