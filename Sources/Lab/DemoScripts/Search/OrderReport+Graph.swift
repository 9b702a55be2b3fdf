public import CommandKit
public import JSON

extension OrderReport {
    private struct WalkNode {
        var state: OrderModel.State
        /// A move always leads to a later node.
        var moves: [(move: OrderModel.Move, node: Int)] = []
    }

    /// Returns the report with its states, through which a handout's reader can walk.
    ///
    /// A node has `rows`, and either `moves` as pairs of a move and a node, or an `outcome` and
    /// `linearizable`. Rows and moves repeat often, so they are indexes into `parts`.
    public func makeGraph() async throws(ClusterError) -> JSONValue {
        let parts = ValueTable([])
        var nodes: [JSONValue] = []
        for node in try await self.listWalkNodes() {
            var moves: [JSONValue] = []
            for (move, next) in node.moves {
                let events = try await self.model.makeEvents(for: move, from: node.state)
                let part: JSONValue = [
                    "label": .string(self.describe(move)), "events": .array(events.map(\.json)),
                ]
                moves.append([.integer(parts.intern(part)), .integer(next)])
            }
            let rows = self.script.regions.indices.map { region -> JSONValue in
                let items = node.state.replicas.items(in: self.script.hasDeliveries ? region : 0)
                return .integer(parts.intern(.strings(self.values.describe(items))))
            }
            var json: JSONValue = ["rows": .array(rows), "moves": .array(moves)]
            if let index = node.state.outcome.flatMap({ self.indexes[$0] }) {
                json["outcome"] = .integer(index)
                json["linearizable"] = .bool(node.state.isLinearizable)
            }
            nodes.append(json)
        }
        return self.json.addingMembers(["nodes": .array(nodes), "parts": .array(parts.values)])
    }

    /// Returns all states, or only one order of each outcome if the search left orders out.
    private func listWalkNodes() async throws(ClusterError) -> [WalkNode] {
        guard self.search.isPruned || !self.isComplete else {
            return self.search.nodes.map {
                let moves = zip(self.model.moves(from: $0.state), $0.successors)
                return WalkNode(state: $0.state, moves: Array(moves))
            }
        }
        var nodes = [WalkNode(state: self.model.start)]
        for outcome in self.outcomes {
            var index = 0
            for move in outcome.order {
                if let known = nodes[index].moves.first(where: { $0.move == move }) {
                    index = known.node
                    continue
                }
                var state = nodes[index].state
                try await self.model.apply(move, to: &state)
                let next = nodes.count
                nodes[index].moves.append((move, next))
                nodes.append(WalkNode(state: state))
                index = next
            }
        }
        return nodes
    }

    private func describe(_ move: OrderModel.Move) -> String {
        switch move {
        case .request(let index): self.script.describe(request: index)
        case .deliver(let change): self.values.describe(change, regions: self.script.regions)
        case .deliverRest: "deliver all pending changes"
        }
    }
}
