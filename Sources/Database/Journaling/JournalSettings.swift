/// Sizes of a node's journal; the defaults suit thirty nodes on a laptop.
public struct JournalSettings: Equatable, Sendable {
    /// What a segment is made for; a larger turn makes a larger one.
    public var segmentBytes = 4 << 20
    /// More than this behind what the items have on disk, and they are asked to write it there.
    ///
    /// Bounds how much is applied again after a crash.
    public var unflushedBytesMax = 32 << 20
    /// After so many bytes it is asked anew what the items have on disk.
    public var flushCheckBytes = 1 << 20
    /// Entries are moved where there is more garbage than this share of what lives, in percent.
    public var garbagePercentMax = 100
    /// Garbage that is left alone, however little lives beside it.
    public var garbageBytesMin = 8 << 20
    /// Entries moved in one turn, in bytes.
    public var movedBytesMax = 128 << 10
    /// Entries read at once, in bytes.
    public var readBytes = 64 << 10

    public init() {}
}
