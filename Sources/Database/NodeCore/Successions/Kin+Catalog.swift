import Catalog
import Placement
import Primitives
import RaftGroups

extension Kin {
    /// What a replica is told of splits and merges.
    init(of id: PartitionID, _ catalog: Catalog) {
        let lineage = catalog.lineage
        self.init()
        self.version = catalog.version
        if let succession = lineage.succession(of: id) {
            self.heirs = succession.heirs.compactMap { catalog.map.partition($0) }
            self.isDraining = succession.phase != .filling
            self.isClosing = succession.phase == .closing
        }
        let retired = lineage.retirement(of: id)
        self.isRetired = retired != nil
        self.isDischarged = retired?.isDischarged == true
        self.isFilled = lineage.isFilled(id)
        let ancestors = catalog.ancestors(of: id)
        self.awaitsIndexes = self.isFilled || ancestors.contains(where: \.owesIndexes)
        self.awaitsRegions = self.isFilled || ancestors.contains(where: \.owesRegions)
        self.triggersDone = ancestors.first?.triggersDone.filter { trigger in
            ancestors.allSatisfy { $0.triggersDone.contains(trigger) }
        }
    }
}
