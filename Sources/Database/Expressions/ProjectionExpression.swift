public import DataModel

/// A parsed `ProjectionExpression`: the parts of an item that a read returns.
public struct ProjectionExpression: Sendable {
    /// Disjoint paths, sorted, so that those with a common beginning are neighbours.
    let order: [PathReference]
    let paths: DocumentPathTable
    /// Whether values are returned under their paths' last names, as in PartiQL responses.
    private let showsLeaves: Bool

    private var isNested: Bool { self.paths.elements.count > self.order.count }

    init(_ unsorted: [PathReference], _ paths: DocumentPathTable, showsLeaves: Bool = false) {
        self.paths = paths
        self.showsLeaves = showsLeaves && unsorted.contains { $0.count > 1 }
        self.order = unsorted.sorted { paths.isLess($0, $1) }
    }

    /// Parses comma-separated document paths.
    ///
    /// - Throws: DynamoDB's error for an invalid expression.
    public init(
        parsing text: [UInt8],
        _ substitutions: inout ExpressionPlaceholders
    ) throws(ExpressionError) {
        var parser = try ExpressionParserState(text, .projection, .projection, &substitutions)
        defer { swap(&parser.substitutions, &substitutions) }
        var paths: [PathReference] = []
        repeat { paths.append(try parser.parsePath()) } while parser.accept(.comma)
        parser.recordPathConflict(among: paths)
        try parser.finishParsing()
        self.init(paths, parser.paths, showsLeaves: parser.isPartiQL)
    }
}

extension ExpressionParserState {
    /// Records an error for the first two paths that overlap or conflict.
    mutating func recordPathConflict(among paths: [PathReference]) {
        guard let clash = self.paths.firstConflict(among: paths) else { return }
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

extension PackedMapEntry {
    /// Compares a name with this entry's name.
    func compareName(_ name: [UInt8]) -> ScalarComparisonResult {
        name.withUnsafeBytes { name in
            self.value.bytes.withUnsafeBytes { bytes in
                ByteComparison.compare(
                    name,
                    UnsafeRawBufferPointer(rebasing: bytes[self.nameRange])
                )
            }
        }
    }
}

extension PackedValueWriter {
    /// Appends a copy of an item's attribute to the open item.
    mutating func writeEntry(_ entry: PackedMapEntry) {
        entry.value.bytes.withUnsafeBytes {
            self.writeName(UnsafeRawBufferPointer(rebasing: $0[entry.nameRange]))
        }
        self.writePackedValue(entry.value)
    }
}

extension ProjectionExpression {
    /// The attributes that the paths begin with, sorted, each once.
    public var attributes: [[UInt8]] {
        var names: [[UInt8]] = []
        for path in self.order {
            let name = self.paths.rootAttribute(of: path)
            if names.last != name { names.append(name) }
        }
        return names
    }

    /// The item with nothing but the parts that the paths lead to.
    ///
    /// Maps on the way keep only the entries asked for; lists become shorter and keep the order of
    /// their elements. Paths that lead nowhere leave no trace.
    public func apply(to item: Item) -> Item {
        if self.showsLeaves { return self.projectLeafValues(of: item) }
        var writer = PackedValueWriter(reserving: min(item.bytes.count, 1024))
        writer.beginItem()
        // Both the paths and the item's entries are sorted by name: one walk over each.
        var next = 0
        let resolver = PathResolver(self.paths, in: self.isNested ? item : nil)
        for entry in item.entries {
            guard next < self.order.count else { break }
            while next < self.order.count, self.isPathSorted(self.order[next], before: entry) {
                next += 1
            }
            var end = next
            while end < self.order.count,
                entry.isNamed(self.paths.rootAttribute(of: self.order[end]))
            {
                end += 1
            }
            if end == next { continue }
            switch self.projectValue(entry.value, paths: next..<end, depth: 1, using: resolver) {
            case nil: break
            case .whole?: writer.writeEntry(entry)
            case let part?:
                writer.writeName(entry.name)
                part.write(to: &writer)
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
    private func projectLeafValues(of item: Item) -> Item {
        let resolver = PathResolver(self.paths, in: item)
        // Of several paths with one last name, the last wins.
        var leaves: [[UInt8]: PackedValue] = [:]
        for path in self.order {
            guard let value = resolver.value(at: path) else { continue }
            leaves[self.paths.leafName(of: path)] = value
        }
        var writer = PackedValueWriter()
        writer.beginItem()
        for (name, value) in leaves.sorted(by: { ByteComparison.isLess($0.key, $1.key) }) {
            writer.writeName(name)
            writer.writePackedValue(value)
        }
        do {
            return try writer.endItem()
        } catch {
            preconditionFailure("a part of an item is wrong: \(error)")
        }
    }

    private func isPathSorted(_ path: PathReference, before entry: PackedMapEntry) -> Bool {
        entry.compareName(self.paths.rootAttribute(of: path)) == .less
    }

    private enum ProjectedValue {
        case whole(PackedValue)
        case list([ProjectedValue])
        case map([(name: [UInt8], value: ProjectedValue)])

        func write(to writer: inout PackedValueWriter) {
            do {
                switch self {
                case .whole(let value): writer.writePackedValue(value)
                case .list(let elements):
                    try writer.beginList()
                    for element in elements { element.write(to: &writer) }
                    writer.endList()
                case .map(let entries):
                    try writer.beginMap()
                    for (name, value) in entries {
                        writer.writeName(name)
                        value.write(to: &writer)
                    }
                    try writer.endMap()
                }
            } catch {
                preconditionFailure("a part of a value is wrong: \(error)")
            }
        }
    }

    /// Returns the part of `value` selected by paths that share their first `depth` elements, if
    /// any.
    ///
    /// Recursion depth is bounded by the path length.
    private func projectValue(
        _ value: PackedValue,
        paths range: Range<Int>,
        depth: Int,
        using resolver: PathResolver
    ) -> ProjectedValue? {
        if Int(self.order[range.lowerBound].count) == depth { return .whole(value) }
        var elements: [ProjectedValue] = []
        var entries: [(name: [UInt8], value: ProjectedValue)] = []
        var start = range.lowerBound
        while start < range.upperBound {
            let element = self.pathElement(at: start, depth: depth)
            var end = start + 1
            while end < range.upperBound, self.pathElement(at: end, depth: depth) == element {
                end += 1
            }
            let part = resolver.child(element, of: value).flatMap {
                self.projectValue($0, paths: start..<end, depth: depth + 1, using: resolver)
            }
            switch (element, part) {
            case (_, nil): break
            case (.index, let part?): elements.append(part)
            case (.name(let name), let part?): entries.append((name, part))
            }
            start = end
        }
        if !elements.isEmpty { return .list(elements) }
        return entries.isEmpty ? nil : .map(entries)
    }

    private func pathElement(at index: Int, depth: Int) -> PathElement {
        self.paths.elements[Int(self.order[index].start) + depth]
    }
}
