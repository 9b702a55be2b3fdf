import DataModel

/// Computes the bytes that an expression's clauses, path names and values add to a request's size.
///
/// The constants were measured to the byte against DynamoDB in October 2026: for updates by
/// nubo-db/dynoxide, and for conditions by kalaspuff/dynamoxy (docs/parity). The checks of
/// aws/aws-emulator-evaluation-suite agree.
private struct OperandSizes {
    private let paths: PathTable
    /// Each value is measured once, however often the text names it.
    private let values: [Int]

    init(_ paths: PathTable, _ values: [PackedValue]) {
        self.paths = paths
        self.values = values.map(\.storedSize)
    }

    /// A path that an update changes.
    func target(_ path: PathReference) -> Int {
        self.paths[path].reduce(-4) { $0 + 4 + $1.requestSize }
    }

    /// Returns the size of a path that is read.
    func source(_ path: PathReference) -> Int {
        self.paths[path].reduce(1) { $0 + 14 + $1.requestSize }
    }

    func value(_ index: UInt32) -> Int { self.values[Int(index)] }

    func operand(_ operand: Operand) -> Int {
        switch operand {
        case .path(let path): self.source(path)
        case .value(let index): self.value(index)
        case .sizeOfPath(let path): 22 + self.source(path)
        case .sizeOfValue(let index): 22 + self.value(index)
        case .truth, .invalid: 0
        }
    }
}

extension PathElement {
    /// The bytes of a name, or the digits of an index.
    fileprivate var requestSize: Int {
        switch self {
        case .name(let name): name.count
        case .index(let index): String(index).utf8.count
        }
    }
}

// MARK: Updates

extension UpdateExpression {
    /// The update makes the item too large, or counts for more than an item may itself.
    public static let tooLarge = ExpressionError(
        "Item size to update has exceeded the maximum allowed size"
    )

    /// Rejects an update whose own size exceeds the item size limit, whatever the item holds.
    public func checkRequestSize() throws(ExpressionError) {
        guard self.limitsRequestSize else { return }
        guard self.requestSize <= ItemLimits.itemBytesMax else { throw Self.tooLarge }
    }

    public var requestSize: Int {
        let sizes = OperandSizes(self.paths, self.values)
        return self.actions.reduce(3) { $0 + self.size(of: $1, sizes) }
    }

    private func size(of action: UpdateAction, _ sizes: OperandSizes) -> Int {
        switch action {
        case .set(let path, let operand):
            19 + sizes.target(path) + self.size(ofOperand: operand, sizes)
        case .add(let path, let value): 19 + sizes.target(path) + sizes.value(value)
        case .remove(let path), .delete(let path, _): 1 + sizes.target(path)
        case .invalid: 0
        }
    }

    /// Recursion is bounded by the parser's depth.
    private func size(ofOperand index: UInt16, _ sizes: OperandSizes) -> Int {
        func both(_ first: UInt16, _ second: UInt16) -> Int {
            self.size(ofOperand: first, sizes) + self.size(ofOperand: second, sizes)
        }
        return switch self.operands[Int(index)] {
        case .path(let path): sizes.source(path)
        case .value(let value): sizes.value(value)
        case .ifNotExists(let path, let other):
            39 + sizes.source(path) + self.size(ofOperand: other, sizes)
        case .listAppend(let first, let second): 37 + both(first, second)
        case .plus(let first, let second): 34 + both(first, second)
        case .minus(let first, let second): 37 + both(first, second)
        case .invalid: 0
        }
    }
}

// MARK: Conditions

extension ConditionExpression {
    public var requestSize: Int {
        let sizes = OperandSizes(self.paths, self.values)
        return self.nodes.reduce(0) { $0 + self.size(of: $1, sizes) }
    }

    /// Returns a node's size, excluding its children.
    private func size(of node: ConditionNode, _ sizes: OperandSizes) -> Int {
        switch node {
        case .and: 15
        case .or: 14
        case .not: 21
        case .compare(_, let left, let right): 42 + sizes.operand(left) + sizes.operand(right)
        case .between(let operand, let low, let high):
            55 + sizes.operand(operand) + sizes.operand(low) + sizes.operand(high)
        case .isIn(let operand, let start, let count):
            self.lists[Int(start)..<Int(start) + Int(count)]
                .reduce(50 + sizes.operand(operand)) { $0 + sizes.operand($1) }
        case .isAmong(let path, let start, let count):
            (UInt32(start)..<UInt32(start) + UInt32(count))
                .reduce(50 + sizes.operand(.path(path))) { $0 + sizes.operand(.value($1)) }
        case .attributeExists(let path): 48 + sizes.source(path)
        case .attributeNotExists(let path): 52 + sizes.source(path)
        case .attributeType(let operand, let type): 54 + sizes.operand(operand) + type.code.count
        case .beginsWith(let text, let start): 51 + sizes.operand(text) + sizes.operand(start)
        case .contains(let whole, let part): 48 + sizes.operand(whole) + sizes.operand(part)
        case .invalid: 0
        }
    }
}
