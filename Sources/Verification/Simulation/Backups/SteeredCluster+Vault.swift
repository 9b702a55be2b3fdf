public import PITRArchive
public import PartitionStore
public import Primitives

/// The vault, for whoever steers: nodes append to it, and all else is up to them.
extension SteeredCluster {
    /// What a wall clock shows that is right.
    public var exactTime: WallTime { WallTime(nanoseconds: self.world.exactTime) }

    /// The files of archives by their numbers; to one that is not here nothing can be appended.
    public var archives: [UInt64: MemoryVault] {
        get { self.world.vault.archives }
        set { self.world.vault.archives = newValue }
    }

    /// Has the leaders of a region bring an archive up to now.
    public func urge(_ archive: UInt64, in region: Int) {
        self.world.urge(archive, in: region, to: self.exactTime)
    }

    /// A copy of a node's store as it is now.
    public func checkpoint(of node: Int) -> MemoryStore? {
        self.world.machines[node].disk.items.checkpoint()
    }
}
