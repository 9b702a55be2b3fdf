/// Sizes of a node's journal; the defaults suit thirty nodes on a laptop.
public struct JournalSettings: Equatable, Sendable {
    /// The target size of a segment; a larger turn gets a larger segment.
    public var segmentBytes = 4 << 20
    /// The most space that a full segment leaves unused; a turn that does not fit into more than
    /// this extends the file.
    public var unusedBytesMax = 512 << 10
    /// The amount of unflushed journal data that triggers a flush of the item store.
    ///
    /// It bounds the replay after a crash.
    public var unflushedBytesMax = 32 << 20
    /// The bytes to write between polls of the item store's flushed turn.
    public var flushCheckBytes = 1 << 20
    /// The garbage, as a percentage of live data, above which segments are compacted.
    public var garbagePercentMax = 100
    /// The garbage that is tolerated however little live data there is.
    public var garbageBytesMin = 8 << 20
    /// The bytes that compaction copies per turn, unless the turn itself wrote more.
    public var movedBytesMax = 128 << 10
    /// The size of one coalesced read.
    public var readBytes = 64 << 10

    public init() {}
}
