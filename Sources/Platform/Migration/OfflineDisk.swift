import Ciphers
import Journaling
import RocksStore
import Topology

/// The open data directory of a node that is not running.
struct OfflineDisk {
    let storage: NodeStorage
    private let items: RocksStore
    private let files: JournalDirectory

    /// Opens damaged data if `isSalvaging`, and otherwise creates the directory.
    init(_ path: String, _ identity: StoreIdentity, keys: Keychain?, isSalvaging: Bool) throws {
        self.items = try RocksStore(
            path: path,
            identity: identity,
            create: !isSalvaging,
            settings: RocksSettings(keys: keys)
        )
        self.files = try JournalDirectory(path, isSynced: true)
        var segments: any SegmentFiles = self.files
        if let keys { segments = EncryptedSegments(self.files, keys, isSynced: true) }
        self.storage = try NodeStorage(
            segments,
            self.items,
            owner: identity.description,
            isSalvaging: isSalvaging
        )
    }

    /// Creates the directory of a node's first incarnation.
    init(
        creating node: String,
        of membership: ClusterMembership,
        in folder: String,
        keys: Keychain? = nil
    ) throws {
        let identity = StoreIdentity(
            cluster: membership.cluster,
            node: node,
            incarnation: 1,
            membership: membership.text
        )
        try self.init("\(folder)/\(node)/data", identity, keys: keys, isSalvaging: false)
    }

    /// Raises the directory's format to at least `format`, and returns the result.
    func raiseFormat(to format: UInt16) throws -> UInt16 {
        try StoreIdentity.raiseFormatVersion(of: self.items.path, to: format)
    }

    func flushAndClose() throws {
        try self.items.flush(waits: true)
        self.close()
    }

    func close() {
        self.items.close()
        self.files.close()
    }
}
