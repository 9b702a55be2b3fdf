/// Maps numbers to array positions by binary search.
///
/// A lookup costs a fraction of a dictionary's SipHash. Insertion and removal take linear time, so
/// it suits keys that change rarely, such as the Raft groups of a node.
public struct SortedIntegerMap: Sendable {
    /// Sorted by number, without duplicates.
    private var entries: [(number: UInt64, position: Int)] = []

    public init() {}

    public var count: Int { self.entries.count }

    /// The position stored for a number; assigning nil removes it.
    public subscript(number: UInt64) -> Int? {
        get {
            let slot = self.lowerBound(number)
            return self.hasKey(number, at: slot) ? self.entries[slot].position : nil
        }
        set {
            let slot = self.lowerBound(number)
            if self.hasKey(number, at: slot) { self.entries.remove(at: slot) }
            if let newValue { self.entries.insert((number, newValue), at: slot) }
        }
    }

    private func lowerBound(_ number: UInt64) -> Int {
        self.entries.indices.binarySearchFirst { self.entries[$0].number >= number }
    }

    private func hasKey(_ number: UInt64, at slot: Int) -> Bool {
        slot < self.entries.count && self.entries[slot].number == number
    }
}
