import JSON
import RequestFaults

/// The items that a call and its rival have left, in a form that is comparable between runs.
struct CallState {
    /// How an item differs from what another order leaves.
    struct Difference {
        enum Kind: Equatable {
            case value(path: String)
            case missing, extra
        }

        var kind: Kind
        /// The table and the masked key.
        var key: String
        /// The item in both states, from its first to its last write; nil if it was not written.
        var actual: Exchange.Change?
        var expected: Exchange.Change?
        /// Whether the item has a generated key, so that each call makes its own.
        var isGenerated: Bool
        /// The number of items with such a key in both states.
        var counts: (actual: Int, expected: Int)

        var change: Exchange.Change? { self.actual ?? self.expected }
        var actualItem: JSONValue { self.actual?.after ?? self.expected?.before ?? .null }
        var expectedItem: JSONValue { self.expected?.after ?? self.actual?.before ?? .null }
    }

    private struct Item {
        var change: Exchange.Change
        /// Empty if there is no item.
        var before: [String: [String]]
        var after: [String: [String]]
    }

    /// By table and masked key.
    private var items: [String: [Item]] = [:]

    /// Numbers with one of the `ignored` words in their names are not compared.
    init(_ record: RaceRecord, _ mask: ValueMask, ignoring ignored: Set<String>) {
        let pairing = record.pairing.inverse
        func fields(_ item: JSONValue) -> [String: [String]] {
            mask.fields(of: pairing.translate(item)).filter {
                !$0.value[0].hasPrefix("{N:") || ignored.isDisjoint(with: $0.key.words)
            }
        }
        var changes: [String: [Exchange.Change]] = [:]
        var positions: [[UInt8]: Int] = [:]
        for step in record.steps {
            for change in step.exchange.changes {
                let key =
                    pairing.translate(change.part.table) + " "
                    + mask.key(pairing.translate(change.item.key))
                // Two callers' keys from a coarse clock collide in some runs only.
                let isOwn =
                    key.contains(ValueMask.wildcard) && change.part.kind == .put
                    && change.item.key.pieces.contains(where: \.hasTime)
                let identity = change.identity + (isOwn && step.isOfRival ? [0] : [])
                if let position = positions[identity] {
                    changes[key]?[position].after = change.after
                } else {
                    positions[identity] = changes[key]?.count ?? 0
                    changes[key, default: []].append(change)
                }
            }
        }
        self.items = changes.mapValues { list in
            list.map { written in
                var change = written
                change.after =
                    record.converged[change.identity] ?? change.after
                return Item(
                    change: change,
                    before: fields(change.before),
                    after: fields(change.after)
                )
            }
        }
    }

    func differences(from expected: CallState) -> [Difference] {
        Set(self.items.keys).union(expected.items.keys).sorted().flatMap { key -> [Difference] in
            let (own, other) = (self.items[key] ?? [], expected.items[key] ?? [])
            var left = Self.existing(own, untouched: other)
            var right = Self.existing(other, untouched: own)
            let counts = (left.count, right.count)
            left.removeAll { item in
                right.firstIndex { $0.after == item.after }.map { right.remove(at: $0) } != nil
            }
            var kinds: [Difference.Kind] = left.count > right.count ? [.extra] : [.missing]
            if left.count == right.count {
                let (actual, wanted) = (left.first?.after ?? [:], right.first?.after ?? [:])
                kinds = Set(actual.keys).union(wanted.keys).filter { actual[$0] != wanted[$0] }
                    .sorted()
                    .map { .value(path: $0) }
            }
            return kinds.map {
                Difference(
                    kind: $0,
                    key: key,
                    actual: own.isEmpty ? nil : (left.last ?? own[0]).change,
                    expected: other.isEmpty ? nil : (right.last ?? other[0]).change,
                    isGenerated: key.contains(ValueMask.wildcard)
                        && (own + other)[0].before.isEmpty,
                    counts: counts
                )
            }
        }
    }

    /// An item that only the other run has written is still as that run found it.
    private static func existing(_ written: [Item], untouched: [Item]) -> [Item] {
        let kept = untouched.prefix(1).map {
            Item(change: $0.change, before: $0.before, after: $0.before)
        }
        return (written.isEmpty ? kept : written).filter { !$0.after.isEmpty }
    }
}
