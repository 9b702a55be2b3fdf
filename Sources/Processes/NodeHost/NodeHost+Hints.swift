import DataModel
import DynamoAPI
import HTTP
import NodeCore
import Primitives
import Topology

extension NodeHost {
    /// Returns the hint for an operation that the core forwards to `node`.
    func makeLeaderHint(for operation: Operation, leader node: NodeID) -> LeaderHint? {
        guard let route = self.core.withNode({ $0.leaderRoute(of: operation) }) else { return nil }
        return LeaderHint(
            table: Array(route.table.utf8),
            attribute: route.partitionKey.name,
            tokens: route.tokens,
            node: self.topology.node(node).name
        )
    }
}
