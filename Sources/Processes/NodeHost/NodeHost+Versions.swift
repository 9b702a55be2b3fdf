import ControlAPI
import NodeCore
import Primitives
import Topology

/// Supports the supervisor's rolling upgrades.
extension NodeHost {
    private static let drainMillisecondsMax: UInt64 = 600_000

    var program: NodeAPI.BinaryVersionInfo {
        let own = self.network.negotiator.own
        return .init {
            $0.build = self.options.build
            $0.formats = .init {
                ($0.oldest, $0.written, $0.newest) = (own.oldest, own.written, own.newest)
            }
            $0.agreed = self.topology.nodes.compactMap { node in
                guard let format = self.network.negotiatedFormat(with: node.id) else { return nil }
                return .init { ($0.node, $0.format) = (node.name, format) }
            }
            $0.refusals = self.network.rejections.count
            $0.lastRefusal = self.network.rejections.last
        }
    }

    func drainLeadership(_ request: NodeAPI.DrainRequest) throws(APIError)
        -> NodeAPI.LeaderDrainStatus
    {
        guard let node = self.topology.node(named: request.node),
            request.ms <= Self.drainMillisecondsMax
        else { throw APIError(400, "'node' must name a node, and 'ms' be at most ten minutes") }
        self.submitEvent(.drain(node.id, until: self.now + .milliseconds(request.ms)))
        return .init { $0.leading = self.core.node.transferableCount }
    }
}
