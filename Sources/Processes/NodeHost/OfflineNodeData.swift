import Catalog
import Ciphers
import NodeCore
import PartitionStore
import Placement
import Primitives
import RocksStore
public import Topology

/// Inspects and compacts the data directory of a node that is not running.
public enum OfflineNodeData {
    /// Returns the membership stored with the data, or nil if there is none.
    public static func readMembership(in directory: String) -> ClusterMembership? {
        guard let identity = try? StoreIdentity.read(from: directory) else { return nil }
        return ClusterMembership(text: identity.membership)
    }

    /// Compacts an unencrypted store; returns its size in bytes before and after, or nil if the
    /// directory has none.
    public static func compactStore(in directory: String) throws(NodeHostError)
        -> (before: Int, after: Int)?
    {
        do throws(StoreError) {
            guard let identity = try StoreIdentity.read(from: directory) else { return nil }
            let disk = try NodeDisk(directory, identity, create: false, isSynced: false, keys: nil)
            defer { disk.close() }
            guard let items = disk.items else { return nil }
            let before = items.diskBytes
            items.compactAndWait()
            return (before, items.diskBytes)
        } catch {
            throw NodeHostError(error)
        }
    }

    /// A node's copy of its region's catalog: tables with the regions that they are in.
    public struct Catalog: Sendable {
        public var version: UInt64
        public var tables: [(name: String, regions: [String], isStrong: Bool)]
    }

    public static func readCatalog(in directory: String, keysFile: String?) throws(NodeHostError)
        -> Catalog
    {
        let keys =
            keysFile == nil
            ? nil : try NodeEncryptionKeys.loadKeychain(at: keysFile, option: "--storage-keys")
        do throws(StoreError) {
            guard let identity = try StoreIdentity.read(from: directory),
                let membership = ClusterMembership(text: identity.membership),
                let id = membership.id(ofNode: identity.node)
            else { throw .corrupt("\(directory) has no membership in its identity file") }
            let disk = try NodeDisk(directory, identity, create: false, isSynced: false, keys: keys)
            defer { disk.close() }
            let settings = NodeSettings(
                id: NodeID(UInt16(id)),
                incarnation: identity.incarnation,
                layout: membership.layout,
                replicationFactor: membership.replicationFactor,
                partitionsPerTable: 1,
                usesHybridClock: true,
                seed: 1
            )
            let node = try Node(settings: settings, storage: disk.storage, now: .zero)
            return Catalog(
                version: node.catalogVersion,
                tables: node.reporter.status(now: .zero).tables.map { table in
                    let regions = table.replicas.map { settings.layout.name(of: $0) }
                    return (table.name, regions, node.table(named: table.name)?.isStrong == true)
                }
            )
        } catch {
            throw NodeHostError(error.message)
        }
    }
}
