import Primitives

/// A first-in, first-out queue that also finds the newest value of a key.
///
/// A short queue is scanned. A longer one has hash chains, as in an LZ77 window: each bucket names
/// its newest element, and each element the previous one of its bucket. A chain ends at the first
/// element that has left the queue, so removal needs no hashing.
package struct KeyedQueue<Value: Sendable>: Sendable {
    private struct Element: Sendable {
        let key: [UInt8]
        let value: Value
        /// The sequence number of the bucket's previous element.
        var previous = 0
    }

    private static var scannedMax: Int { 8 }
    /// The most buckets that an empty queue keeps.
    private static var idleBucketsMax: Int { 1_024 }

    private var elements: [Element] = []
    /// The sequence number of the first element; zero is no element's.
    private var firstNumber = 1
    /// The sequence number of each bucket's newest element; the count is zero or a power of two.
    private var buckets: [Int] = []

    package init() {}

    var count: Int { self.elements.count }

    package func value(at position: Int) -> Value { self.elements[position].value }

    func key(at position: Int) -> [UInt8] { self.elements[position].key }

    /// Returns the position of the newest element with a key.
    package func lastPosition(of key: [UInt8]) -> Int? {
        guard self.count > Self.scannedMax else {
            return self.elements.indices.last { self.elements[$0].key == key }
        }
        var position = self.buckets[self.bucket(of: key)] - self.firstNumber
        while position >= 0 {
            if self.elements[position].key == key { return position }
            position = self.elements[position].previous - self.firstNumber
        }
        return nil
    }

    package mutating func append(_ key: [UInt8], _ value: consuming Value) {
        if self.elements.capacity == 0 { self.elements.reserveCapacity(Self.scannedMax) }
        self.elements.append(Element(key: key, value: value))
        if self.count <= self.buckets.count {
            self.link(self.count - 1, into: self.bucket(of: key))
        } else if self.count > Self.scannedMax {
            self.buckets = [Int](repeating: 0, count: max(64, 4 * self.buckets.count))
            for position in self.elements.indices {
                self.link(position, into: self.bucket(of: self.elements[position].key))
            }
        }
    }

    package mutating func removeFirst(_ count: Int) {
        self.firstNumber += count
        guard count == self.count else { return self.elements.removeFirst(count) }
        if self.buckets.count > Self.idleBucketsMax {
            self = KeyedQueue()
        } else {
            self.elements.clearKeepingCapacity()
        }
    }

    private mutating func link(_ position: Int, into bucket: Int) {
        self.elements[position].previous = self.buckets[bucket]
        self.buckets[bucket] = self.firstNumber + position
    }

    private func bucket(of key: [UInt8]) -> Int {
        Int(truncatingIfNeeded: XXHash64.hash(key)) & (self.buckets.count - 1)
    }
}
