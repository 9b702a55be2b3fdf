/// A binary min-heap with O(log n) insertion and removal.
///
/// It is not stable, so elements must break ties themselves if order matters.
public struct Heap<Element: Comparable> {
    var elements: [Element] = []

    public init() {}

    public var first: Element? { self.elements.first }
    public var count: Int { self.elements.count }
    public mutating func insert(_ element: Element) {
        self.elements.append(element)
        self.elements.withUnsafeMutableBufferPointer { heap in
            let base = heap.baseAddress!
            var hole = heap.count - 1
            // Elements are moved, not copied: that counts no references.
            let moving = (base + hole).move()
            while hole > 0, moving < base[(hole - 1) / 2] {
                let parent = (hole - 1) / 2
                (base + hole).moveInitialize(from: base + parent, count: 1)
                hole = parent
            }
            (base + hole).initialize(to: moving)
        }
    }

    /// Takes out the least element.
    public mutating func removeFirst() -> Element? {
        guard var element = self.elements.popLast() else { return nil }
        guard !self.elements.isEmpty else { return element }
        self.elements.withUnsafeMutableBufferPointer { heap in
            let base = heap.baseAddress!
            let moving = element
            element = base.move()
            var hole = 0
            while true {
                var child = 2 * hole + 1
                guard child < heap.count else { break }
                if child + 1 < heap.count, base[child + 1] < base[child] { child += 1 }
                guard base[child] < moving else { break }
                (base + hole).moveInitialize(from: base + child, count: 1)
                hole = child
            }
            (base + hole).initialize(to: moving)
        }
        return element
    }

    /// Takes out all elements, in no order.
    public mutating func removeAll() -> [Element] { exchange(&self.elements, with: []) }
}
