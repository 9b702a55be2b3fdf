/// What buffers that are filled and emptied in every turn need.
///
/// Most hold an element or two, for which `removeAll(keepingCapacity:)` costs several times what
/// taking them out one by one does.
extension Array {
    /// Empties the array and keeps its room; meant for few elements that nothing else holds.
    public mutating func clear() {
        while !self.isEmpty { self.removeLast() }
    }

    /// Hands over all elements in their order, each moved and none copied, and keeps the room.
    public mutating func drain(_ take: (consuming Element) -> Void) {
        // Only the last element of an array can be moved out at no cost.
        if self.count > 1 { self.reverse() }
        while let element = self.popLast() { take(element) }
    }
}
