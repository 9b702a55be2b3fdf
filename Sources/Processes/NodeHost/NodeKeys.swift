import Ciphers
import EventLoop
import TLS
import Topology

/// The keys that a node's topology has it use.
struct NodeKeys {
    /// Nil where the inside is open.
    private(set) var peers: TLSContext?
    /// Nil where data are not encrypted.
    private(set) var storage: Keychain?
    /// Nil on one machine; else all that the node says and hears is encrypted by it.
    private(set) var hosts: HostBook?

    init(_ options: NodeOptions, _ topology: Topology) throws(NodeHostError) {
        let security = topology.security
        guard !topology.hasHosts else {
            do throws(TLSError) {
                let hosts = topology.hosts(portOffset: options.portOffset)
                self.hosts = try HostsKey.book(of: hosts, listensAt: options.address)
            } catch {
                throw NodeHostError(error.message)
            }
            return
        }
        if security.atRest == .encrypted {
            self.storage = try Self.read(options.storageKeys, "--storage-keys")
        }
        guard security.inside == .closed else { return }
        let key = try Self.read(options.clusterKey, "--cluster-key").current
        do throws(TLSError) {
            self.peers = try TLSContext(sharedKey: key.derived(for: Array("peers".utf8)))
        } catch {
            throw NodeHostError(error.message)
        }
    }

    static func read(_ path: String?, _ option: String) throws(NodeHostError) -> Keychain {
        guard let path else { throw NodeHostError("the topology's security needs \(option) FILE") }
        do throws(KeyError) {
            return try Keychain(path: path)
        } catch {
            throw NodeHostError(error.message)
        }
    }
}
