/// Where things lie in an array, by a number that stands for each.
///
/// Open addressing with linear probing. `Dictionary` hashes with SipHash, which would cost a
/// request more than all the counting does.
struct PlaceIndex: Sendable {
    private struct Slot {
        var number: UInt64 = 0
        /// Below zero in a slot that is free.
        var place = -1
    }

    /// A power of two, of which two thirds are taken at most.
    private var slots: [Slot] = []
    private var shift: UInt64 = 0
    private var count = 0

    /// The place of a number; one that has none gets the next, from zero on.
    @inline(__always)
    mutating func place(of number: UInt64) -> Int {
        if 3 &* self.count >= 2 &* self.slots.count { self.grow() }
        let slot = self.slot(for: number)
        let place = self.slots[slot].place
        guard place < 0 else { return place }
        self.slots[slot] = Slot(number: number, place: self.count)
        self.count &+= 1
        return self.count &- 1
    }

    @inline(__always)
    private func slot(for number: UInt64) -> Int {
        // Fibonacci hashing: numbers that follow each other lie far apart.
        var slot = Int(truncatingIfNeeded: (number &* 0x9E37_79B9_7F4A_7C15) &>> self.shift)
        while self.slots[slot].place >= 0, self.slots[slot].number != number {
            slot = (slot &+ 1) & (self.slots.count &- 1)
        }
        return slot
    }

    @inline(never)
    private mutating func grow() {
        let former = self.slots
        self.slots = [Slot](repeating: Slot(), count: max(8, 4 * former.count))
        self.shift = UInt64(64 - self.slots.count.trailingZeroBitCount)
        for slot in former where slot.place >= 0 { self.slots[self.slot(for: slot.number)] = slot }
    }

    /// One number for two; pairs that differ meet as seldom as random numbers do.
    @inline(__always)
    static func number(_ one: UInt64, _ other: UInt64) -> UInt64 {
        let product = one.multipliedFullWidth(by: 0xD6E8_FEB8_6659_FD93)
        return product.high ^ product.low ^ other
    }
}
