public import PartitionStore
public import Primitives

/// Records the last journal turn of all nodes of a cluster directory in one shared page.
///
/// The kernel writes the page as a whole, so the version on disk shows all nodes at one instant. If
/// every journal ends where that version says, the disks are as after a kill at that instant.
///
/// The page has a 32-bit slot per node ID: the turn's low bits, then a bit that is set while the
/// next turn is being written. A node syncs the page when it starts, stops or changes membership,
/// so the instant is never earlier than those durable events.
public struct TurnTable {
    private static let bytes = 4_096
    private static let slotBytes = 4

    let path: String
    private let file: MappedFile
    private let offset: Int

    /// Opens a node's slot in the table beside the membership file, and durably records `turn`.
    public init(beside membershipFile: String, node: NodeID, turn: UInt64) throws(StoreError) {
        let path = Self.path(beside: membershipFile)
        self.path = path
        self.offset = Int(node.index) * Self.slotBytes
        guard self.offset < Self.bytes else { throw .io("\(path) has no slot \(node.index)") }
        self.file = try MappedFile(path, bytes: Self.bytes)
        self.record(turn, isWritingNext: false)
        try self.sync()
        try DataDirectory.syncDirectory(of: path)
    }

    /// Updates the slot; call this before each journal write and before a turn's effects.
    public func record(_ turn: UInt64, isWritingNext: Bool) {
        self.file.store(Self.slot(for: turn) | (isWritingNext ? 1 : 0), at: self.offset)
    }

    /// Makes the current slots of all nodes survive a power cut.
    public func sync() throws(StoreError) { try self.file.sync() }

    /// Whether a kill at the table's instant could have left a node's journal ending at `turn`.
    public static func matches(beside membershipFile: String, node: NodeID, turn: UInt64)
        throws(StoreError) -> Bool
    {
        let path = self.path(beside: membershipFile)
        guard DataDirectory.exists(path) else { return false }
        let page = try DataDirectory.readFile(path)
        var reader = ByteReader(Array(page.dropFirst(Int(node.index) * self.slotBytes)))
        guard let found = try? reader.readU32() else { return false }
        return found & ~1 == self.slot(for: turn) || found == self.slot(for: turn &- 1) | 1
    }

    private static func slot(for turn: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: turn) << 1 }

    private static func path(beside file: String) -> String {
        (file.lastIndex(of: "/").map { String(file[...$0]) } ?? "./") + "turns"
    }
}
