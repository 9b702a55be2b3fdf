/// An item of a table, as a small number.
public struct KeyName: Hashable, Comparable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.number < rhs.number }
}

/// A table, as a small number.
public struct TableName: Hashable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
}

/// A write's unique name, as a small number.
public struct WriteName: Hashable, Comparable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.number < rhs.number }
}

/// A node, as a small number.
public struct NodeName: Hashable, Comparable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
    public static func < (_ lhs: Self, _ rhs: Self) -> Bool { lhs.number < rhs.number }
}

/// An error or a note, as a small number.
public struct TextName: Hashable, Sendable {
    public var number: UInt32
    public init(_ number: UInt32) { self.number = number }
}

/// Interns the names in a history as small numbers.
///
/// Numbers follow the order of first appearance, so they are deterministic. Names are arbitrary
/// bytes.
public struct HistoryNames: Sendable {
    /// The region names, in rank order.
    public let regions: [String]
    private var tables = StringInterner()
    /// The table's number (4 bytes), then the key.
    private var keys = StringInterner()
    private var writes = StringInterner()
    private var nodes = StringInterner()
    private var texts = StringInterner()
    private var scratch: [UInt8] = []

    public init(regions: [String]) { self.regions = regions }

    // MARK: Giving numbers

    public mutating func key(_ key: String, table: String) -> KeyName {
        self.key(Array(key.utf8), table: Array(table.utf8))
    }

    public mutating func key(_ key: [UInt8], table: [UInt8]) -> KeyName {
        key.withUnsafeBytes { key in table.withUnsafeBytes { self.key(key, table: $0) } }
    }

    public mutating func key(
        _ key: UnsafeRawBufferPointer,
        table: UnsafeRawBufferPointer
    ) -> KeyName {
        let table = self.tables.intern(table)
        self.scratch.removeAll(keepingCapacity: true)
        withUnsafeBytes(of: table.littleEndian) { self.scratch.append(contentsOf: $0) }
        self.scratch.append(contentsOf: key)
        return KeyName(self.scratch.withUnsafeBytes { self.keys.intern($0) })
    }

    public mutating func write(_ text: String) -> WriteName { self.write(Array(text.utf8)) }

    public mutating func write(_ text: [UInt8]) -> WriteName {
        text.withUnsafeBytes { self.write($0) }
    }

    public mutating func write(_ text: UnsafeRawBufferPointer) -> WriteName {
        WriteName(self.writes.intern(text))
    }

    public mutating func node(_ text: String) -> NodeName {
        Array(text.utf8).withUnsafeBytes { self.node($0) }
    }

    public mutating func node(_ text: UnsafeRawBufferPointer) -> NodeName {
        NodeName(self.nodes.intern(text))
    }

    public mutating func table(_ name: String) -> TableName {
        Array(name.utf8).withUnsafeBytes { self.table($0) }
    }

    public mutating func table(_ name: UnsafeRawBufferPointer) -> TableName {
        TableName(self.tables.intern(name))
    }

    public mutating func text(_ text: String) -> TextName {
        Array(text.utf8).withUnsafeBytes { self.text($0) }
    }

    public mutating func text(_ text: UnsafeRawBufferPointer) -> TextName {
        TextName(self.texts.intern(text))
    }

    // MARK: Reading them back

    public var keyCount: Int { self.keys.count }
    public var writeCount: Int { self.writes.count }
    public var nodeCount: Int { self.nodes.count }

    public func bytes(of name: WriteName) -> [UInt8] { Array(self.writes[name.number]) }
    public func bytes(of name: TextName) -> [UInt8] { Array(self.texts[name.number]) }
    /// The key without its table.
    public func bytes(of name: KeyName) -> [UInt8] { Array(self.slice(name)) }
    public func tableBytes(of name: KeyName) -> [UInt8] { Array(self.tableSlice(name)) }

    /// Tables are numbered in the order of their appearance.
    public func tableNumber(of name: KeyName) -> UInt32 {
        var number: UInt32 = 0
        for byte in self.keys[name.number].prefix(4).reversed() {
            number = number << 8 | UInt32(byte)
        }
        return number
    }

    func slice(_ name: WriteName) -> ArraySlice<UInt8> { self.writes[name.number] }
    func slice(_ name: TableName) -> ArraySlice<UInt8> { self.tables[name.number] }
    func slice(_ name: NodeName) -> ArraySlice<UInt8> { self.nodes[name.number] }
    func slice(_ name: TextName) -> ArraySlice<UInt8> { self.texts[name.number] }
    func slice(_ name: KeyName) -> ArraySlice<UInt8> { self.keys[name.number].dropFirst(4) }
    func tableSlice(_ name: KeyName) -> ArraySlice<UInt8> {
        self.tables[self.tableNumber(of: name)]
    }

    // For people: what is no UTF-8 is replaced.

    public func display(_ name: WriteName) -> String { Self.text(self.slice(name)) }
    public func display(_ name: NodeName) -> String { Self.text(self.slice(name)) }
    public func display(_ name: TextName) -> String { Self.text(self.slice(name)) }
    public func display(_ name: TableName) -> String { Self.text(self.slice(name)) }
    public func display(key: KeyName) -> String { Self.text(self.slice(key)) }
    public func display(tableOf key: KeyName) -> String { Self.text(self.tableSlice(key)) }
    /// `table/key`.
    public func display(_ name: KeyName) -> String {
        self.display(tableOf: name) + "/" + self.display(key: name)
    }
    private static func text(_ bytes: ArraySlice<UInt8>) -> String {
        String(decoding: bytes, as: UTF8.self)
    }
    public func display(region: RegionRank) -> String {
        Int(region) < self.regions.count ? self.regions[Int(region)] : "region \(region)"
    }
}

/// Texts end to end in one array, found by open addressing.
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
            if self.hashes[Int(number)] == hash, self.isEqual(number, text) { return number }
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

    private func isEqual(_ number: UInt32, _ text: UnsafeRawBufferPointer) -> Bool {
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
