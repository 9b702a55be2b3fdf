public import ClusterReports

/// Finds out whether the regions of a table hold the same as of the moment when it begins, while
/// clients write on.
///
/// In every region the versions of a key only get newer. So a region lacks nothing of what the
/// others had at the beginning once it was seen equal to them, at any time since; or once each of
/// its keys is as new as the newest version that was anywhere then. Slices whose digests were seen
/// equal are settled without a look at their keys. The clocks of the regions do not matter, nor
/// how each has cut the table, nor that partitions split and merge meanwhile.
public struct TableComparison: Sendable {
    private struct Slice {
        /// By key that differed, the newest version when the slice was first read.
        var newest: [String: KeyState] = [:]
        var differences: [KeyDifference] = []
        var firstReadAt: UInt64?
        var readAt: UInt64 = 0

        func isDecided(_ patience: UInt64) -> Bool {
            self.firstReadAt.map { self.readAt >= $0 + patience } ?? false
        }
    }

    /// In the order in which they are asked; of fewer than two nothing can differ.
    public let regions: [String]
    /// Keys for which not all regions have answered at once yet.
    public private(set) var unseen = [KeySpan.whole]
    /// Slices that may lack something somewhere.
    private var open: [KeySpan: Slice] = [:]
    private var rounds = 0

    public init(regions: [String]) { self.regions = regions }

    /// Takes what the leaders of each region say, all asked at once.
    public mutating func take(_ answers: [[PartitionDigest]]) {
        precondition(answers.count == self.regions.count)
        self.rounds += 1
        let stretches = CommonStretch.all(answers)
        var equal = KeySpan.joined(stretches.filter(\.isEqual).map(\.span))[...]
        for slice in self.open.keys.sorted() {
            equal = equal.drop { $0.to <= slice.from }
            if equal.first?.contains(slice) == true { self.open[slice] = nil }
        }
        for slice in stretches.filter({ !$0.isEqual }).flatMap(\.slices) {
            for part in self.unseen.compactMap(slice.shared) { self.open[part] = Slice() }
        }
        for seen in KeySpan.joined(stretches.map(\.span)) {
            self.unseen = self.unseen.flatMap { $0.without(seen) }
        }
    }

    /// The slices to read key by key now, those that were not read for longest first.
    ///
    /// While clients write, most slices are seen equal within a few rounds; only what is left is
    /// worth reading.
    public func slicesToRead(max limit: Int) -> [KeySpan] {
        guard self.open.count <= limit || self.rounds > Self.digestRounds else { return [] }
        let sorted = self.open.sorted { ($0.value.readAt, $0.key) < ($1.value.readAt, $1.key) }
        return sorted.prefix(limit).map(\.key)
    }

    private static let digestRounds = 4

    /// Takes the keys of one slice, of each region.
    public mutating func take(_ keys: [[KeyState]], of id: KeySpan, now: UInt64) {
        precondition(keys.count == self.regions.count)
        guard var slice = self.open[id] else { return }
        var differences = KeyDifference.all(Array(zip(self.regions, keys)))
        if slice.firstReadAt == nil {
            slice.firstReadAt = now
            for difference in differences { slice.newest[difference.key] = difference.newest }
        } else {
            let newest = slice.newest
            differences.removeAll { difference in
                newest[difference.key].map(difference.hasReached) ?? true
            }
            let left = Set(differences.map(\.key))
            slice.newest = slice.newest.filter { left.contains($0.key) }
        }
        slice.differences = differences
        slice.readAt = now
        self.open[id] = differences.isEmpty ? nil : slice
    }

    // MARK: Outcome

    /// Every region has what the others had at the beginning.
    public var isEqual: Bool { self.unseen.isEmpty && self.open.isEmpty }

    /// The number of key ranges whose digests still differ.
    var differingSlices: Int { self.open.count }

    /// Whether everything that still differs has had so much time to arrive.
    public func isDecided(patience: UInt64) -> Bool {
        self.open.values.allSatisfy { $0.isDecided(patience) }
    }

    /// What had so much time to arrive and did not, by slice.
    public func differences(patience: UInt64) -> [KeyDifference] {
        self.open.filter { $0.value.isDecided(patience) }.sorted { $0.key < $1.key }
            .flatMap(\.value.differences)
    }
}
