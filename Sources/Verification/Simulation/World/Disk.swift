import Journaling
import NodeCore
import PartitionStore
import Primitives

/// The disk of one simulated node: its journal byte for byte, and its items.
///
/// It can refuse writes (full, or broken), be slow, rot, and be read by a process that begins anew.
final class Disk {
    let files: DiskFiles
    let items: DiskItems
    @exclusivity(unchecked) private var random: SplitMix64
    /// A bit of the journal rotted.
    @exclusivity(unchecked) private var hasRottenFile = false

    /// With `losesPower`, what is synced and what is not are told apart.
    init(losesPower: Bool, seed: UInt64) {
        self.files = DiskFiles(losesPower: losesPower)
        self.items = DiskItems(seed: seed)
        self.random = SplitMix64(seed: ~seed)
    }

    /// Small segments, so that a short run has all that becomes of them.
    private static var journalSettings: JournalSettings {
        var settings = JournalSettings()
        settings.segmentBytes = 32 << 10
        settings.unflushedBytesMax = 512 << 10
        settings.flushCheckBytes = 4 << 10
        settings.garbagePercentMax = 5
        settings.garbageBytesMin = 16 << 10
        settings.movedBytesMax = 4 << 10
        settings.readBytes = 4 << 10
        return settings
    }

    /// What a process finds that begins here.
    func open(_ owner: String, _ bug: Bug?) throws(StoreError) -> NodeStorage {
        try NodeStorage(self.files, self.items, owner: owner, Self.journalSettings, bug: bug)
    }

    /// The process died; with `storage` while it committed a turn, which is then in the journal,
    /// whole or in part.
    func processDied(during storage: NodeStorage?, isWhole: Bool, _ bug: Bug?) {
        if let storage {
            if !isWhole { self.files.cutsNextWrite = Int(self.random.below(100)) }
            try? storage.journal.commit(sync: false)
            self.files.cutsNextWrite = nil
        }
        self.items.processDied(isHalf: bug == .batchHalfApplied)
    }

    func powerLost() { self.files.powerLost(&self.random) }

    // MARK: Rot

    /// Reads may fail; what is looked up to check invariants, too.
    var isRotten: Bool { self.hasRottenFile || self.items.isRotten }

    func rotFile() -> Bool {
        guard self.files.rot(&self.random) else { return false }
        self.hasRottenFile = true
        return true
    }
}
