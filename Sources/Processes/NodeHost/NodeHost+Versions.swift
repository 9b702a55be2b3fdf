import ControlAPI
import NodeCore
import Primitives
import Topology

/// What a supervisor needs to restart nodes one by one, with another binary.
extension NodeHost {
    private static let reliefMillisecondsMax: UInt64 = 600_000

    var program: NodeAPI.Program {
        let own = self.network.terms.own
        return .init {
            $0.build = self.options.build
            $0.formats = .init {
                ($0.oldest, $0.written, $0.newest) = (own.oldest, own.written, own.newest)
            }
            $0.agreed = self.topology.nodes.compactMap { node in
                guard let format = self.network.format(with: node.id) else { return nil }
                return .init { ($0.node, $0.format) = (node.name, format) }
            }
            $0.refusals = self.network.refusals.count
            $0.lastRefusal = self.network.refusals.last
        }
    }

    func relieve(_ request: NodeAPI.DrainRequest) throws(APIError) -> NodeAPI.Relief {
        guard let node = self.topology.node(named: request.node),
            request.ms <= Self.reliefMillisecondsMax
        else { throw APIError(400, "'node' must name a node, and 'ms' be at most ten minutes") }
        self.submit(.relieve(node.id, until: self.now + .milliseconds(request.ms)))
        return .init { $0.leading = self.turns.node.transferableCount }
    }
}
