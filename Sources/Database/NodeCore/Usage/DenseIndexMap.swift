/// Maps 64-bit keys to consecutive array positions.
///
/// It uses open addressing with linear probing, because the SipHash of `Dictionary` would cost more
/// per request than all the counting.
struct DenseIndexMap: Sendable {
    private struct Slot {
        var number: UInt64 = 0
        /// The array position, or a negative value in a free slot.
        var position = -1
    }

    /// The table, whose size is a power of two and whose load factor is at most two thirds.
    private var slots: [Slot] = []
    private var shift: UInt64 = 0
    private var count = 0

    /// Returns a key's position, assigning the next free one to a new key.
    @inline(__always)
    mutating func findOrAssignIndex(for number: UInt64) -> Int {
        if 3 &* self.count >= 2 &* self.slots.count { self.grow() }
        let slot = self.findSlot(for: number)
        let position = self.slots[slot].position
        guard position < 0 else { return position }
        self.slots[slot] = Slot(number: number, position: self.count)
        self.count &+= 1
        return self.count &- 1
    }

    @inline(__always)
    private func findSlot(for number: UInt64) -> Int {
        // Fibonacci hashing: numbers that follow each other lie far apart.
        var slot = Int(truncatingIfNeeded: (number &* 0x9E37_79B9_7F4A_7C15) &>> self.shift)
        while self.slots[slot].position >= 0, self.slots[slot].number != number {
            slot = (slot &+ 1) & (self.slots.count &- 1)
        }
        return slot
    }

    @inline(never)
    private mutating func grow() {
        let former = self.slots
        self.slots = [Slot](repeating: Slot(), count: max(8, 4 * former.count))
        self.shift = UInt64(64 - self.slots.count.trailingZeroBitCount)
        for slot in former where slot.position >= 0 {
            self.slots[self.findSlot(for: slot.number)] = slot
        }
    }

    /// Hashes two numbers into one key, with the collision rate of random numbers.
    @inline(__always)
    static func combineHashes(_ one: UInt64, _ other: UInt64) -> UInt64 {
        let product = one.multipliedFullWidth(by: 0xD6E8_FEB8_6659_FD93)
        return product.high ^ product.low ^ other
    }
}
