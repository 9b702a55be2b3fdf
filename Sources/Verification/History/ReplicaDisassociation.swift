/// A request to disassociate a region's replica, which was or may have been accepted.
public struct ReplicaDisassociation: Equatable, Sendable {
    public var table: InternedTable
    public var region: RegionRank
    /// When the request was sent.
    ///
    /// The remaining regions get every write acknowledged before it.
    public var time: HistoryTime

    public init(_ table: InternedTable, in region: RegionRank, time: HistoryTime) {
        self.table = table
        self.region = region
        self.time = time
    }
}
