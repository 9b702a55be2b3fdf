import Catalog
import GlobalReplication
import Journaling
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// From a store's records to the catalog: at a start, and after a snapshot arrived.
extension Node {
    static func emptyCatalog(_ settings: NodeSettings) -> Catalog {
        var catalog = Catalog(
            region: settings.region,
            ring: settings.layout.founders(of: settings.region),
            replicationFactor: settings.replicationFactor
        )
        catalog.bug = settings.bug
        return catalog
    }

    /// Of a group that there never is.
    private static let keptKey = PartitionKeys.foreign(PartitionID(.max - 1))

    /// Puts the catalog aside when a snapshot erases what it was made of.
    ///
    /// After a restart it would otherwise begin earlier than it was, found again what has moved
    /// away, and erase what has come back since.
    func keepCatalog() { self.turn.storage.put(.meta, Self.keptKey, self.catalog.encoded) }

    mutating func restoreKeptCatalog() throws(StoreError) {
        guard let bytes = try self.turn.store.get(.meta, Self.keptKey) else { return }
        do throws(DecodingError) {
            try self.catalog.restore(bytes)
        } catch {
            throw .corrupt("the catalog of this node's data directory cannot be read")
        }
    }

    /// Reads the last whole state and replays what was applied since.
    ///
    /// - Returns: how far it is applied, and up to where the store holds it whole.
    mutating func restoreCatalog(
        _ stored: StoredGroup
    ) throws(StoreError) -> (applied: LogIndex, saved: LogIndex) {
        var catalog = Self.emptyCatalog(self.settings)
        var reached = LogIndex.zero
        if let bytes = try stored.savedState() {
            do throws(DecodingError) {
                var reader = ByteReader(bytes)
                reached = LogIndex(try reader.u64())
                try catalog.restore(try reader.block())
            } catch {
                throw .corrupt("the catalog of this node's data directory cannot be read")
            }
        }
        let saved = reached
        try stored.replay(after: reached) { entry throws(StoreError) in
            reached = entry.index
            guard entry.kind == .command else { return }
            guard let command = try? CatalogCommand(decoding: entry.payload) else {
                throw .later("entry \(entry.index.value) of the catalog")
            }
            _ = catalog.apply(command, at: entry.index.value)
        }
        // A snapshot may be of a node that had not applied yet what this one had.
        if catalog.version >= self.catalog.version { self.catalog = catalog }
        return (reached, saved)
    }
}
