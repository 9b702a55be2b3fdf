import EventLoop
import Topology

extension NodeHost {
    private static let idleSyncInterval: UInt64 = 500_000_000

    /// Ties the node to its parent, and lets an agent's node start after a kill and a reboot.
    ///
    /// Hosts share no `TurnTable`, so only a synced journal is known to be whole. The node syncs
    /// when its agent dies, and also when it is idle, in case both are killed together.
    func prepareForKills() throws(LoopError) {
        let needsSync = self.topology.hasHosts && self.syncPolicy != .everyTurn
        if needsSync {
            self.loop.startTimer(
                afterNanoseconds: Self.idleSyncInterval,
                everyNanoseconds: Self.idleSyncInterval
            ) { [unowned self] in self.disk.syncIfIdle() }
        }
        guard self.options.diesWithParent else { return }
        if needsSync {
            try self.loop.stopOnParentExit { [loop] in loop.stop() }
        } else {
            try self.loop.terminateOnParentExit { [loop] in loop.stop() }
        }
    }
}
