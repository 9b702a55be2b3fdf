import CommandKit
import JSON
public import RunReports

extension Anomaly {
    /// The address of this anomaly's row in the manual.
    public var link: String {
        "docs/reference/anomalies.md#" + self.rawValue.split(separator: " ").joined(separator: "-")
    }

    /// The row itself, for a handout that works offline.
    var json: JSONValue {
        let meaning = Self.ofStatements.first { $0.key == self }?.value
        return [
            "kind": .string(self.rawValue), "meaning": meaning.map(JSONValue.string) ?? .null,
            "fix": .string(self.fix()), "link": .string(self.link),
        ]
    }
}

extension OrderModel {
    /// Plays an order that is not linearizable beside one copy, and names their difference.
    func classify(_ order: [Move], isAnomaly: Bool) async throws(ClusterError) -> Anomaly {
        var state = self.start
        var (items, results) = (self.evaluator.initialItems, state.replicas.results)
        var kinds: Set<Anomaly> = []
        for move in order {
            let before = state.replicas
            let versions = try await self.apply(move, to: &state)
            guard case .request(let index) = move else { continue }
            let expected = try await self.evaluator.evaluate(index, on: items, results: results)
            (items, results[index]) = (expected.apply(to: items), expected.result)
            let (after, region) = (state.replicas, self.copy(of: index))
            let missed = before.pending.filter { $0.destination == region }.map(\.version)
            let rivals = missed.filter { rival in versions.contains { $0.conflicts(with: rival) } }
            if rivals.contains(where: { after.latestVersion(of: $0.key).item != items[$0.key] }) {
                kinds.insert(.lostUpdate)
            }
            guard isAnomaly, after.results[index] != expected.result else { continue }
            let arrived = before.stores[region].values.map(\.request)
            if missed.contains(where: { arrived.contains($0.request) }) {
                kinds.insert(.halfTransaction)
            }
            guard !versions.isEmpty, self.evaluator.values.isError(expected.result) else {
                continue
            }
            if rivals.isEmpty { kinds.insert(.writeSkew) }
            for rival in rivals.compactMap(\.request) {
                let reversed = try await self.evaluator.evaluate(
                    rival,
                    on: after.items(in: region),
                    results: after.results
                )
                if self.evaluator.values.isError(reversed.result) { kinds.insert(.twoWinners) }
            }
        }
        return Anomaly.ofStatements.map(\.key).first(where: kinds.contains) ?? .staleRead
    }
}
