import AWSProtocols
import DataModel
import DynamoAPI

/// What operations took, and how large their item collections are.
extension CBORWriter {
    /// A table's name, and the beginning of its array.
    mutating func table(_ name: String, count: Int) {
        self.tree(.text(name))
        self.begin(.array, count)
    }

    /// In a byte string: the table, all units, and the shares of table, global and local indexes.
    mutating func capacity(_ consumed: ConsumedCapacity) {
        let start = self.bytes.count
        self.tree(.text(consumed.table))
        self.tree(Self.units(consumed.halfUnits))
        self.tree(consumed.tableShare.map(Self.units) ?? .null)
        for shares in [consumed.globals, consumed.locals] {
            self.tree(Self.map(shares, Self.units) ?? .null)
        }
        self.wrap(from: start)
    }

    mutating func capacities(_ all: [ConsumedCapacity]) {
        self.begin(.array, all.count)
        for consumed in all { self.capacity(consumed) }
    }

    /// Transactions tell them as maps by numbers, with the kind of the units.
    mutating func capacities(ofTransaction all: [ConsumedCapacity]) {
        self.begin(.array, all.count)
        for consumed in all {
            func entries(_ halfUnits: Int) -> [CBOR.Entry] {
                let keys = consumed.kind.map { [1, $0 == .read ? 2 : 3] } ?? [1]
                return keys.map { CBOR.Entry(.integer($0), Self.units(halfUnits)) }
            }
            let shares: [CBOR?] = [
                .text(consumed.table),
                consumed.tableShare.map { .map(entries($0)) },
                Self.map(consumed.globals) { .map(entries($0)) },
                Self.map(consumed.locals) { .map(entries($0)) },
            ]
            let more = zip(4..., shares).compactMap { key, share in
                share.map { CBOR.Entry(.integer(key), $0) }
            }
            self.tree(.map(entries(consumed.halfUnits) + more))
        }
    }

    /// In a byte string: the partition key's value, and the whole GB below and above the size.
    mutating func collection(_ size: ItemCollectionSize) {
        let start = self.bytes.count
        for entry in size.key.entries.prefix(1) { self.value(entry.value) }
        self.tree(.float(Double(size.bytes >> 30)))
        self.tree(.float(Double((size.bytes >> 30) + 1)))
        self.wrap(from: start)
    }

    mutating func collections(_ tables: [TableCollections]) {
        self.begin(.map, tables.count)
        for table in tables {
            self.table(table.table, count: table.sizes.count)
            for size in table.sizes { self.collection(size) }
        }
    }

    private static func units(_ halfUnits: Int) -> CBOR { .float(Double(halfUnits) / 2) }

    private static func map(_ shares: [IndexCapacity], _ value: (Int) -> CBOR) -> CBOR? {
        shares.isEmpty ? nil : .map(shares.map { CBOR.Entry(.text($0.index), value($0.halfUnits)) })
    }
}

extension ConsumedCapacity {
    fileprivate var tableShare: Int? {
        self.tellsTableApart ? self.tableHalfUnits ?? self.halfUnits : nil
    }
}
