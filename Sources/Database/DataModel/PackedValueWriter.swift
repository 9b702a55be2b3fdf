/// Why a value that is being written cannot exist.
public enum ValueError: Error, Hashable, Sendable {
    /// Two entries of one map or item have this name.
    case duplicateName([UInt8])
    /// Two members of one set are equal; the bytes are those of a string or binary, or a packed
    /// number.
    case duplicateMember([UInt8])
    case emptySet(AttributeType)
    /// More than 31 lists and maps inside each other.
    case nestedTooDeep
}

/// Writes packed values front to back, as a reader of JSON meets them.
///
/// Containers are opened, filled and closed. Their byte length and count are filled in when they
/// close: two bytes are left free for them, and only a container of more than 127 bytes moves its
/// content once. Map entries and set members that did not arrive in canonical order are sorted when
/// their container closes. One writer can write many values, one after another.
///
/// Calls in a wrong order, such as a value in a map without a name, are broken invariants and trap.
public struct PackedValueWriter: Sendable {
    private enum ContainerKind: Equatable {
        /// No container is open.
        case outside
        case item
        case list
        case map
        case set(AttributeType)
    }

    private struct OpenContainer {
        let content: ContainerKind
        /// Where the first member begins; the length and count lie before it.
        let contentStart: Int
        /// Where the latest entry or set member begins.
        var lastStart = 0
        var count = 0
        var isSorted = true
        var hasName = false
    }

    private var bytes: [UInt8] = []
    /// The innermost open container; it is stored inline, so a flat item allocates only its bytes.
    private var top = OpenContainer(content: .outside, contentStart: 0)
    /// The open containers around `top`, the outermost first.
    private var outer: [OpenContainer] = []
    /// The members written so far that add at least one byte to an item's size.
    private var memberCount = 0

    /// Whether the value so far has more members than an item has bytes.
    ///
    /// A parser of untrusted input stops here, because sorting and unpacking take far more memory
    /// than the input.
    public var hasTooManyMembers: Bool { self.memberCount > ItemLimits.itemBytesMax }

    public init(reserving capacity: Int = 0) {
        if capacity > 0 { self.bytes.reserveCapacity(capacity) }
    }

    // MARK: Scalars

    public mutating func writeNull() {
        self.prepareToAppendValue()
        self.bytes.append(PackedTypeTag.null)
    }

    public mutating func writeBool(_ value: Bool) {
        self.prepareToAppendValue()
        self.bytes.append(value ? PackedTypeTag.isTrue : PackedTypeTag.isFalse)
    }

    public mutating func writeNumber(_ value: DecimalNumber) {
        self.prepareToAppendValue()
        self.bytes.append(PackedTypeTag.number)
        self.bytes.append(UInt8(value.packedCount))
        value.appendPacked(to: &self.bytes)
    }

    /// Appends a string's UTF-8, which the caller has checked.
    public mutating func writeString(_ value: UnsafeRawBufferPointer) {
        self.prepareToAppendValue()
        self.bytes.append(PackedTypeTag.tag(for: .string))
        self.writeSizedBytes(value)
    }

    public mutating func writeString(_ value: [UInt8]) {
        value.withUnsafeBytes { self.writeString($0) }
    }

    public mutating func writeBinary(_ value: UnsafeRawBufferPointer) {
        self.prepareToAppendValue()
        self.bytes.append(PackedTypeTag.tag(for: .binary))
        self.writeSizedBytes(value)
    }

    public mutating func writeBinary(_ value: [UInt8]) {
        value.withUnsafeBytes { self.writeBinary($0) }
    }

    /// Appends a copy of a packed value; the caller must check the nesting depth.
    public mutating func writePackedValue(_ value: PackedValue) {
        self.prepareToAppendValue()
        self.bytes.append(contentsOf: value.bytes[value.range])
    }

    /// Appends copies of all elements of `list` to the open list.
    public mutating func writeElements(of list: PackedValue) {
        precondition(self.top.content == .list && list.type == .list)
        self.top.count += list.count
        self.memberCount += list.count
        self.bytes.append(contentsOf: list.bytes[list.contentStart..<list.range.upperBound])
    }

    // MARK: Containers

    public mutating func beginItem() {
        precondition(self.top.content == .outside && self.bytes.isEmpty)
        self.openContainer(.item)
    }

    public mutating func beginList() throws(ValueError) {
        try self.checkDepth()
        self.openContainer(.list)
    }

    public mutating func beginMap() throws(ValueError) {
        try self.checkDepth()
        self.openContainer(.map)
    }

    public mutating func beginSet(_ type: AttributeType) {
        precondition(type.isSet)
        self.openContainer(.set(type))
    }

    /// Begins the next entry of a map or item; its value must follow.
    public mutating func writeName(_ name: UnsafeRawBufferPointer) {
        precondition(self.top.content == .map || self.top.content == .item)
        precondition(!self.top.hasName)
        self.top.hasName = true
        self.appendNameOrSetMember(name)
    }

    public mutating func writeName(_ name: [UInt8]) { name.withUnsafeBytes { self.writeName($0) } }

    /// Appends a member to a string set or binary set.
    public mutating func writeSetMember(_ member: UnsafeRawBufferPointer) {
        let content = self.top.content
        precondition(content == .set(.stringSet) || content == .set(.binarySet))
        self.appendNameOrSetMember(member)
    }

    public mutating func writeSetMember(_ member: [UInt8]) {
        member.withUnsafeBytes { self.writeSetMember($0) }
    }

    /// Appends a member to a number set.
    public mutating func writeSetMember(_ member: DecimalNumber) {
        precondition(self.top.content == .set(.numberSet))
        member.packed.withUnsafeBytes { self.appendNameOrSetMember($0) }
    }

    public mutating func endList() {
        precondition(self.top.content == .list)
        if let error = self.closeContainer() {
            preconditionFailure("a list cannot be closed: \(error)")
        }
    }

    public mutating func endMap() throws(ValueError) {
        precondition(self.top.content == .map)
        if let error = self.closeContainer() { throw error }
    }

    public mutating func endSet() throws(ValueError) {
        guard case .set = self.top.content else {
            preconditionFailure("no open set")
        }
        if let error = self.closeContainer() { throw error }
    }

    /// Closes the item and takes it; the writer is empty again.
    public mutating func endItem() throws(ValueError) -> Item {
        precondition(self.top.content == .item)
        if let error = self.closeContainer() { throw error }
        defer { self.reset() }
        return Item(trusted: self.bytes)
    }

    /// Takes the one value written; the writer is empty again.
    public mutating func finishValue() -> PackedValue {
        precondition(self.top.content == .outside && !self.bytes.isEmpty)
        defer { self.reset() }
        return PackedValue(self.bytes, 0..<self.bytes.count)
    }

    /// Forgets all that was written, for instance after an error.
    public mutating func reset() {
        self.bytes = []
        self.memberCount = 0
        self.top = OpenContainer(content: .outside, contentStart: 0)
        if !self.outer.isEmpty { self.outer.removeAll(keepingCapacity: true) }
    }

    // MARK: Trees

    /// Appends a value in tree form, sorting and deduplicating its sets.
    ///
    /// Sets must not be empty, and the caller must check the nesting depth.
    public mutating func append(_ value: AttributeValue) {
        switch value {
        case .null: self.writeNull()
        case .bool(let value): self.writeBool(value)
        case .number(let value): self.writeNumber(value)
        case .string(let value): self.writeString(value)
        case .binary(let value): self.writeBinary(value)
        case .list(let elements):
            self.openContainer(.list)
            for element in elements { self.append(element) }
            self.closeContainerOrTrap()
        case .map(let map):
            self.openContainer(.map)
            self.append(entriesOf: map)
            self.closeContainerOrTrap()
        case .stringSet(let members), .binarySet(let members):
            self.openContainer(.set(value.type))
            for member in AttributeValue.sortedUnique(members) { self.writeSetMember(member) }
            self.closeContainerOrTrap()
        case .numberSet(let members):
            self.openContainer(.set(.numberSet))
            for member in AttributeValue.sortedUnique(members) { self.writeSetMember(member) }
            self.closeContainerOrTrap()
        }
    }

    /// Appends all entries of a map in tree form to the open map or item.
    public mutating func append(entriesOf map: AttributeMap) {
        for entry in map.entries {
            self.writeName(entry.name)
            self.append(entry.value)
        }
    }

    private mutating func closeContainerOrTrap() {
        if let error = self.closeContainer() {
            preconditionFailure("a tree cannot be packed: \(error)")
        }
    }

    // MARK: Layout

    private mutating func prepareToAppendValue() {
        switch self.top.content {
        case .outside: precondition(self.bytes.isEmpty)
        case .list:
            self.top.count += 1
            self.memberCount &+= 1
        case .map, .item:
            precondition(self.top.hasName)
            self.top.hasName = false
        case .set: preconditionFailure("a set's members are not values")
        }
    }

    private func checkDepth() throws(ValueError) {
        let outermost = self.outer.first?.content ?? self.top.content
        let open = self.outer.count + (outermost == .item || outermost == .outside ? 0 : 1)
        guard open < ItemLimits.nestingMax else { throw .nestedTooDeep }
    }

    private mutating func openContainer(_ content: ContainerKind) {
        switch content {
        case .outside: preconditionFailure("not a container")
        case .item: self.bytes.append(0)
        case .list: self.reserveContainerHeader(PackedTypeTag.list)
        case .map: self.reserveContainerHeader(PackedTypeTag.map)
        case .set(let type): self.reserveContainerHeader(PackedTypeTag.tag(for: type))
        }
        if self.top.content != .outside { self.outer.append(self.top) }
        self.top = OpenContainer(content: content, contentStart: self.bytes.count)
    }

    private mutating func reserveContainerHeader(_ tag: UInt8) {
        self.prepareToAppendValue()
        self.bytes.append(tag)
        self.bytes.append(0)
        self.bytes.append(0)
    }

    private mutating func writeSizedBytes(_ value: UnsafeRawBufferPointer) {
        Varint.append(value.count, to: &self.bytes)
        self.bytes.append(contentsOf: value)
    }

    /// Appends a name or set member and notes whether it follows the one before it.
    private mutating func appendNameOrSetMember(_ key: UnsafeRawBufferPointer) {
        if self.top.isSorted, self.top.count > 0 {
            let previous = self.top.lastStart
            let order = self.bytes.withUnsafeBytes { buffer in
                var cursor = PackedValueCursor(buffer, at: previous)
                return ByteComparison.compare(cursor.slice(cursor.readSizedRange()), key)
            }
            self.top.isSorted = order == .less
        }
        // An empty set member has no size, but a valid set has at most one.
        if !key.isEmpty || self.top.count > 0 { self.memberCount &+= 1 }
        self.top.count += 1
        self.top.lastStart = self.bytes.count
        self.writeSizedBytes(key)
    }

    /// Sorts the top container's members if need be, fills in its length and count, and removes it.
    private mutating func closeContainer() -> ValueError? {
        let frame = self.top
        precondition(frame.content != .outside && !frame.hasName)
        self.top = self.outer.popLast() ?? OpenContainer(content: .outside, contentStart: 0)
        if case .set(let type) = frame.content, frame.count == 0 { return .emptySet(type) }
        if !frame.isSorted, let error = self.sortMembers(frame) { return error }
        self.fillContainerHeader(frame)
        return nil
    }

    private mutating func fillContainerHeader(_ frame: OpenContainer) {
        let reserved = frame.content == .item ? 1 : 2
        let contentCount = self.bytes.count - frame.contentStart
        let byteLength = Varint.encodedSize(of: frame.count) + contentCount
        var header = InlineArray<10, UInt8>(repeating: 0)
        var headerCount = 0
        if frame.content != .item {
            Self.encodeVarint(byteLength, into: &header, count: &headerCount)
        }
        Self.encodeVarint(frame.count, into: &header, count: &headerCount)

        let extra = headerCount - reserved
        if extra > 0 {
            for _ in 0..<extra { self.bytes.append(0) }
            self.bytes.withUnsafeMutableBytes { buffer in
                let content = buffer.baseAddress! + frame.contentStart
                (content + extra).copyMemory(from: content, byteCount: contentCount)
            }
        }
        let headerStart = frame.contentStart - reserved
        for index in 0..<headerCount { self.bytes[headerStart + index] = header[index] }
    }

    private static func encodeVarint(
        _ value: Int,
        into header: inout InlineArray<10, UInt8>,
        count: inout Int
    ) {
        var rest = value
        while rest >= 0x80 {
            header[count] = UInt8(truncatingIfNeeded: rest) | 0x80
            count += 1
            rest >>= 7
        }
        header[count] = UInt8(rest)
        count += 1
    }

    // MARK: Sorting

    /// One member of the container being sorted: its bytes and, within them, its key.
    private struct MemberByteRanges {
        let range: Range<Int>
        let key: Range<Int>

        func precedes(_ other: Self, in buffer: UnsafeRawBufferPointer) -> Bool {
            ByteComparison.compare(
                UnsafeRawBufferPointer(rebasing: buffer[self.key]),
                UnsafeRawBufferPointer(rebasing: buffer[other.key])
            ) == .less
        }
    }

    private mutating func sortMembers(_ frame: OpenContainer) -> ValueError? {
        let duplicate = self.bytes.withUnsafeMutableBytes { buffer in
            withUnsafeTemporaryAllocation(of: MemberByteRanges.self, capacity: frame.count) {
                let members = $0.extracting(..<frame.count)
                Self.collectSortedMembers(
                    of: frame,
                    in: UnsafeRawBufferPointer(buffer),
                    into: members
                )
                return Self.rearrange(buffer, from: frame.contentStart, as: members)
            }
        }
        guard let duplicate else { return nil }
        let key = Array(self.bytes[duplicate])
        if case .set = frame.content { return .duplicateMember(key) }
        return .duplicateName(key)
    }

    private static func collectSortedMembers(
        of frame: OpenContainer,
        in buffer: UnsafeRawBufferPointer,
        into members: UnsafeMutableBufferPointer<MemberByteRanges>
    ) {
        var members = members
        let hasValues = frame.content == .map || frame.content == .item
        // Insertion sorts a few members faster than the library's sort starts.
        let isShort = members.count <= 16
        var cursor = PackedValueCursor(buffer, at: frame.contentStart)
        for var index in members.indices {
            let (start, key) = (cursor.offset, cursor.readSizedRange())
            if hasValues { _ = cursor.readValueRange() }
            let member = MemberByteRanges(range: start..<cursor.offset, key: key)
            members.initializeElement(at: index, to: member)
            while isShort, index > 0, member.precedes(members[index - 1], in: buffer) {
                members.swapAt(index, index - 1)
                index -= 1
            }
        }
        if !isShort { members.sort { $0.precedes($1, in: buffer) } }
    }

    /// Puts the bytes from `start` on in the sorted members' order, or returns a duplicate key.
    private static func rearrange(
        _ buffer: UnsafeMutableRawBufferPointer,
        from start: Int,
        as members: UnsafeMutableBufferPointer<MemberByteRanges>
    ) -> Range<Int>? {
        for index in 1..<members.count
        where !members[index - 1].precedes(members[index], in: UnsafeRawBufferPointer(buffer)) {
            return members[index].key
        }
        withUnsafeTemporaryAllocation(byteCount: buffer.count - start, alignment: 1) { sorted in
            var count = 0
            for member in members {
                precondition(member.range.count <= buffer.count - start - count)
                UnsafeMutableRawBufferPointer(rebasing: sorted[count...])
                    .copyMemory(from: UnsafeRawBufferPointer(rebasing: buffer[member.range]))
                count += member.range.count
            }
            UnsafeMutableRawBufferPointer(rebasing: buffer[start...])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: sorted[..<count]))
        }
        return nil
    }
}
