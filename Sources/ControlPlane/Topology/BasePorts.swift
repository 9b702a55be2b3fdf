/// The first port of each port range, and the ports that follow from them for a node.
///
/// A node's ports depend only on its slot, so they stay the same while the cluster grows.
struct BasePorts: Equatable, Sendable {
    var regions: UInt16
    var clients: UInt16
    var peers: UInt16
    var dax: UInt16
    var agents: UInt16

    /// The distance between the default ranges for clients and peers, 8100 and 8200.
    private static let defaultGap = 100
    /// The distance from the first client port to the ports of the further nodes: 10400 by default.
    ///
    /// That is beyond the ranges of DAX and of 1,024 agents. It also avoids 10000, which users'
    /// programs often take, and the first 400 ports of a cluster whose offset is a multiple of 500.
    private static let overflowDistance = 2_300

    /// The number of nodes that fit the ranges for clients and peers.
    ///
    /// Each further node takes two ports from ``firstOverflowPort``. Ranges that a file has moved
    /// apart are not continued elsewhere.
    var slotsInRanges: Int {
        Int(self.peers) - Int(self.clients) == Self.defaultGap ? Self.defaultGap : .max
    }

    var firstOverflowPort: Int { Int(self.clients) + Self.overflowDistance }

    func nodePorts(slot: Int) -> (client: UInt16, peer: UInt16, agent: UInt16) {
        var (client, peer) = (Int(self.clients) + slot, Int(self.peers) + slot)
        if slot >= self.slotsInRanges {
            client = self.firstOverflowPort + 2 * (slot - self.slotsInRanges)
            peer = client + 1
        }
        let agent = Int(self.agents) + slot
        return (UInt16(clamping: client), UInt16(clamping: peer), UInt16(clamping: agent))
    }
}
