import DataModel

/// Shares the work on long operands among the terms of one evaluation of a condition.
///
/// Without it, each of 300 terms could read the same 400 KB.
final class ConditionMemo {
    /// Identifies an operand's value, whichever path leads to it.
    enum Source: Hashable {
        case item(offset: Int)
        case placeholder(UInt32)
    }

    typealias Resolved = (source: Source, value: PackedValue)

    private struct Pair: Hashable {
        let left: Source
        let right: Source
    }

    private var sizes: [Source: Int] = [:]
    private var equalities: [Pair: Bool] = [:]
    /// The operands of the condition's `contains` terms: the distinct parts for each whole.
    private var searches: [Source: [Resolved]] = [:]
    private var containments: [Pair: Bool] = [:]

    /// Announces a `contains` term, so that all searches in `whole` take one pass.
    func addSearch(for part: Resolved, in whole: Source) {
        guard self.searches[whole]?.contains(where: { $0.source == part.source }) != true else {
            return
        }
        self.searches[whole, default: []].append(part)
    }

    /// - Precondition: the search was announced.
    func contains(_ part: Source, in whole: Resolved) -> Bool {
        if let parts = self.searches.removeValue(forKey: whole.source) {
            for (part, isFound) in zip(parts, whole.value.containsEach(of: parts.map(\.value))) {
                self.containments[Pair(left: whole.source, right: part.source)] = isFound
            }
        }
        guard let isFound = self.containments[Pair(left: whole.source, right: part)] else {
            preconditionFailure("a search was not announced")
        }
        return isFound
    }

    func size(of operand: Resolved) -> Int {
        let size = self.sizes[operand.source] ?? operand.value.size
        self.sizes[operand.source] = size
        return size
    }

    func areEqual(_ left: Resolved, _ right: Resolved) -> Bool {
        guard left.value.range.count == right.value.range.count else { return false }
        let pair = Pair(left: left.source, right: right.source)
        let areEqual = self.equalities[pair] ?? (left.value == right.value)
        self.equalities[pair] = areEqual
        return areEqual
    }
}
