public import CommandKit
import DemoCatalog
public import JSON

extension OrderReport {
    /// Returns the report with its states, through which a handout's reader can walk.
    ///
    /// A node has `rows`, and either `moves` as pairs of a move and a node, or an `outcome`. Rows
    /// and moves repeat often, so they are indexes into `parts`.
    public func makeGraph() async throws(ClusterError) -> JSONValue {
        let parts = ValueTable([])
        var nodes: [JSONValue] = []
        for (index, node) in self.search.nodes.enumerated() {
            var moves: [JSONValue] = []
            for (move, next) in zip(self.search.moves(from: node.state), node.successors) {
                var state = node.state
                let events = try await self.search.apply(move, to: &state)
                let part: JSONValue = [
                    "label": .string(self.describe(move)), "events": .array(events.map(\.json)),
                ]
                moves.append([.integer(parts.intern(part)), .integer(next)])
            }
            let rows = self.script.regions.indices.map { region -> JSONValue in
                let items = node.state.items(in: self.script.hasDeliveries ? region : 0)
                return .integer(parts.intern(.strings(self.values.describe(items))))
            }
            var json: JSONValue = ["rows": .array(rows), "moves": .array(moves)]
            json["outcome"] = self.search.outcome(at: index).flatMap { self.indexes[$0] }.map {
                .integer($0)
            }
            nodes.append(json)
        }
        return self.json.addingMembers(["nodes": .array(nodes), "parts": .array(parts.values)])
    }

    private func describe(_ move: OrderSearch.Move) -> String {
        switch move {
        case .request(let index): self.script.describe(request: index)
        case .deliver(let change): self.values.describe(change, regions: self.script.regions)
        case .deliverRest: "deliver all pending changes"
        }
    }
}
