public import DataModel

extension ConditionExpression {
    /// Evaluates the condition on an item's packed bytes; a nil item has no attributes.
    ///
    /// A comparison with a missing attribute or between different types is false. The exception is
    /// `<>`, which always negates `=`, so that filters keep items without the attribute, as in
    /// DynamoDB.
    public func evaluate(on item: Item?) -> Bool {
        var subject = Subject(paths: PathResolver(self.paths, in: item))
        if self.planEvaluation(on: item).usesMemo { subject.memo = self.makeMemo(for: subject) }
        return self.evaluateNode(self.root, subject)
    }

    /// The item of one evaluation.
    private struct Subject {
        let paths: PathResolver
        var memo: ConditionMemo?
    }

    private func makeMemo(for subject: Subject) -> ConditionMemo {
        let memo = ConditionMemo()
        for case .contains(let whole, let part) in self.nodes {
            guard let whole = self.resolve(whole, on: subject),
                let part = self.resolve(part, on: subject)
            else { continue }
            memo.addSearch(for: part, in: whole.source)
        }
        return memo
    }

    /// Returns a stored operand with its identity, or nil for a missing or computed one.
    private func resolve(_ operand: Operand, on subject: Subject) -> ConditionMemo.Resolved? {
        switch operand {
        case .path(let path):
            subject.paths.value(at: path).map { (.item(offset: $0.range.lowerBound), $0) }
        case .value(let index): (.placeholder(index), self.values[Int(index)])
        case .sizeOfPath, .sizeOfValue, .truth, .invalid: nil
        }
    }

    /// Recursion is as deep as the parser let the text nest, and one level for each `AND` or `OR`
    /// of a chain: at most a few hundred.
    private func evaluateNode(_ index: Int, _ subject: Subject) -> Bool {
        switch self.nodes[index] {
        case .and(let left, let right):
            return self.evaluateNode(Int(left), subject) && self.evaluateNode(Int(right), subject)
        case .or(let left, let right):
            return self.evaluateNode(Int(left), subject) || self.evaluateNode(Int(right), subject)
        case .not(let inner): return !self.evaluateNode(Int(inner), subject)
        case .compare(let comparator, let left, let right):
            return Self.evaluateComparison(
                comparator,
                left: self.evaluateOperand(left, on: subject),
                right: self.evaluateOperand(right, on: subject)
            )
        case .between(let operand, let low, let high):
            guard let value = self.evaluateOperand(operand, on: subject),
                let low = self.evaluateOperand(low, on: subject),
                let high = self.evaluateOperand(high, on: subject)
            else { return false }
            return Self.evaluateComparison(.greaterOrEqual, left: value, right: low)
                && Self.evaluateComparison(.lessOrEqual, left: value, right: high)
        case .isIn(let operand, let start, let count):
            guard let value = self.evaluateOperand(operand, on: subject) else { return false }
            let stored = subject.memo == nil ? nil : self.resolve(operand, on: subject)
            return self.lists[Int(start)..<Int(start) + Int(count)].contains { element in
                if let memo = subject.memo, let stored,
                    let other = self.resolve(element, on: subject)
                {
                    return memo.areEqual(stored, other)
                }
                return self.evaluateOperand(element, on: subject) == value
            }
        case .isAmong(let path, let start, let count):
            guard let value = subject.paths.value(at: path) else { return false }
            return Self.binarySearch(
                for: value,
                in: self.values[Int(start)..<Int(start) + Int(count)]
            )
        case .attributeExists(let path): return subject.paths.value(at: path) != nil
        case .attributeNotExists(let path): return subject.paths.value(at: path) == nil
        case .attributeType(let operand, let type):
            return self.evaluateOperand(operand, on: subject)?.type == type
        case .beginsWith(let operand, let prefix):
            guard let value = self.evaluateOperand(operand, on: subject),
                let prefix = self.evaluateOperand(prefix, on: subject)
            else { return false }
            return value.hasPrefix(prefix)
        case .contains(let operand, let part):
            if let memo = subject.memo, let whole = self.resolve(operand, on: subject),
                let part = self.resolve(part, on: subject)
            {
                return memo.contains(part.source, in: whole)
            }
            guard let value = self.evaluateOperand(operand, on: subject),
                let part = self.evaluateOperand(part, on: subject)
            else {
                return false
            }
            return value.contains(part)
        case .invalid: preconditionFailure("an invalid condition was evaluated")
        }
    }

    private static func binarySearch(for value: PackedValue, in ascending: ArraySlice<PackedValue>)
        -> Bool
    {
        var (low, high) = (ascending.startIndex, ascending.endIndex)
        while low < high {
            let middle = low + (high - low) / 2
            guard let order = value.compare(to: ascending[middle]) else { return false }
            switch order {
            case .less: high = middle
            case .equal: return true
            case .greater: low = middle + 1
            }
        }
        return false
    }

    private func evaluateOperand(_ operand: Operand, on subject: Subject) -> PackedValue? {
        switch operand {
        case .path(let path): subject.paths.value(at: path)
        case .value(let index): self.values[Int(index)]
        case .sizeOfPath(let path): self.evaluateSize(of: .path(path), on: subject)
        case .sizeOfValue(let index): self.evaluateSize(of: .value(index), on: subject)
        case .truth(let node): PackedValue(.bool(self.evaluateNode(Int(node), subject)))
        case .invalid: preconditionFailure("an invalid condition was evaluated")
        }
    }

    /// The size as a number; numbers, Booleans and null have none.
    private func evaluateSize(of operand: Operand, on subject: Subject) -> PackedValue? {
        guard let stored = self.resolve(operand, on: subject) else { return nil }
        switch stored.value.type {
        case .number, .bool, .null: return nil
        case .string, .binary, .list, .map, .stringSet, .numberSet, .binarySet:
            let size = subject.memo?.size(of: stored) ?? stored.value.size
            return PackedValue(.number(DecimalNumber(size)))
        }
    }

    private static func evaluateComparison(
        _ comparator: Comparator,
        left: PackedValue?,
        right: PackedValue?
    ) -> Bool {
        switch comparator {
        case .equal: return left != nil && left == right
        case .notEqual: return left == nil || left != right
        case .less, .lessOrEqual, .greater, .greaterOrEqual: break
        }
        guard let left, let right, let order = left.compare(to: right) else { return false }
        return switch comparator {
        case .less: order == .less
        case .lessOrEqual: order != .greater
        case .greater: order == .greater
        case .greaterOrEqual: order != .less
        case .equal, .notEqual: false
        }
    }
}
