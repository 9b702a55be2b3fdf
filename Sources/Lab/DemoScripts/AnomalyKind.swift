import CommandKit
import JSON

/// The way in which an order's outcome differs from that of one copy in the same order.
///
/// The cases are in the order of their precedence, because one order can show several.
public enum AnomalyKind: String, CaseIterable, Sendable {
    case twoWinners = "two winners"
    case lostUpdate = "lost update"
    case writeSkew = "write skew"
    case halfTransaction = "half a transaction"
    case staleRead = "stale read"

    /// The address of this kind's row in the manual's table of anomalies.
    public var link: String {
        "docs/reference/anomalies.md#" + self.rawValue.split(separator: " ").joined(separator: "-")
    }

    /// The row itself, for a handout that works offline.
    var json: JSONValue {
        let (meaning, fix) = self.row
        return [
            "kind": .string(self.rawValue), "meaning": .string(meaning), "fix": .string(fix),
            "link": .string(self.link),
        ]
    }

    private var row: (meaning: String, fix: String) {
        switch self {
        case .twoWinners:
            (
                "Two writes to one item succeed, although each one's condition excludes the other",
                "Send all conditional writes of an item to one region, or use MRSC"
            )
        case .lostUpdate:
            (
                "Two regions write one item, and the last writer discards the other write",
                "Give each region its own counter item, and sum them when reading"
            )
        case .writeSkew:
            (
                "Each transaction checks an item that another one has already changed elsewhere",
                "Run all transactions that protect one rule in one region"
            )
        case .halfTransaction:
            (
                "A region has only some of a transaction's writes",
                "Read data that must add up in the region that writes it"
            )
        case .staleRead:
            (
                "A statement misses a write that another region has already acknowledged",
                "Read in the region that writes, or use strong reads of an MRSC table"
            )
        }
    }
}

extension OrderModel {
    /// Plays an order that is not linearizable beside one copy, and names their difference.
    func classify(_ order: [Move], isAnomaly: Bool) async throws(ClusterError) -> AnomalyKind {
        var state = self.start
        var (items, results) = (self.evaluator.initialItems, state.replicas.results)
        var kinds: Set<AnomalyKind> = []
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
        return AnomalyKind.allCases.first(where: kinds.contains) ?? .staleRead
    }
}
