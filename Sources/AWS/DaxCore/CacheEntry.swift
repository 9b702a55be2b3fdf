public import DataModel
public import DynamoAPI
public import Primitives

/// What an entry is found by.
public struct CacheKey: Hashable, Sendable {
    public let table: String
    public let isPage: Bool
    /// The packed key attributes of an item, or the whole request for a page.
    public let bytes: [UInt8]

    public init(_ table: String, key: Item) { self.init(table, isPage: false, key.bytes) }

    init(_ table: String, isPage: Bool, _ bytes: [UInt8]) {
        self.table = table
        self.isPage = isPage
        self.bytes = bytes
    }

    /// As it is kept: see ``Item/tight``.
    var tight: CacheKey { self.isPage ? self : CacheKey(self.table, key: self.attributes.tight) }

    /// The key attributes of an item.
    public var attributes: Item {
        precondition(!self.isPage)
        return Item(trusted: self.bytes)
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(self.table)
        self.bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    }
}

/// What the database has said once.
public struct CacheEntry: Equatable, Sendable {
    public enum Content: Equatable, Sendable {
        /// Nil: there is no such item.
        case item(Item?)
        /// With the capacity that it took.
        indirect case page(PageResponse)
    }

    public let content: Content
    public let note: VersionNote?
    /// When the database was asked, not when it answered: a slow answer is old when it comes.
    ///
    /// The nodes of a cache share a machine, and so its monotonic clock.
    public internal(set) var born: Instant

    init(_ content: Content, note: VersionNote? = nil, born: Instant) {
        switch content {
        case .item(let item): self.content = .item(item?.tight)
        case .page(var page):
            page.items = page.items?.map(\.tight)
            page.lastEvaluatedKey = page.lastEvaluatedKey?.tight
            self.content = .page(page)
        }
        // What a write has replaced is nothing that a later read has seen.
        self.note = note.map { VersionNote(stamp: $0.stamp, write: $0.write) }
        self.born = born
    }

    public var item: Item? { if case .item(let item) = self.content { item } else { nil } }

    var bytes: Int {
        switch self.content {
        case .item(let item): (item?.bytes.count ?? 0) + (self.note?.write?.count ?? 0)
        case .page(let page):
            (page.items ?? []).reduce(page.lastEvaluatedKey?.bytes.count ?? 0) {
                $0 + $1.bytes.count + Self.arrayOverheadBytes
            }
        }
    }

    private static let arrayOverheadBytes = 56

    /// What the database would charge for reading it again.
    var halfUnits: Int {
        switch self.content {
        case .item(let item): Capacity.readHalfUnits(bytes: item?.size ?? 0, isConsistent: false)
        case .page(let page): page.consumed?.halfUnits ?? 1
        }
    }
}

extension Item {
    /// Without the room that its reader has reserved, which would be kept and not counted.
    fileprivate var tight: Item {
        guard self.bytes.capacity > self.bytes.count + 16 else { return self }
        return Item(trusted: self.bytes.withUnsafeBufferPointer { Array($0) })
    }
}
