/// Operations on arrays of up to millions of calls, which copy an array only if they must.
extension Array {
    /// Filters without growing the result, and shares the storage if all elements stay.
    func selecting(_ isIncluded: (Element) -> Bool) -> [Element] {
        let count = self.count(where: isIncluded)
        guard count < self.count else { return self }
        var result: [Element] = []
        result.reserveCapacity(count)
        for element in self where isIncluded(element) { result.append(element) }
        return result
    }

    /// Sorts stably by a time, and shares the storage if the elements are in order already.
    func ordered(by time: (Element) -> UInt64) -> [Element] {
        guard !self.isOrdered(by: time) else { return self }
        let times = self.map(time)
        return self.indices.sorted { times[$0] < times[$1] }.map { self[$0] }
    }

    /// Returns groups in the order of their first elements, so that reports are deterministic.
    func grouped<Key: Hashable>(by key: (Element) -> Key) -> [[Element]] {
        guard let first = self.first.map(key) else { return [] }
        guard self.contains(where: { key($0) != first }) else { return [self] }
        var (indexes, groups) = ([Key: Int](), [[Element]]())
        for element in self {
            let key = key(element)
            if let index = indexes[key] {
                groups[index].append(element)
            } else {
                indexes[key] = groups.count
                groups.append([element])
            }
        }
        return groups
    }
}

extension RandomAccessCollection where Index == Int {
    /// Whether the times of the elements never decrease.
    func isOrdered(by time: (Element) -> UInt64) -> Bool {
        (self.startIndex..<self.endIndex).dropFirst().allSatisfy {
            time(self[$0 - 1]) <= time(self[$0])
        }
    }
}
