public import ClusterReports
import ControlAPI

/// One partition of a table as its leader in one region digests it.
public struct PartitionDigest: Equatable, Sendable {
    /// A slice of the partition's keys, and the sum of its items' hashes: equal items give equal
    /// sums, whatever their order of arrival, and the sums of neighbours add up.
    public struct Bucket: Equatable, Sendable {
        public var span: KeySpan
        public var sum: UInt64
    }

    public var span: KeySpan
    public var buckets: [Bucket]
    public var items: UInt64
    public var bytes: UInt64

    /// `cuts` are the places between the buckets.
    public init(_ span: KeySpan, cuts: [String], sums: [UInt64], items: UInt64, bytes: UInt64) {
        self.span = span
        self.buckets = zip(span.cut(at: cuts), sums).map(Bucket.init)
        self.items = items
        self.bytes = bytes
    }

    init(_ entry: NodeAPI.Digests.Partition) {
        self.init(
            KeySpan(from: entry.from, to: entry.to),
            cuts: entry.cuts,
            sums: entry.buckets.compactMap { UInt64($0, radix: 16) },
            items: entry.items,
            bytes: entry.bytes
        )
    }
}

/// The shortest span whose sum every region can tell.
///
/// Where the regions have cut a table alike that is one bucket. Elsewhere it reaches from one
/// boundary that all have to the next.
struct CommonStretch {
    var span: KeySpan
    var isEqual: Bool
    /// Its buckets in the first region.
    var slices: [KeySpan]

    /// In order; what a region has not answered for is in none of them.
    static func all(_ answers: [[PartitionDigest]]) -> [CommonStretch] {
        let buckets = answers.map { digests in
            Dictionary(digests.flatMap(\.buckets).map { ($0.span.from, $0) }) { first, _ in first }
        }
        var stretches: [CommonStretch] = []
        for start in buckets.first?.keys.sorted() ?? []
        where start >= stretches.last?.span.to ?? start {
            if let stretch = CommonStretch(from: start, buckets) { stretches.append(stretch) }
        }
        return stretches
    }

    /// Goes on in the region that is furthest behind, until all end at one place.
    private init?(from start: String, _ buckets: [[String: PartitionDigest.Bucket]]) {
        var ends = buckets.map { _ in start }
        var sums = buckets.map { _ in UInt64(0) }
        self.slices = []
        repeat {
            guard let region = ends.indices.min(by: { ends[$0] < ends[$1] }),
                let bucket = buckets[region][ends[region]], bucket.span.to > ends[region]
            else { return nil }
            ends[region] = bucket.span.to
            sums[region] &+= bucket.sum
            if region == 0 { self.slices.append(bucket.span) }
        } while ends.contains { $0 != ends[0] }
        self.span = KeySpan(from: start, to: ends[0])
        self.isEqual = sums.allSatisfy { $0 == sums[0] }
    }
}
