/// The regions of a cluster after one was added or removed.
public struct RegionListChange: Equatable, Sendable {
    /// The names in rank order; see ``HistoryRegions``.
    public var regions: [String]
    public var time: HistoryTime

    public init(_ regions: [String], time: HistoryTime) {
        self.regions = regions
        self.time = time
    }
}

/// The rules for the lists that name a cluster's regions by rank.
///
/// Ranks are never reused, so a list only grows. A removed region keeps its rank and is renamed
/// `NAME#RANK`. A region that is added under the same name is another region, with a new rank.
public enum HistoryRegions {
    /// The number of distinct ranks.
    static let countMax = Int(RegionRank.max) + 1

    /// Returns the name that a region had in the cluster, which differs if it was removed.
    public static func originalName(of region: String) -> String {
        String(region.prefix { $0 != "#" })
    }

    /// Returns the list with the changes of both, or nil if they are not from one cluster.
    public static func merge(_ one: [String], _ other: [String]) -> [String]? {
        var merged = one + other.dropFirst(one.count)
        for (rank, (mine, theirs)) in zip(one, other).enumerated() where mine != theirs {
            if theirs == "\(mine)#\(rank)" {
                merged[rank] = theirs
            } else if mine != "\(theirs)#\(rank)" {
                return nil
            }
        }
        return Set(merged).count == merged.count ? merged : nil
    }
}

extension RecordedFault {
    /// Gives the regions that were removed after this fault their names in a later list.
    public mutating func renameRemovedRegions(in later: [String]) {
        func rename(_ region: String) -> String {
            later.last { HistoryRegions.originalName(of: $0) == region } ?? region
        }
        self.regions = self.regions.map(rename)
        self.wholeRegions = self.wholeRegions.map(rename)
        self.downRegions = self.downRegions.map(rename)
        self.membership = self.membership.map { Region(name: rename($0.name), nodes: $0.nodes) }
    }
}
