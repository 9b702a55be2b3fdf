import Catalog
import Primitives
import RaftGroups

/// Copies the catalog to the item store soon after each change.
///
/// Compaction moves old entries of the catalog's log to the end of the journal, which a power cut
/// can lose. Without the copy, a repair would find the items of old tables but not their schemas.
struct CatalogCopySchedule {
    /// The pause grows with the catalog, which keeps the cost of copying constant.
    private static let pausePerTable = Nanoseconds.milliseconds(5)

    private var copiedVersion: UInt64 = 0
    private var dueAt = Instant.zero

    mutating func copyIfDue(_ context: inout NodeContext) {
        guard context.catalog.version > self.copiedVersion, context.turn.now >= self.dueAt else {
            return
        }
        CatalogStorage.saveCatalogCopy(context)
        self.copiedVersion = context.catalog.version
        self.dueAt = context.turn.now + Self.pausePerTable * UInt64(context.catalog.tables.count)
    }
}
