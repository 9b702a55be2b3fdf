/// A request to delete a region's replica of a global table.
///
/// The region no longer receives writes. Unlike a disassociated one, it must still replicate every
/// write that it acknowledges.
public struct ReplicaDeletion: Equatable, Sendable {
    public var table: InternedTable
    public var region: RegionRank
    /// When the request was sent.
    public var time: HistoryTime

    public init(_ table: InternedTable, in region: RegionRank, time: HistoryTime) {
        self.table = table
        self.region = region
        self.time = time
    }
}
