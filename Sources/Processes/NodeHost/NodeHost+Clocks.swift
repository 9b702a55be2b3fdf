import EventLoop
import NodeCore
import Primitives
import Topology

/// Nodes of a region tell each other what their wall clocks show.
extension NodeHost {
    func tellClock() {
        let now = self.now
        guard self.peerClocks.isDue(now: now) else { return }
        let reading = Message.clockReading(at: now, wall: self.wallClock.now(now.nanoseconds))
        for node in self.region.nodes {
            self.network.send(reading, to: node, sentAt: now)
        }
    }

    func take(reading wall: WallTime, at: Instant, of node: NodeID) {
        let now = self.now
        let own = self.wallClock.now(now.nanoseconds)
        self.peerClocks.take(wall, at: at, of: node, own: own, now: now)
    }
}
