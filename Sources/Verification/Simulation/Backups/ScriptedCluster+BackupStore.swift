public import PITRArchive
public import PartitionStore
public import Primitives

/// Access to the backup store, to which nodes only append; the caller does everything else.
extension ScriptedCluster {
    /// The true wall-clock time.
    public var exactTime: WallTime { WallTime(nanoseconds: self.world.exactTime) }

    /// The files of each archive, by id; appends to any other archive fail.
    public var archives: [UInt64: MemoryBackupStore] {
        get { self.world.backupStore.archives }
        set { self.world.backupStore.archives = newValue }
    }

    /// Has the leaders of a region bring an archive up to now.
    public func flushArchive(_ archive: UInt64, in region: Int) {
        self.world.flushArchive(archive, in: region, to: self.exactTime)
    }

    /// A copy of a node's store as it is now.
    public func copyItemStore(ofNode node: Int) -> MemoryStore? {
        self.world.machines[node].disk.items.checkpoint()
    }
}
