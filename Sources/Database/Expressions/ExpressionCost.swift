public import DataModel

/// The estimated work of evaluating an expression on an item, in steps of about a nanosecond.
///
/// It depends only on sizes, so every node and every replay arrives at the same estimate.
struct ExpressionCost: Sendable {
    /// The steps to fetch and compare one short operand.
    static let stepsPerOperand = 32
    /// The bytes of two long values that one step compares.
    static let bytesComparedPerStep = 16

    var stepsPerItem = 0
    var stepsPerByte = 0

    func steps(on item: Item?) -> Int {
        self.stepsPerItem + self.stepsPerByte * (item?.bytes.count ?? 0)
    }
}

extension ExpressionCost {
    /// The cost of a condition whose terms are evaluated one by one.
    init(of nodes: [ConditionNode], lists: [Operand], paths: Int, values: [PackedValue]) {
        let operands = 2 * nodes.count + lists.count
        self.stepsPerItem = Self.stepsPerOperand * operands
        // Each path can walk over the item, or lead to a string that is searched.
        self.stepsPerByte = paths + operands / Self.bytesComparedPerStep
        // A term that reads a long placeholder value does so even for an empty item.
        func constantSteps(_ operand: Operand, against other: Operand?) -> Int {
            switch (operand, other) {
            // A comparison with a path reads no more than the item holds.
            case (.value, .path?): 0
            case (.value(let index), _), (.sizeOfValue(let index), _):
                values[Int(index)].range.count
            case (.path, _), (.sizeOfPath, _), (.truth, _), (.invalid, _): 0
            }
        }
        func comparisonSteps(_ left: Operand, _ right: Operand) -> Int {
            constantSteps(left, against: right) + constantSteps(right, against: left)
        }
        for node in nodes {
            switch node {
            case .compare(_, let left, let right), .beginsWith(let left, let right):
                self.stepsPerItem += comparisonSteps(left, right)
            case .contains(let whole, let part):
                self.stepsPerItem +=
                    constantSteps(whole, against: nil) + constantSteps(part, against: whole)
            case .between(let operand, let low, let high):
                self.stepsPerItem += comparisonSteps(operand, low) + comparisonSteps(operand, high)
            case .isIn(let operand, let start, let count):
                for element in lists[Int(start)..<Int(start) + Int(count)] {
                    self.stepsPerItem += comparisonSteps(operand, element)
                }
            case .attributeType(let operand, _):
                self.stepsPerItem += constantSteps(operand, against: nil)
            case .and, .or, .not, .isAmong, .attributeExists, .attributeNotExists, .invalid: break
            }
        }
    }
}

extension ConditionExpression {
    /// How many times slower a ``ConditionMemo`` makes each operand, and each byte that it reads.
    private static let memoSlowdown = PathResolver.walksMax

    /// The cost with a ``ConditionMemo``, which reads each distinct operand once.
    private var memoizedCost: ExpressionCost {
        let operands = 2 * self.nodes.count + self.lists.count
        let valueBytes = self.values.reduce(0) { $0 + $1.range.count }
        return ExpressionCost(
            stepsPerItem: Self.memoSlowdown
                * (ExpressionCost.stepsPerOperand / 2 * operands + valueBytes),
            stepsPerByte: Self.memoSlowdown
        )
    }

    /// Returns the steps of an evaluation on `item`, and whether a memo makes it cheaper.
    @inline(__always)
    func planEvaluation(on item: Item?) -> (steps: Int, usesMemo: Bool) {
        let plain = self.cost.steps(on: item)
        // Fast path: a memo cannot repay its allocations.
        guard plain > 1 << 16 else { return (plain, false) }
        let memoized = self.memoizedCost.steps(on: item)
        return (min(plain, memoized), memoized < plain)
    }
}

/// Ends a page of a Query or Scan early if its expressions would keep the node from other work.
///
/// DynamoDB's contract allows any page to end early, with a `LastEvaluatedKey`.
public struct PageWorkBudget: Sendable {
    /// A small part of an election timeout, and enough for 1 MB under a filter of 30 terms.
    private static let stepsMax = 64 << 20

    private let filter: ConditionExpression?
    private let projectionSteps: Int
    private var stepsLeft = Self.stepsMax

    public init(filter: ConditionExpression?, projection: ProjectionExpression?) {
        self.filter = filter
        self.projectionSteps =
            2 * ExpressionCost.stepsPerOperand * (projection?.paths.elements.count ?? 0)
    }

    /// Whether the page must end after the last item that was charged.
    public var isExhausted: Bool { self.stepsLeft <= 0 }

    public mutating func charge(for item: Item) {
        self.stepsLeft -= self.projectionSteps + (self.filter?.planEvaluation(on: item).steps ?? 0)
    }
}
