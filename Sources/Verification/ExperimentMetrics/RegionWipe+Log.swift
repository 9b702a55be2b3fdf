import Checkers
import History

extension RegionWipe {
    /// Finds the faults that erased every copy of a region's data.
    ///
    /// Such a fault, with the wipes that overlap it, erases every member that applied a write.
    static func findAll(in log: ExperimentRunLog, names: HistoryStringTable) -> [RegionWipe] {
        // The simulator postpones a wipe until it loses nothing.
        let faults = log.isSimulated ? [] : log.outages(names: names).filter { $0.fault.wipes }
        guard !faults.isEmpty else { return [] }
        let applying = log.applyingNodes(names: names)
        return faults.flatMap { fault in
            let active = faults.filter { $0.from <= fault.from && fault.from <= $0.until ?? .max }
            let cluster = applying.map { region in
                let members = fault.fault.membership.first { $0.name == region.name }?.nodes
                let nodes = region.nodes.filter { members?.contains($0) ?? true }
                return RecordedFault.Region(name: region.name, nodes: nodes)
            }
            let sum = RecordedFault(
                .kill,
                nodes: active.flatMap { $0.fault.nodes },
                wholeRegions: active.flatMap { $0.fault.wholeRegions },
                in: cluster
            )
            // The disks are erased at some time between the start and the first heal.
            let time = active.map { $0.until ?? .max }.min() ?? .max
            return sum.wholeRegions.compactMap(names.regions.firstIndex).map {
                RegionWipe(region: RegionRank($0), time: time)
            }
        }
    }
}
