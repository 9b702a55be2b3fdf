public import CommandKit
public import Topology

/// Reads the data directories of stopped nodes, so the supervisor need not know their format.
public struct OfflineNodeReader: Sendable {
    /// A table, and the regions that it is in.
    public struct Table: Equatable, Sendable {
        public var name: String
        /// The table's regions, including a witness.
        public var regions: [String]
        public var isStrong: Bool

        public init(name: String, regions: [String], isStrong: Bool = false) {
            self.name = name
            self.regions = regions
            self.isStrong = isStrong
        }
    }

    /// A node's copy of its region's catalog.
    public typealias Catalog = (version: UInt64, tables: [Table])

    /// Reads a node's catalog, using the key file if the data is encrypted.
    public typealias CatalogReader =
        @Sendable (_ directory: String, _ keysFile: String?) throws(ClusterError) -> Catalog

    public typealias Migrator = @Sendable (ClusterDirectory, Topology) throws(ClusterError) -> Void

    public typealias Repairer =
        @Sendable (ClusterDirectory, _ onlyAfterPowerCut: Bool) throws(ClusterError) -> Void

    /// Returns the membership last stored in a data directory; nil if it has none.
    public var membership: @Sendable (_ directory: String) -> ClusterMembership?
    public var catalog: CatalogReader
    /// Converts data of an earlier release, and rejects unsupported formats.
    public var migrate: Migrator
    /// Rebuilds the data of all nodes from what their disks still hold.
    public var repair: Repairer

    public init(
        membership: @escaping @Sendable (_ directory: String) -> ClusterMembership?,
        catalog: @escaping CatalogReader,
        migrate: @escaping Migrator = { _, _ in },
        repair: @escaping Repairer = { _, _ in }
    ) {
        self.membership = membership
        self.catalog = catalog
        self.migrate = migrate
        self.repair = repair
    }
}
