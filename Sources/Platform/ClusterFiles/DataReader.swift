public import CommandKit
public import Topology

/// Reads data directories of stopped nodes; the program knows how, and the supervisor need not.
public struct DataReader: Sendable {
    /// A table, and the regions that it is in.
    public struct Table: Equatable, Sendable {
        public var name: String
        /// A witness is among them.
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

    /// With the file of keys, where the data are encrypted.
    public typealias CatalogReader =
        @Sendable (_ directory: String, _ keysFile: String?) throws(ClusterError) -> Catalog

    public typealias Migrator = @Sendable (ClusterDirectory, Topology) throws(ClusterError) -> Void

    /// The charter that a directory was last served under; nil when it has none.
    public var charter: @Sendable (_ directory: String) -> Charter?
    public var catalog: CatalogReader
    /// Converts data of an earlier release, and rejects unsupported formats.
    public var migrate: Migrator

    public init(
        charter: @escaping @Sendable (_ directory: String) -> Charter?,
        catalog: @escaping CatalogReader,
        migrate: @escaping Migrator = { _, _ in }
    ) {
        self.charter = charter
        self.catalog = catalog
        self.migrate = migrate
    }
}
