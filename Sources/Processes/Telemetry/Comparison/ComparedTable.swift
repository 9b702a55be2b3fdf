import ClusterReports
import JSON

/// The worse of two results is that of both.
public enum ComparisonResult: Int, Comparable {
    case equal, undecided, different

    /// As programs are told.
    public var word: String { "\(self)" }

    public static func < (lhs: Self, rhs: Self) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// One table on its way to a result, and the result as JSON.
struct ComparedTable {
    var table: LinkedTable
    var comparison: TableComparison
    /// By region, what its leaders said last.
    var digests: [[PartitionDigest]]
    /// `/v1/verify` reports more fields, and requires even a single-region table to respond.
    private let isVerify: Bool

    private static let differencesMax = 50

    init(_ table: LinkedTable, isVerify: Bool) {
        self.isVerify = isVerify
        self.table = table
        self.comparison = TableComparison(regions: table.present)
        self.digests = table.present.map { _ in [] }
    }

    /// A table of one region has nothing to be compared with.
    private var isAlone: Bool {
        !self.isVerify && self.table.members.count < 2 && self.table.others.isEmpty
    }
    /// Of several regions that have it, only one was asked about.
    private var isSingledOut: Bool { self.table.members.count == 1 && !self.table.others.isEmpty }

    /// Whether waiting longer would change nothing.
    func isSettled(mayAnswer: (String) -> Bool) -> Bool {
        let isWaiting = self.table.members.contains { member in
            switch member.standing {
            case .present, .lost: false
            case .joining: true
            case .silent: mayAnswer(member.region)
            }
        }
        let isCompared = self.comparison.isEqual || self.table.present.isEmpty
        return self.isAlone || !isWaiting && isCompared
    }

    func result(patience: UInt64) -> ComparisonResult {
        guard !self.isAlone else { return .equal }
        guard self.comparison.differences(patience: patience).isEmpty else { return .different }
        let isWhole = !self.isSingledOut && self.table.members.count == self.table.present.count
        return isWhole && self.comparison.isEqual ? .equal : .undecided
    }

    func json(patience: UInt64, now: UInt64) -> JSONValue {
        let result = self.result(patience: patience)
        let differences = self.comparison.differences(patience: patience)
        var json: JSONValue = [
            "table": .string(self.table.name), "result": .string(result.word),
            "equal": .bool(result == .equal), "partitions": self.partitionCount,
            "regions": .array(zip(self.comparison.regions, self.digests).map(self.json)),
            "notCompared": .array(self.notCompared(now: now)),
            "separateFrom": .array(self.table.separate.map { .string($0) }),
            "lostReplica": .bool(self.table.isLostReplica),
            "differencesFound": .integer(differences.count),
            "differences": .array(differences.prefix(Self.differencesMax).map(\.json)),
        ]
        if self.isVerify { self.addVerifyFields(to: &json) }
        return json
    }

    /// `/v1/verify` lists every region, has no null counts, and numbers partitions from 0.
    private func addVerifyFields(to json: inout JSONValue) {
        let count = self.table.members.map(\.partitions.count).max() ?? 0
        let regions = self.table.members.map { member -> JSONValue in
            let index = self.comparison.regions.firstIndex(of: member.region)
            let digests = index.map { self.digests[$0] } ?? []
            var region = self.json(member.region, digests)
            region["items"] = .integer(digests.map(\.items).reduce(0, +))
            region["bytes"] = .integer(digests.map(\.bytes).reduce(0, +))
            return region
        }
        let unanswered = (json["notCompared"]?.array ?? []).map { entry -> JSONValue in
            let leaderless = entry["partitions"]?.array?.compactMap(\.int).map { $0 - 1 }
            let partitions = (leaderless ?? Array(0..<count)).map { JSONValue.integer($0) }
            return ["region": entry["region"] ?? .null, "partitions": .array(partitions)]
        }
        json["partitions"] = .integer(count)
        json["regions"] = .array(regions)
        json["unanswered"] = .array(unanswered)
        json["differingBuckets"] = .integer(self.comparison.differingSlices)
        json["differencesListed"] = .integer(json["differences"]?.array?.count ?? 0)
    }

    /// Null where the regions have different numbers of them.
    private var partitionCount: JSONValue {
        let counts = Set(self.table.members.map(\.partitions.count)).subtracting([0])
        return counts.count == 1 ? .integer(counts.first ?? 0) : .null
    }

    private func partitions(in region: String) -> [KeySpan] {
        self.table.members.first { $0.region == region }?.partitions ?? []
    }

    private func json(_ region: String, _ digests: [PartitionDigest]) -> JSONValue {
        // While a partition is succeeded, it and its heirs may both have answered.
        let spans = digests.map(\.span).sorted()
        let isWhole = KeySpan.whole.cut(at: spans.dropFirst().map(\.from)) == spans
        let sum = { (count: (PartitionDigest) -> UInt64) -> JSONValue in
            isWhole ? .integer(digests.reduce(0) { $0 + count($1) }) : .null
        }
        return [
            "region": .string(region), "items": sum(\.items), "bytes": sum(\.bytes),
            "partitions": .integer(self.partitions(in: region).count),
        ]
    }

    /// Which regions, or partitions of them, could not be compared, and why.
    private func notCompared(now: UInt64) -> [JSONValue] {
        guard !self.isAlone else { return [] }
        var left: [JSONValue] = []
        if self.isSingledOut {
            left.append(["region": .string(self.table.members[0].region), "reason": "alone"])
        }
        for member in self.table.members {
            switch member.standing {
            case .present: break
            case .joining: left.append(["region": .string(member.region), "reason": "joining"])
            case .lost: left.append(["region": .string(member.region), "reason": "lost"])
            case .silent(let heardAt):
                left.append([
                    "region": .string(member.region), "reason": "silent",
                    "heardMs": heardAt.map { .integer((now - min(now, $0)) / 1_000_000) } ?? .null,
                ])
            }
        }
        for (region, digests) in zip(self.comparison.regions, self.digests) {
            let answered = KeySpan.joined(digests.map(\.span))
            let partitions = self.partitions(in: region).enumerated().filter { _, span in
                !answered.contains { $0.contains(span) }
                    && self.comparison.unseen.contains { $0.shared(with: span) != nil }
            }.map(\.offset)
            guard !partitions.isEmpty else { continue }
            left.append([
                "region": .string(region), "reason": "leaderless",
                // By the names that "atoll status" has for them.
                "partitions": .array(partitions.map { .integer($0 + 1) }),
            ])
        }
        return left
    }
}
