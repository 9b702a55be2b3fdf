import Ciphers
import EventLoop
import NodeCore
import OperatingSystem
import PartitionStore
import Primitives
import RocksStore
import Topology

/// Opens a node's disk and creates its core from the stored data.
extension NodeHost {
    struct NodeAndDisk: ~Copyable {
        var disk: NodeDisk
        var node: Node
    }

    static func openNode(
        options: NodeOptions,
        membership found: NodeMembershipLoader,
        topology: Topology,
        member: Topology.Node,
        keys: Keychain?,
        now: UInt64
    ) throws(NodeHostError) -> NodeAndDisk {
        do throws(StoreError) {
            let instant = Instant(nanoseconds: now)
            let known = found.storedIdentity
            guard known != nil || options.bootstraps else {
                // A lost disk leaves an empty directory, so reject one that holds unknown files.
                let entries = directoryEntries(options.data)
                if let file = entries.first(where: { $0 != "identity.new" }) {
                    throw .io(
                        "\(options.data) holds files that are not Atoll's (\(file)); "
                            + "choose another directory, or move them away"
                    )
                }
                let disk = try NodeDisk.none
                let settings = NodeSettings(options, found.membership, topology, member, 0)
                let node = try Node(settings: settings, storage: disk.storage, now: instant)
                return NodeAndDisk(disk: disk, node: node)
            }
            let incarnation = known?.incarnation ?? 1
            let disk = try NodeDisk(
                options.data,
                Self.makeStoreIdentity(
                    options: options,
                    membership: found.membership,
                    incarnation: incarnation
                ),
                create: known == nil,
                isSynced: SyncPolicy(topology, options) == .everyTurn,
                keys: keys,
                start: (member.id, options)
            )
            let settings = NodeSettings(options, found.membership, topology, member, incarnation)
            let node = try Node(settings: settings, storage: disk.storage, now: instant)
            return NodeAndDisk(disk: disk, node: node)
        } catch {
            throw NodeHostError(error)
        }
    }

    static func makeStoreIdentity(
        options: NodeOptions,
        membership: ClusterMembership,
        incarnation: UInt32
    ) -> StoreIdentity {
        StoreIdentity(
            cluster: options.cluster,
            node: options.node,
            incarnation: incarnation,
            membership: membership.text
        )
    }
}
