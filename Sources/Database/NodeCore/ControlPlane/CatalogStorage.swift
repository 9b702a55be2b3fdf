import Catalog
import GlobalReplication
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Loads the catalog from the store at startup and after a snapshot.
enum CatalogStorage {
    static func emptyCatalog(_ settings: NodeSettings) -> Catalog {
        var catalog = Catalog(
            region: settings.region,
            ring: settings.layout.initialRing(of: settings.region),
            replicationFactor: settings.replicationFactor
        )
        catalog.bug = settings.bug
        return catalog
    }

    /// Saves the catalog before a snapshot erases its log and checkpoint.
    ///
    /// Otherwise a restart would go back to an older catalog, recreate replicas that have moved
    /// away, and erase those that have since returned.
    static func saveCatalogCopy(_ context: NodeContext) {
        context.turn.storage.put(.meta, PartitionStoreKeys.catalogCopyKey, context.catalog.encoded)
    }

    static func restoreCatalogCopy(_ context: inout NodeContext) throws(StoreError) {
        guard let bytes = try context.turn.store.get(.meta, PartitionStoreKeys.catalogCopyKey)
        else {
            return
        }
        do throws(DecodingError) {
            try context.catalog.restore(fromSnapshot: bytes)
        } catch {
            throw .corrupt("the catalog of this node's data directory cannot be read")
        }
    }

    /// Loads the last checkpoint and replays the entries applied since.
    ///
    /// - Returns: The applied index and the checkpoint's index.
    static func restoreCatalog(
        _ stored: RaftGroupStorage,
        _ context: inout NodeContext
    ) throws(StoreError) -> (applied: LogIndex, saved: LogIndex) {
        var catalog = Self.emptyCatalog(context.settings)
        var reached = LogIndex.zero
        if let bytes = try stored.loadCheckpoint() {
            do throws(DecodingError) {
                var reader = ByteReader(bytes)
                reached = LogIndex(try reader.readU64())
                try catalog.restore(fromSnapshot: try reader.readSizedBytes())
            } catch {
                throw .corrupt("the catalog of this node's data directory cannot be read")
            }
        }
        let saved = reached
        try stored.replayLog(after: reached) { entry throws(StoreError) in
            reached = entry.index
            guard entry.kind == .command else { return }
            guard let command = try? CatalogCommand(decoding: entry.payload) else {
                throw .newerFormat("entry \(entry.index.value) of the catalog")
            }
            _ = catalog.apply(command, at: entry.index.value)
        }
        // The snapshot's sender may have applied fewer entries than this node.
        if catalog.version >= context.catalog.version { context.catalog = catalog }
        return (reached, saved)
    }
}
