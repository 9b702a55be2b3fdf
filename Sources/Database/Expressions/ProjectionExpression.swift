public import DataModel

/// A parsed `ProjectionExpression`: the parts of an item that a read returns.
public struct ProjectionExpression: Sendable {
    /// Disjoint paths, sorted, so that those with a common beginning are neighbours.
    let order: [PathReference]
    let paths: PathTable
    /// Whether values are returned under their paths' last names, as in PartiQL responses.
    private let showsLeaves: Bool

    init(_ unsorted: [PathReference], _ paths: PathTable, showsLeaves: Bool = false) {
        self.paths = paths
        self.showsLeaves = showsLeaves && unsorted.contains { $0.count > 1 }
        self.order = unsorted.sorted { paths.isLess($0, $1) }
    }

    /// Parses comma-separated document paths.
    ///
    /// - Throws: DynamoDB's error for an invalid expression.
    public init(
        parsing text: [UInt8],
        _ substitutions: inout Substitutions
    ) throws(ExpressionError) {
        var parser = try Parser(text, .projection, .projection, &substitutions)
        defer { swap(&parser.substitutions, &substitutions) }
        var paths: [PathReference] = []
        repeat { paths.append(try parser.path()) } while parser.accept(.comma)
        parser.recordPathClash(among: paths)
        try parser.finish()
        self.init(paths, parser.paths, showsLeaves: parser.isPartiQL)
    }
}

extension Parser {
    /// Records an error for the first two paths that overlap or conflict.
    mutating func recordPathClash(among paths: [PathReference]) {
        guard let clash = self.paths.firstClash(among: paths) else { return }
        // For PartiQL, DynamoDB names the later path first.
        let (first, second) = self.isPartiQL ? (clash.two, clash.one) : (clash.one, clash.two)
        let one = self.paths.description(of: first)
        let two = self.paths.description(of: second)
        self.recordError(
            clash.kind == .overlap ? .overlap : .conflict,
            "Two document paths \(clash.kind.verb) with each other; must remove or rewrite one of "
                + "these paths; path one: \(one), path two: \(two)"
        )
    }
}

extension PackedEntry {
    /// Compares a name with this entry's name.
    func order(of name: [UInt8]) -> ScalarOrder {
        name.withUnsafeBytes { name in
            self.value.bytes.withUnsafeBytes { bytes in
                ByteOrder.compare(name, UnsafeRawBufferPointer(rebasing: bytes[self.nameRange]))
            }
        }
    }
}

extension ValueWriter {
    /// Appends a copy of an item's attribute to the open item.
    mutating func write(_ entry: PackedEntry) {
        entry.value.bytes.withUnsafeBytes {
            self.name(UnsafeRawBufferPointer(rebasing: $0[entry.nameRange]))
        }
        self.value(entry.value)
    }
}

extension ProjectionExpression {
    /// The attributes that the paths begin with, sorted, each once.
    public var attributes: [[UInt8]] {
        var names: [[UInt8]] = []
        for path in self.order {
            let name = self.paths.attribute(of: path)
            if names.last != name { names.append(name) }
        }
        return names
    }

    /// The item with nothing but the parts that the paths lead to.
    ///
    /// Maps on the way keep only the entries asked for; lists become shorter and keep the order of
    /// their elements. Paths that lead nowhere leave no trace.
    public func apply(to item: Item) -> Item {
        if self.showsLeaves { return self.leaves(of: item) }
        var writer = ValueWriter(reserving: min(item.bytes.count, 1024))
        writer.beginItem()
        // Both the paths and the item's entries are sorted by name: one walk over each.
        var next = 0
        for entry in item.entries {
            guard next < self.order.count else { break }
            while next < self.order.count, self.isLess(self.order[next], than: entry) { next += 1 }
            var end = next
            while end < self.order.count,
                entry.isNamed(self.paths.attribute(of: self.order[end]))
            {
                end += 1
            }
            if end == next { continue }
            if let part = self.part(of: entry.value, next..<end, depth: 1) {
                switch part {
                case .whole: writer.write(entry)
                case .tree(let value):
                    writer.name(entry.name)
                    writer.append(value)
                }
            }
            next = end
        }
        do {
            return try writer.endItem()
        } catch {
            preconditionFailure("a part of an item is wrong: \(error)")
        }
    }

    /// `a.b[1]` as `b[1]`.
    private func leaves(of item: Item) -> Item {
        var leaves = AttributeMap()
        for path in self.order {
            guard let value = self.paths.value(at: path, in: item) else { continue }
            leaves[self.paths.leafName(of: path)] = value.unpacked()
        }
        return Item(leaves)
    }

    private func isLess(_ path: PathReference, than entry: PackedEntry) -> Bool {
        entry.order(of: self.paths.attribute(of: path)) == .less
    }

    private enum Part {
        case whole(PackedValue)
        case tree(AttributeValue)

        var unpacked: AttributeValue {
            switch self {
            case .whole(let value): value.unpacked()
            case .tree(let value): value
            }
        }
    }

    /// Returns the part of `value` selected by paths that share their first `depth` elements, if
    /// any.
    ///
    /// Recursion depth is bounded by the path length.
    private func part(of value: PackedValue, _ range: Range<Int>, depth: Int) -> Part? {
        if Int(self.order[range.lowerBound].count) == depth { return .whole(value) }
        var elements: [AttributeValue] = []
        var entries: [(name: [UInt8], value: AttributeValue)] = []
        var start = range.lowerBound
        while start < range.upperBound {
            let element = self.element(start, depth)
            var end = start + 1
            while end < range.upperBound, self.element(end, depth) == element { end += 1 }
            switch element {
            case .index(let index):
                if let child = value[index],
                    let part = self.part(of: child, start..<end, depth: depth + 1)
                {
                    elements.append(part.unpacked)
                }
            case .name(let name):
                if let child = value[name],
                    let part = self.part(of: child, start..<end, depth: depth + 1)
                {
                    entries.append((name, part.unpacked))
                }
            }
            start = end
        }
        if !elements.isEmpty { return .tree(.list(elements)) }
        return entries.isEmpty ? nil : .tree(.map(AttributeMap(entries)))
    }

    private func element(_ index: Int, _ depth: Int) -> PathElement {
        self.paths.elements[Int(self.order[index].start) + depth]
    }
}
