import DataModel
import Primitives
import Throttling

/// Units that a table or a global index is charged.
struct CapacityCharge {
    let use: CapacityKind
    let halfUnits: Int
    /// The table or the index.
    let tableOrIndex: TableID
    let partition: PartitionID?
    /// A key of the charged table or index, or nil for a page of a scan.
    let key: ItemKey?

    init(
        _ use: CapacityKind,
        halfUnits: Int,
        to tableOrIndex: TableID,
        in partition: PartitionID? = nil,
        at key: ItemKey? = nil
    ) {
        self.use = use
        self.halfUnits = halfUnits
        self.tableOrIndex = tableOrIndex
        self.partition = partition
        self.key = key
    }
}
