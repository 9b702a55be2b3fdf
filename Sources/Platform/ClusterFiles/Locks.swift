import Ciphers
public import CommandKit
import EventLoop
import Glibc
import JSON
public import Topology

/// What a cluster's directory needs for the `security` of what lies behind its endpoints.
public struct Locks {
    public let directory: ClusterDirectory
    let settings: SecuritySettings

    public init(directory: ClusterDirectory, settings: SecuritySettings) {
        (self.directory, self.settings) = (directory, settings)
    }

    public var isClosedInside: Bool { self.settings.inside == .closed }

    /// Nil while nothing is encrypted.
    public var storageKeys: String? {
        self.settings.atRest == .encrypted ? self.directory.storageKeys : nil
    }

    /// What a node is started with.
    public var nodeWords: [String] {
        (self.isClosedInside ? ["--cluster-key", self.directory.clusterKey] : [])
            + (self.storageKeys.map { ["--storage-keys", $0] } ?? [])
    }

    /// Of the files without which no node starts.
    public var keepers: [KeyKeeper] {
        [self.isClosedInside ? self.directory.clusterKey : nil, self.storageKeys]
            .compactMap { $0.map(KeyKeeper.init) }
    }

    /// Makes what is missing, before any process of the cluster runs.
    public func prepare() throws(ClusterError) {
        unlink(self.directory.clusterKey)
        if self.isClosedInside { try self.closeInside() }
        if self.settings.signatures == .checked { try self.beginKeys() }
        guard let path = self.storageKeys, Files.isGone(path) else { return }
        // A new key would open none of the data, and stand where the right one is to be put.
        let nodes = Files.names(in: self.directory.nodesDirectory)
        guard !nodes.contains(where: self.directory.holdsData) else {
            throw ClusterError(
                "the topology sets at-rest: encrypted, but the existing data has no \(path)",
                hint: "If the data is encrypted, copy that file from the cluster that wrote it. "
                    + "Otherwise remove at-rest from the topology."
            )
        }
        try self.addKey(to: path)
    }

    private func closeInside() throws(ClusterError) {
        guard SocketOwner.isTold else {
            throw ClusterError(
                "inside: closed needs a kernel that reports socket owners (sock_diag)",
                hint: "Remove that setting from the topology on this machine."
            )
        }
        guard chmod(self.directory.path, 0o700) == 0 else {
            throw ClusterError(FileError("restrict access to", self.directory.path))
        }
        try self.addKey(to: self.directory.clusterKey)
        Dialling.keepToOwnUser()
    }

    /// With the root's, for the programs that Atoll starts; a file that is there stays as it is.
    private func beginKeys() throws(ClusterError) {
        let keys: JSONValue = ["root": NewKey.json("AKIA")]
        let text = Array((keys.pretty() + "\n").utf8)
        do throws(FileError) {
            _ = try Files.createSecret(text, at: self.directory.keysFile)
        } catch {
            throw ClusterError(error)
        }
        // Nodes inherit it, for their triggers. The root's own key may be replaced.
        let door = Admittance(self.settings, directory: self.directory.path) { try? Files.read($0) }
        if let id = door.limitedKey(in: .current) { setenv(Admittance.formerKey, id, 1) }
    }

    private func addKey(to path: String) throws(ClusterError) {
        do throws(KeyError) {
            try Keychain.addKey(to: path)
        } catch {
            throw ClusterError(error.message, hint: "")
        }
    }
}
