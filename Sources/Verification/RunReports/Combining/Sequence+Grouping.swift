extension Sequence {
    /// Groups the elements with equal keys, in the order of their first appearance.
    public func groupedInOrder<Key: Hashable>(by key: (Element) -> Key) -> [[Element]] {
        var indexes: [Key: Int] = [:]
        var groups: [[Element]] = []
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
