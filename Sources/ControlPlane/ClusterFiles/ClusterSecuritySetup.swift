import Ciphers
public import CommandKit
import EventLoop
import JSON
import OperatingSystem
public import Topology

/// Prepares the keys and permissions that a topology's `security` settings require.
public struct ClusterSecuritySetup {
    public let directory: ClusterDirectory
    let settings: SecuritySettings

    public init(directory: ClusterDirectory, settings: SecuritySettings) {
        (self.directory, self.settings) = (directory, settings)
    }

    public var isClosedInside: Bool { self.settings.inside == .closed }

    /// The path of the storage key file; nil without encryption at rest.
    public var storageKeys: String? {
        self.settings.atRest == .encrypted ? self.directory.storageKeys : nil
    }

    /// The security arguments for a node process.
    public var nodeArguments: [String] {
        (self.isClosedInside ? ["--cluster-key", self.directory.clusterKey] : [])
            + (self.storageKeys.map { ["--storage-keys", $0] } ?? [])
    }

    /// Monitors for the key files that nodes need to start.
    public var keyFileMonitors: [KeyFileMonitor] {
        [self.isClosedInside ? self.directory.clusterKey : nil, self.storageKeys]
            .compactMap { $0.map(KeyFileMonitor.init) }
    }

    /// Creates missing key files before any process of the cluster starts.
    public func prepareKeyFiles() throws(ClusterError) {
        unlink(self.directory.clusterKey)
        if self.isClosedInside { try self.restrictAccessToOwnUser() }
        if self.settings.signatures == .checked { try self.createAccessKeysFile() }
        guard let path = self.storageKeys, Files.isMissing(path) else { return }
        // A new key could not decrypt existing data, and would occupy the path of the correct one.
        let nodes = Files.entryNames(in: self.directory.nodesDirectory)
        guard !nodes.contains(where: self.directory.holdsData) else {
            throw ClusterError(
                "the topology sets at-rest: encrypted, but the existing data has no \(path)",
                hint: "If the data is encrypted, copy that file from the cluster that wrote it. "
                    + "Otherwise remove at-rest from the topology."
            )
        }
        try self.addKey(to: path)
    }

    private func restrictAccessToOwnUser() throws(ClusterError) {
        guard PeerSocketUser.isSupported else {
            throw ClusterError(
                "inside: closed needs a kernel that reports socket owners (sock_diag)",
                hint: "Remove that setting from the topology on this machine."
            )
        }
        guard chmod(self.directory.path, 0o700) == 0 else {
            throw ClusterError(FileError("restrict access to", self.directory.path))
        }
        try self.addKey(to: self.directory.clusterKey)
        OutboundConnectionPolicy.restrictToOwnUser()
    }

    /// Creates the access key file, if missing, with a root key for programs that Atoll starts.
    private func createAccessKeysFile() throws(ClusterError) {
        let keys: JSONValue = ["root": AccessKeyGenerator.makeCredentials(prefix: "AKIA")]
        let text = Array((keys.prettyPrinted() + "\n").utf8)
        do throws(FileError) {
            _ = try Files.createPrivateFile(text, at: self.directory.keysFile)
        } catch {
            throw ClusterError(error)
        }
        // Nodes inherit it, for their triggers. The root's own key may be replaced.
        let authenticator = ClusterClientCredentials(self.settings, directory: self.directory.path)
        { try? Files.read($0) }
        if let id = authenticator.nonRootKey(in: .current) {
            setenv(ClusterClientCredentials.keyAtStartVariable, id, 1)
        }
    }

    private func addKey(to path: String) throws(ClusterError) {
        do throws(KeyError) {
            try Keychain.addKey(to: path)
        } catch {
            throw ClusterError(error.message, hint: "")
        }
    }
}
