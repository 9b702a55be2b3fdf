/// An item of a table, as a small number.
public struct InternedKey: Hashable, Comparable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.number < rhs.number }
}

/// A table, as a small number.
public struct InternedTable: Hashable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
}

/// A write's unique name, as a small number.
public struct InternedWriteID: Hashable, Comparable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.number < rhs.number }
}

/// A node, as a small number.
public struct InternedNode: Hashable, Comparable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.number < rhs.number }
}

/// An error or a note, as a small number.
public struct InternedString: Hashable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
}

/// Interns the names in a history as small numbers.
///
/// Numbers follow the order of first appearance, so they are deterministic. Names are arbitrary
/// bytes.
public struct HistoryStringTable: Sendable {
    /// The region names, in rank order; see ``HistoryRegions``.
    public var regions: [String]
    private var tables = StringInterner()
    /// The table's number (4 bytes), then the key.
    private var keys = StringInterner()
    private var writes = StringInterner()
    private var nodes = StringInterner()
    private var texts = StringInterner()
    private var scratch: [UInt8] = []

    public init(regions: [String]) { self.regions = regions }

    // MARK: Giving numbers

    public mutating func internKey(_ key: String, table: String) -> InternedKey {
        self.internKey(Array(key.utf8), table: Array(table.utf8))
    }

    public mutating func internKey(_ key: [UInt8], table: [UInt8]) -> InternedKey {
        key.withUnsafeBytes { key in table.withUnsafeBytes { self.internKey(key, table: $0) } }
    }

    public mutating func internKey(
        _ key: UnsafeRawBufferPointer,
        table: UnsafeRawBufferPointer
    ) -> InternedKey {
        let table = self.tables.intern(table)
        self.scratch.removeAll(keepingCapacity: true)
        withUnsafeBytes(of: table.littleEndian) { self.scratch.append(contentsOf: $0) }
        self.scratch.append(contentsOf: key)
        return InternedKey(self.scratch.withUnsafeBytes { self.keys.intern($0) })
    }

    public mutating func internWrite(_ text: String) -> InternedWriteID {
        self.internWrite(Array(text.utf8))
    }

    public mutating func internWrite(_ text: [UInt8]) -> InternedWriteID {
        text.withUnsafeBytes { self.internWrite($0) }
    }

    public mutating func internWrite(_ text: UnsafeRawBufferPointer) -> InternedWriteID {
        InternedWriteID(self.writes.intern(text))
    }

    public mutating func internNode(_ text: String) -> InternedNode {
        Array(text.utf8).withUnsafeBytes { self.internNode($0) }
    }

    public mutating func internNode(_ text: UnsafeRawBufferPointer) -> InternedNode {
        InternedNode(self.nodes.intern(text))
    }

    public mutating func internTable(_ name: String) -> InternedTable {
        Array(name.utf8).withUnsafeBytes { self.internTable($0) }
    }

    public mutating func internTable(_ name: UnsafeRawBufferPointer) -> InternedTable {
        InternedTable(self.tables.intern(name))
    }

    public mutating func internString(_ text: String) -> InternedString {
        Array(text.utf8).withUnsafeBytes { self.internString($0) }
    }

    public mutating func internString(_ text: UnsafeRawBufferPointer) -> InternedString {
        InternedString(self.texts.intern(text))
    }

    // MARK: Reading them back

    public var keyCount: Int { self.keys.count }
    public var writeCount: Int { self.writes.count }
    public var nodeCount: Int { self.nodes.count }

    public func bytes(of name: InternedWriteID) -> [UInt8] { Array(self.writes[name.number]) }
    public func bytes(of name: InternedString) -> [UInt8] { Array(self.texts[name.number]) }
    /// The key without its table.
    public func bytes(of name: InternedKey) -> [UInt8] { Array(self.byteSlice(name)) }
    public func tableNameBytes(of name: InternedKey) -> [UInt8] { Array(self.tableNameSlice(name)) }

    /// Tables are numbered in the order of their appearance.
    public func tableNumber(of name: InternedKey) -> UInt32 {
        var number: UInt32 = 0
        for byte in self.keys[name.number].prefix(4).reversed() {
            number = number << 8 | UInt32(byte)
        }
        return number
    }

    func byteSlice(_ name: InternedWriteID) -> ArraySlice<UInt8> { self.writes[name.number] }
    func byteSlice(_ name: InternedTable) -> ArraySlice<UInt8> { self.tables[name.number] }
    func byteSlice(_ name: InternedNode) -> ArraySlice<UInt8> { self.nodes[name.number] }
    func byteSlice(_ name: InternedString) -> ArraySlice<UInt8> { self.texts[name.number] }
    func byteSlice(_ name: InternedKey) -> ArraySlice<UInt8> { self.keys[name.number].dropFirst(4) }
    func tableNameSlice(_ name: InternedKey) -> ArraySlice<UInt8> {
        self.tables[self.tableNumber(of: name)]
    }

    // Display names replace bytes that are not valid UTF-8.

    public func displayName(_ name: InternedWriteID) -> String {
        Self.decodeUTF8(self.byteSlice(name))
    }
    public func displayName(_ name: InternedNode) -> String {
        Self.decodeUTF8(self.byteSlice(name))
    }
    public func displayName(_ name: InternedString) -> String {
        Self.decodeUTF8(self.byteSlice(name))
    }
    public func displayName(_ name: InternedTable) -> String {
        Self.decodeUTF8(self.byteSlice(name))
    }
    public func displayName(key: InternedKey) -> String { Self.decodeUTF8(self.byteSlice(key)) }
    public func displayName(tableOf key: InternedKey) -> String {
        Self.decodeUTF8(self.tableNameSlice(key))
    }
    /// `table/key`.
    public func displayName(_ name: InternedKey) -> String {
        self.displayName(tableOf: name) + "/" + self.displayName(key: name)
    }
    private static func decodeUTF8(_ bytes: ArraySlice<UInt8>) -> String {
        String(decoding: bytes, as: UTF8.self)
    }
    public func displayName(region: RegionRank) -> String {
        Int(region) < self.regions.count ? self.regions[Int(region)] : "region \(region)"
    }
}

/// Interns byte strings in one array, indexed by an open-addressing hash table.
struct StringInterner: Sendable {
    private var arena: [UInt8] = []
    /// Where each text ends; the first starts at zero.
    private var ends: [Int] = []
    private var hashes: [UInt32] = []
    /// Numbers plus one, zero for a free slot; a power of two, at most half full.
    private var slots = [UInt32](repeating: 0, count: 64)

    var count: Int { self.ends.count }

    subscript(number: UInt32) -> ArraySlice<UInt8> {
        let index = Int(number)
        return self.arena[(index == 0 ? 0 : self.ends[index - 1])..<self.ends[index]]
    }

    /// Returns the text's number, assigning one if the text is new.
    mutating func intern(_ text: UnsafeRawBufferPointer) -> UInt32 {
        let hash = Self.hash(text)
        let mask = self.slots.count - 1
        var slot = Int(hash) & mask
        while self.slots[slot] != 0 {
            let number = self.slots[slot] - 1
            if self.hashes[Int(number)] == hash, self.internedStringEquals(number, equalTo: text) {
                return number
            }
            slot = (slot + 1) & mask
        }
        let number = UInt32(self.ends.count)
        self.arena.append(contentsOf: text)
        self.ends.append(self.arena.count)
        self.hashes.append(hash)
        self.slots[slot] = number + 1
        if self.ends.count * 2 > self.slots.count { self.grow() }
        return number
    }

    private func internedStringEquals(_ number: UInt32, equalTo text: UnsafeRawBufferPointer)
        -> Bool
    {
        let index = Int(number)
        let start = index == 0 ? 0 : self.ends[index - 1]
        guard self.ends[index] - start == text.count else { return false }
        return self.arena.withUnsafeBufferPointer { arena in
            for offset in 0..<text.count where arena[start + offset] != text[offset] {
                return false
            }
            return true
        }
    }

    private mutating func grow() {
        self.slots = [UInt32](repeating: 0, count: self.slots.count * 2)
        let mask = self.slots.count - 1
        for (number, hash) in self.hashes.enumerated() {
            var slot = Int(hash) & mask
            while self.slots[slot] != 0 { slot = (slot + 1) & mask }
            self.slots[slot] = UInt32(number) + 1
        }
    }

    /// FNV-1a, mixed once more: names are short.
    private static func hash(_ text: UnsafeRawBufferPointer) -> UInt32 {
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325
        for byte in text { hash = (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }
        hash = (hash ^ (hash >> 32)) &* 0x9E37_79B9_7F4A_7C15
        return UInt32(truncatingIfNeeded: hash >> 32)
    }
}
