/// A double-ended queue in a ring buffer that moves its elements in and out.
///
/// Every event and frame passes through one. Unlike `Array`, it never checks for uniqueness, and it
/// removes its first element without copying it.
package struct Deque<Element>: ~Copyable {
    /// The buffer, of which `count` slots from `head` on are initialized, wrapping around.
    private var slots: UnsafeMutablePointer<Element>?
    private var head = 0
    /// The number of slots: zero or a power of two.
    private(set) var capacity = 0
    package private(set) var count = 0

    package init() {}

    deinit {
        for index in 0..<self.count { self.slotPointer(at: index).deinitialize(count: 1) }
        self.slots?.deallocate()
    }

    package var isEmpty: Bool { self.count == 0 }

    package subscript(index: Int) -> Element {
        unsafeAddress { UnsafePointer(self.elementPointer(at: index)) }
        unsafeMutableAddress { self.elementPointer(at: index) }
    }

    package func contains(where matches: (Element) -> Bool) -> Bool {
        for index in 0..<self.count where matches(self[index]) { return true }
        return false
    }

    @inline(__always)
    package mutating func append(_ element: consuming Element) {
        if self.count == self.capacity { self.grow() }
        self.slotPointer(at: self.count).initialize(to: element)
        self.count &+= 1
    }

    package mutating func prepend(_ element: consuming Element) {
        if self.count == self.capacity { self.grow() }
        self.head = (self.head - 1) & (self.capacity - 1)
        self.slotPointer(at: 0).initialize(to: element)
        self.count += 1
    }

    @inline(__always)
    package mutating func removeFirst() -> Element {
        let first = self.elementPointer(at: 0)
        self.head = (self.head &+ 1) & (self.capacity &- 1)
        self.count &-= 1
        return first.move()
    }

    package mutating func removeLast(_ number: Int) {
        for _ in 0..<number {
            self.elementPointer(at: self.count - 1).deinitialize(count: 1)
            self.count -= 1
        }
    }

    @inline(__always)
    private func slotPointer(at index: Int) -> UnsafeMutablePointer<Element> {
        self.slots! + ((self.head &+ index) & (self.capacity &- 1))
    }

    @inline(__always)
    private func elementPointer(at index: Int) -> UnsafeMutablePointer<Element> {
        precondition(index >= 0 && index < self.count, "the index is out of range")
        return self.slotPointer(at: index)
    }

    @inline(never)
    private mutating func grow() {
        let capacity = max(2, 2 * self.capacity)
        let slots = UnsafeMutablePointer<Element>.allocate(capacity: capacity)
        for index in 0..<self.count {
            (slots + index).initialize(to: self.slotPointer(at: index).move())
        }
        self.slots?.deallocate()
        self.slots = slots
        self.head = 0
        self.capacity = capacity
    }
}
