import DynamoAPI

/// The kinds of CBOR's data items (RFC 8949), in the order of their numbers.
enum Major: UInt8 {
    case unsigned, negative, bytes, text, array, map, tag, simple
}

/// The bytes of CBOR that stand alone.
enum Mark {
    static let openMap: UInt8 = 0xBF
    static let no: UInt8 = 0xF4
    static let yes: UInt8 = 0xF5
    static let null: UInt8 = 0xF6
    static let stop: UInt8 = 0xFF
}

/// Reads CBOR where it lies, without a tree; what it returns are views of the same bytes.
struct CBORCursor {
    struct Head {
        var first: UInt8
        var argument: UInt64

        var major: Major { Major(rawValue: self.first >> 5) ?? .simple }
        /// An array or map that a stop ends, or that stop.
        var isOpen: Bool { self.first & 31 == 31 }
    }

    /// The count of an array or map that a stop ends.
    static let open = -1

    let bytes: UnsafeRawBufferPointer
    var offset = 0

    init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

    var left: Int { self.bytes.count - self.offset }

    /// Nil when the bytes end first; nothing is taken then.
    mutating func nextHead() throws(ServiceError) -> Head? {
        guard self.left > 0 else { return nil }
        var head = Head(first: self.bytes[self.offset], argument: 0)
        let info = head.first & 31
        var width = 0
        if info < 24 {
            head.argument = UInt64(info)
        } else if info < 28 {
            width = 1 << Int(info - 24)
            guard self.left > width else { return nil }
            for place in 1...width {
                head.argument = head.argument << 8 | UInt64(self.bytes[self.offset + place])
            }
        } else if head.first != Mark.stop {
            guard head.isOpen, head.major == .array || head.major == .map else { throw .malformed }
        }
        self.offset += 1 + width
        return head
    }

    mutating func head() throws(ServiceError) -> Head {
        guard let head = try self.nextHead() else { throw .malformed }
        return head
    }

    /// Takes the next byte if it is this one.
    mutating func takes(_ mark: UInt8) -> Bool {
        guard self.left > 0, self.bytes[self.offset] == mark else { return false }
        self.offset += 1
        return true
    }

    mutating func take(_ count: UInt64) throws(ServiceError) -> UnsafeRawBufferPointer {
        guard count <= UInt64(self.left) else { throw .malformed }
        let start = self.offset
        self.offset += Int(count)
        return UnsafeRawBufferPointer(rebasing: self.bytes[start..<self.offset])
    }

    mutating func int() throws(ServiceError) -> Int {
        let head = try self.head()
        guard head.major == .unsigned || head.major == .negative,
            let value = Int(exactly: head.argument)
        else { throw .malformed }
        return head.major == .negative ? ~value : value
    }

    /// Clients send some as booleans and some as numbers.
    mutating func flag() throws(ServiceError) -> Bool {
        if self.takes(Mark.yes) { return true }
        if self.takes(Mark.no) { return false }
        return try self.int() != 0
    }

    /// The content of a byte string, or of a text, which is checked.
    mutating func string(_ major: Major) throws(ServiceError) -> UnsafeRawBufferPointer {
        let head = try self.head()
        guard head.major == major else { throw .malformed }
        let content = try self.take(head.argument)
        return major == .text ? try Self.text(content) : content
    }

    /// Refuses what is no UTF-8.
    static func text(_ bytes: UnsafeRawBufferPointer) throws(ServiceError) -> UnsafeRawBufferPointer
    {
        guard bytes.allSatisfy({ $0 < 0x80 }) || String(validating: bytes, as: UTF8.self) != nil
        else { throw .malformed }
        return bytes
    }

    /// The CBOR in a byte string; nil for a null.
    mutating func nested() throws(ServiceError) -> CBORCursor? {
        self.takes(Mark.null) ? nil : CBORCursor(try self.string(.bytes))
    }

    /// Begins an array or map; the count is for ``goesOn(_:)``.
    mutating func begin(_ major: Major) throws(ServiceError) -> Int {
        let head = try self.head()
        guard head.major == major else { throw .malformed }
        return try self.count(of: head)
    }

    func count(of head: Head) throws(ServiceError) -> Int {
        guard head.argument <= UInt64(self.left) else { throw .malformed }
        return head.isOpen ? Self.open : Int(head.argument)
    }

    /// Whether another element or entry follows.
    mutating func goesOn(_ count: inout Int) -> Bool {
        if count == Self.open { return !self.takes(Mark.stop) }
        guard count > 0 else { return false }
        count -= 1
        return true
    }

    /// Passes over one item, and returns a cursor that stands before it.
    @discardableResult
    mutating func skip() throws(ServiceError) -> CBORCursor {
        let before = self
        var scanner = CBORScanner(items: 1)
        guard try scanner.pass(&self) else { throw .malformed }
        return before
    }
}

/// Finds the end of some items; where the bytes end first, it can go on later.
struct CBORScanner {
    private static let depthMax = 64

    /// Items that must come before the innermost open array or map may stop, or all is over.
    private var owed: Int
    /// What was owed when each of those began.
    private var outer: [Int] = []

    init(items: Int) { self.owed = items }

    /// Moves over whole heads and strings; true at the end of the last item.
    mutating func pass(_ cursor: inout CBORCursor) throws(ServiceError) -> Bool {
        while self.owed > 0 || !self.outer.isEmpty {
            let start = cursor.offset
            guard let head = try cursor.nextHead() else { return false }
            if head.first == Mark.stop {
                guard self.owed == 0, let owed = self.outer.popLast() else { throw .malformed }
                self.owed = owed
                continue
            }
            var inner = 0
            switch head.major {
            case .unsigned, .negative, .simple: break
            case .tag: inner = 1
            case .array: inner = try Self.length(of: head)
            case .map: inner = 2 * (try Self.length(of: head))
            case .bytes, .text:
                guard try Self.length(of: head) <= cursor.left else {
                    cursor.offset = start
                    return false
                }
                cursor.offset += Int(head.argument)
            }
            self.owed = max(0, self.owed - 1) + inner
            guard head.isOpen else { continue }
            guard self.outer.count < Self.depthMax else { throw .malformed }
            self.outer.append(self.owed)
            self.owed = 0
        }
        return true
    }

    private static func length(of head: CBORCursor.Head) throws(ServiceError) -> Int {
        guard head.argument <= UInt64(DaxFramer.messageBytesMax) else { throw .messageTooLarge }
        return Int(head.argument)
    }
}

extension [UInt8] {
    /// As `withUnsafeBytes`, which forgets the type of an error.
    func reading<Value>(_ body: (UnsafeRawBufferPointer) throws(ServiceError) -> Value)
        throws(ServiceError) -> Value
    {
        try self.withUnsafeBufferPointer { (bytes) throws(ServiceError) in
            try body(UnsafeRawBufferPointer(bytes))
        }
    }
}
