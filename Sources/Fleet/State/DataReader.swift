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

    /// The charter that a directory was last served under; nil when it has none.
    public var charter: @Sendable (_ directory: String) -> Charter?
    public var catalog: @Sendable (_ directory: String) throws(ClusterError) -> Catalog

    public init(
        charter: @escaping @Sendable (_ directory: String) -> Charter?,
        catalog: @escaping @Sendable (_ directory: String) throws(ClusterError) -> Catalog
    ) {
        self.charter = charter
        self.catalog = catalog
    }
}
