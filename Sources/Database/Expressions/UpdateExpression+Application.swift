public import DataModel
import Primitives

extension UpdateExpression {
    /// The item after the update; an item that does not exist begins with its key attributes.
    ///
    /// Values that no path leads into are copied as packed bytes.
    ///
    /// - Throws: DynamoDB's message for an update that does not fit the item.
    public func apply(to item: Item?, key: Item) throws(ExpressionError) -> Item {
        let base = item ?? key
        var changes: [AttributeChange] = []
        var inner: [NestedChange] = []
        let resolver = PathResolver(self.paths, in: base)
        var subtrahends: [UInt32: AttributeValue] = [:]
        changes.reserveCapacity(self.actions.count)
        // Every assigned value ends up in the item, so fail early if they alone are too large.
        var room = Self.valueBytesMax
        for action in self.actions {
            let path = action.path
            let edit = try self.evaluateAction(action, on: resolver, subtrahends: &subtrahends)
            room -= edit?.value?.range.count ?? 0
            guard room >= 0 else { throw Self.tooLarge }
            if path.count == 1 {
                if let edit {
                    changes.append(
                        AttributeChange(name: self.paths.rootAttribute(of: path), value: edit.value)
                    )
                }
            } else {
                // Where there is no item nothing has to be taken away.
                if item == nil, case .remove = action { continue }
                try self.checkParentPath(of: path, in: resolver)
                if let edit { inner.append(NestedChange(path: path, value: edit.value)) }
            }
        }
        if !inner.isEmpty { try self.applyNestedChanges(inner, of: resolver, into: &changes) }
        let updated = base.applying(changes)
        try self.checkRequestSize()
        // The counted size is below four times the packed size, so small items need no counting.
        guard
            updated.bytes.count <= ItemLimits.itemBytesMax / 4
                || updated.size <= ItemLimits.itemBytesMax
        else { throw Self.tooLarge }
        return updated
    }

    /// A packed size that always exceeds the item limit, because packing expands data less than
    /// fourfold.
    private static let valueBytesMax = 4 * ItemLimits.itemBytesMax

    // MARK: One action

    /// An action's new value for its path, or nil to remove it.
    private struct ActionResult {
        let value: PackedValue?
    }

    /// Evaluates an action on the item before the update; nil when it changes nothing.
    ///
    /// `subtrahends` keeps the unpacked sets of `DELETE` actions, which many actions can share.
    private func evaluateAction(
        _ action: UpdateAction,
        on item: PathResolver,
        subtrahends: inout [UInt32: AttributeValue]
    ) throws(ExpressionError) -> ActionResult? {
        switch action {
        case .set(_, let operand):
            return ActionResult(value: try self.evaluateOperand(operand, on: item))
        case .remove(let path):
            return item.value(at: path) == nil ? nil : ActionResult(value: nil)
        case .add(let path, let index):
            let value = self.values[Int(index)]
            guard let old = item.value(at: path) else {
                return ActionResult(value: value)
            }
            guard old.type == value.type else { throw self.incorrectType }
            if let left = old.number, let right = value.number {
                return ActionResult(
                    value: try Self.applyArithmetic(DecimalNumber.adding, left: left, right: right)
                )
            }
            return ActionResult(value: old.union(value))
        case .delete(let path, let index):
            let value = self.values[Int(index)]
            guard let old = item.value(at: path) else { return nil }
            guard old.type == value.type else { throw self.incorrectType }
            let members = subtrahends[index] ?? value.unpacked()
            if self.actions.count > 1 { subtrahends[index] = members }
            return ActionResult(value: old.subtracting(members))
        case .invalid: preconditionFailure("an invalid update was applied")
        }
    }

    private var incorrectType: ExpressionError {
        ExpressionError(
            self.isLegacy
                ? "Type mismatch for attribute to update"
                : "An operand in the update expression has an incorrect data type"
        )
    }

    private typealias ArithmeticOperation =
        (DecimalNumber, DecimalNumber) throws(NumberError) -> DecimalNumber

    private static func applyArithmetic(
        _ arithmetic: ArithmeticOperation,
        left: DecimalNumber,
        right: DecimalNumber
    ) throws(ExpressionError) -> PackedValue {
        do throws(NumberError) {
            return PackedValue(.number(try arithmetic(left, right)))
        } catch {
            // DynamoDB reports a sum with too many digits as an overflow.
            throw ExpressionError((error == .tooManyDigits ? .overflow : error).message)
        }
    }

    /// Evaluates an operand; recursion is bounded by the parser's depth.
    private func evaluateOperand(_ index: UInt16, on item: PathResolver) throws(ExpressionError)
        -> PackedValue
    {
        switch self.operands[Int(index)] {
        case .value(let index): return self.values[Int(index)]
        case .path(let path):
            guard let value = item.value(at: path) else {
                throw ExpressionError(
                    "The provided expression refers to an attribute that does not exist in the item"
                )
            }
            return value
        case .ifNotExists(let path, let other):
            if let value = item.value(at: path) { return value }
            return try self.evaluateOperand(other, on: item)
        case .listAppend(let first, let second):
            let head = try self.evaluateOperand(first, on: item)
            let tail = try self.evaluateOperand(second, on: item)
            guard head.type == .list, tail.type == .list else { throw self.incorrectType }
            guard head.range.count + tail.range.count <= Self.valueBytesMax else {
                throw Self.tooLarge
            }
            return head.appending(tail)
        case .plus(let first, let second):
            return try self.evaluateArithmetic(
                DecimalNumber.adding,
                left: first,
                right: second,
                on: item
            )
        case .minus(let first, let second):
            return try self.evaluateArithmetic(
                DecimalNumber.subtracting,
                left: first,
                right: second,
                on: item
            )
        case .invalid: preconditionFailure("an invalid update was applied")
        }
    }

    private func evaluateArithmetic(
        _ arithmetic: ArithmeticOperation,
        left first: UInt16,
        right second: UInt16,
        on item: PathResolver
    ) throws(ExpressionError) -> PackedValue {
        let left = try self.evaluateOperand(first, on: item)
        let right = try self.evaluateOperand(second, on: item)
        guard let left = left.number, let right = right.number else { throw self.incorrectType }
        return try Self.applyArithmetic(arithmetic, left: left, right: right)
    }

    // MARK: Paths into attributes

    /// Rejects a path whose parent is not the map or list that its last element requires.
    private func checkParentPath(of path: PathReference, in item: PathResolver)
        throws(ExpressionError)
    {
        var parent = path
        parent.count -= 1
        let type = item.value(at: parent)?.type
        let fits =
            switch self.paths.elements[path.range.upperBound - 1] {
            case .name: type == .map
            case .index: type == .list
            }
        guard fits else {
            throw ExpressionError(
                "The document path provided in the update expression is invalid for update"
            )
        }
    }

    private struct NestedChange {
        let path: PathReference
        let value: PackedValue?
    }

    /// Applies changes inside attributes, and adds the attributes as a whole to `changes`.
    private func applyNestedChanges(
        _ inner: [NestedChange],
        of item: PathResolver,
        into changes: inout [AttributeChange]
    ) throws(ExpressionError) {
        for change in inner {
            guard let value = change.value else { continue }
            guard value.depth + Int(change.path.count) - 1 <= ItemLimits.nestingMax else {
                throw ExpressionError("Nesting Levels have exceeded supported limits")
            }
        }
        var rest = inner.sorted { self.paths.isLess($0.path, $1.path) }[...]
        while var root = rest.first?.path {
            root.count = 1
            guard let old = item.value(at: root) else {
                preconditionFailure("the path's parent was checked")
            }
            var writer = PackedValueWriter(reserving: old.range.count + 64)
            self.rewrite(old, with: self.takeGroup(from: &rest, depth: 0), depth: 1, to: &writer)
            let name = self.paths.rootAttribute(of: root)
            changes.append(AttributeChange(name: name, value: writer.finishValue()))
        }
    }

    private func pathElement(of change: NestedChange, depth: Int) -> PathElement {
        self.paths.elements[Int(change.path.start) + depth]
    }

    /// Removes and returns the leading changes whose paths have the same element at `depth`.
    private func takeGroup(from changes: inout ArraySlice<NestedChange>, depth: Int)
        -> ArraySlice<NestedChange>
    {
        let element = self.pathElement(of: changes[changes.startIndex], depth: depth)
        let group = changes.prefix { self.pathElement(of: $0, depth: depth) == element }
        changes = changes.dropFirst(group.count)
        return group
    }

    /// Writes a list or map with sorted changes applied, in one pass over its members.
    ///
    /// The first `depth` elements of every path lead to `container`. Indexes count in the original
    /// list, and values beyond its end are appended in the order of their indexes.
    private func rewrite(
        _ container: PackedValue,
        with changes: ArraySlice<NestedChange>,
        depth: Int,
        to writer: inout PackedValueWriter
    ) {
        var rest = changes
        var next: PathElement? = self.pathElement(of: rest[rest.startIndex], depth: depth)
        // Writes the member that the next changes name; `old` is its value, if it exists.
        func writeChangedMember(_ old: PackedValue?) {
            let group = self.takeGroup(from: &rest, depth: depth)
            let (element, first) = (next, group[group.startIndex])
            next = rest.first.map { self.pathElement(of: $0, depth: depth) }
            let isLeaf = Int(first.path.count) == depth + 1
            if isLeaf, first.value == nil { return }
            if case .name(let name)? = element { writer.writeName(name) }
            if isLeaf, let value = first.value { return writer.writePackedValue(value) }
            guard let old else { preconditionFailure("the path's parent was checked") }
            self.rewrite(old, with: group, depth: depth + 1, to: &writer)
        }
        do {
            if container.type == .list { try writer.beginList() } else { try writer.beginMap() }
            for (position, element) in container.elements.enumerated() {
                if case .index(position)? = next {
                    writeChangedMember(element)
                } else {
                    writer.writePackedValue(element)
                }
            }
            for entry in container.entries {
                while case .name(let name)? = next, entry.compareName(name) == .less {
                    writeChangedMember(nil)
                }
                if case .name(let name)? = next, entry.isNamed(name) {
                    writeChangedMember(entry.value)
                } else {
                    writer.writeEntry(entry)
                }
            }
            while next != nil { writeChangedMember(nil) }
            if container.type == .list { writer.endList() } else { try writer.endMap() }
        } catch {
            preconditionFailure("an updated value is wrong: \(error)")
        }
    }
}

/// A new value for an attribute, or its removal.
private struct AttributeChange {
    let name: [UInt8]
    let value: PackedValue?

    func compareName(to entry: PackedMapEntry) -> ScalarComparisonResult {
        entry.compareName(self.name)
    }
}

extension Item {
    /// The item with changes of different attributes applied.
    fileprivate func applying(_ changes: [AttributeChange]) -> Item {
        if changes.count <= 2 {
            var item = self
            for change in changes {
                if let value = change.value {
                    item.setAttribute(change.name, to: value)
                } else {
                    item.removeAttribute(change.name)
                }
            }
            return item
        }
        // One walk over the attributes and the sorted changes.
        let sorted = changes.sorted { ByteComparison.isLess($0.name, $1.name) }
        var writer = PackedValueWriter(reserving: self.bytes.count + 64)
        writer.beginItem()
        var next = 0
        for entry in self.entries {
            var order = sorted[next...].first?.compareName(to: entry)
            while order == .less {
                writer.writeChange(sorted[next])
                next += 1
                order = sorted[next...].first?.compareName(to: entry)
            }
            if order == .equal {
                writer.writeChange(sorted[next])
                next += 1
            } else {
                writer.writeEntry(entry)
            }
        }
        for change in sorted[next...] { writer.writeChange(change) }
        do {
            return try writer.endItem()
        } catch {
            preconditionFailure("an updated item is wrong: \(error)")
        }
    }
}

extension PackedValueWriter {
    fileprivate mutating func writeChange(_ change: AttributeChange) {
        guard let value = change.value else { return }
        self.writeName(change.name)
        self.writePackedValue(value)
    }
}

extension PackedValue {
    /// A list with the elements of another list after its own.
    fileprivate func appending(_ other: PackedValue) -> PackedValue {
        var writer = PackedValueWriter(reserving: self.range.count + other.range.count)
        do {
            try writer.beginList()
        } catch {
            preconditionFailure("one list cannot be too deep: \(error)")
        }
        writer.writeElements(of: self)
        writer.writeElements(of: other)
        writer.endList()
        return writer.finishValue()
    }

    /// The members of two sets of one type.
    fileprivate func union(_ other: PackedValue) -> PackedValue {
        switch (self.unpacked(), other.unpacked()) {
        case (.stringSet(let left), .stringSet(let right)): PackedValue(.stringSet(left + right))
        case (.binarySet(let left), .binarySet(let right)): PackedValue(.binarySet(left + right))
        case (.numberSet(let left), .numberSet(let right)): PackedValue(.numberSet(left + right))
        default: preconditionFailure("two sets of one type")
        }
    }

    /// The members of a set that another set of its type lacks; nil when there are none.
    fileprivate func subtracting(_ other: AttributeValue) -> PackedValue? {
        switch (self.unpacked(), other) {
        case (.stringSet(let left), .stringSet(let right)):
            sortedDifference(left, minus: right, by: ByteComparison.isLess).map {
                PackedValue(.stringSet($0))
            }
        case (.binarySet(let left), .binarySet(let right)):
            sortedDifference(left, minus: right, by: ByteComparison.isLess).map {
                PackedValue(.binarySet($0))
            }
        case (.numberSet(let left), .numberSet(let right)):
            sortedDifference(left, minus: right, by: <).map { PackedValue(.numberSet($0)) }
        default: preconditionFailure("two sets of one type")
        }
    }
}

/// The elements of one sorted array that another sorted array lacks; nil when there are none.
private func sortedDifference<Element>(
    _ one: [Element],
    minus two: [Element],
    by isLess: (Element, Element) -> Bool
) -> [Element]? {
    let kept = one.filter { element in
        let next = two.indices.binarySearchFirst { !isLess(two[$0], element) }
        return next == two.count || isLess(element, two[next])
    }
    return kept.isEmpty ? nil : kept
}
