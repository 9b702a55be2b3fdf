public import PartitionStore
public import Placement
public import Primitives

/// Views of the cluster's members, links and disks, none of which changes the run.
extension ScriptedCluster {
    /// The current layout, which lacks the spares that have not been added.
    public var layout: ClusterLayout { self.world.membership.layout }

    /// The reading of the monotonic clock that the nodes share.
    public var uptime: Instant { self.world.uptime }

    /// Returns the machines of a region that were added and have not been removed.
    public func members(of region: Int) -> [SimulatedMachine] { self.world.machines(in: region) }

    /// Whether every node of a region knows that all replicas are where the layout wants them.
    public func isRebalanced(_ region: Int) -> Bool { self.world.isRebalanced(region) }

    /// Whether an operator's command would allow a change of nodes now.
    public func allows(_ change: NodeMembershipChange) -> Bool {
        self.world.membership.isChangeSafe(change, lostDisks: [])
    }

    /// Returns the items and tombstones of a table on a running node, by their encoded keys.
    public func storedItems(of table: String, on node: Int) -> [(key: [UInt8], record: ItemRecord)]
    {
        self.world.storedVersions(on: self.world.machines[node], of: table)
    }

    /// The messages that have been sent, and have neither arrived nor been discarded.
    public var messagesInFlight: [LinkMessage] {
        self.world.paths.flatMap { path in
            (0..<path.waiting).compactMap { index -> LinkMessage? in
                let frame = path.frames[index]
                guard frame.epoch >= path.minimumEpoch else { return nil }
                let dueAt = path.isCut ? nil : frame.at
                return LinkMessage(frame.content, on: path, sentAt: frame.sentAt, dueAt: dueAt)
            }
        }
    }

    /// Passes each message to the handler as it is sent, until the handler is set to nil.
    public func observeMessages(_ handler: ((LinkMessage) -> Void)?) { self.world.onSend = handler }
}
