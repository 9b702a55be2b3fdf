public import History

/// Two versions of an item of which one lost, though it was no older version of the other.
public struct Conflict: Equatable, Sendable {
    public var key: KeyName
    public var winner: HistoryStamp
    public var won: Observed
    public var loser: HistoryStamp
    public var lost: Observed
    /// The loser had seen the winner, whose clock was ahead; otherwise neither had seen the other.
    public var isSkew: Bool
    /// When a replica first had to choose.
    public var metAt: HistoryTime
}

/// Counts and lists what last-writer-wins costs: none of it is wrong, all of it is worth knowing.
///
/// Every version gets a vector clock of what its region had decided about before it: by region, how
/// many of that region's versions of the key. Two versions that had not seen each other are a
/// **true conflict**, and the loser an acknowledged write that silently went. A version that had
/// seen another and still loses to it by its stamp is a **skew inversion**: the clock that made the
/// earlier one was ahead.
struct ConflictCheck {
    private let file: CaseFile
    private var result = CheckResult(.conflicts)
    private var unplaced = 0
    private let width: Int
    /// What met before is not counted.
    private let since: HistoryTime
    private(set) var found: [Conflict] = []

    init(_ file: CaseFile, since: HistoryTime = 0) {
        self.file = file
        self.width = file.names.regions.count
        self.since = since
    }

    mutating func run() -> CheckResult {
        for key in 0..<self.file.keyCount { self.judge(key) }
        self.result.figures = [
            Figure("true conflicts", self.found.count { !$0.isSkew }),
            Figure("skew inversions", self.found.count(where: \.isSkew)),
            Figure("of unknown origin", self.unplaced),
        ]
        return self.result
    }

    private struct Version {
        var stamp: HistoryStamp
        var write: Observed
        /// What was seen, itself included.
        var clock: [UInt32]

        func hasSeen(_ other: Version) -> Bool {
            let region = Int(other.stamp.region)
            return self.clock[region] >= other.clock[region]
        }
    }

    /// What one region knows of a key.
    private struct Place {
        var clock: [UInt32]
        var holds: Int?
        /// Versions it has decided about.
        var known: Set<Int> = []
    }

    private mutating func judge(_ key: Int) {
        let rows = self.file.applied[key]
        guard let first = rows.first else { return }
        let region = self.file.decision(first).region
        self.result.judged += 1
        // Each version has seen all before it, whichever region speaks of it first.
        if self.file.isStrong(key) { return }
        let isLocal = rows.allSatisfy {
            let record = self.file.evidence.applied[Int($0)]
            return record.region == region && record.stamp.region == region
                && record.decision == .applied
        }
        if isLocal { return }
        var versions: [Version] = []
        var byStamp: [HistoryStamp: Int] = [:]
        var counted: Set<[Int]> = []
        let fresh = Place(clock: [UInt32](repeating: 0, count: self.width))
        var places = [Place](repeating: fresh, count: self.width)
        for row in rows {
            let record = self.file.decision(row)
            let here = Int(record.region)
            var version = byStamp[record.stamp]
            if version == nil, record.stamp.region == record.region {
                places[here].clock[here] += 1
                version = versions.count
                byStamp[record.stamp] = versions.count
                versions.append(
                    Version(stamp: record.stamp, write: record.write, clock: places[here].clock)
                )
            }
            guard let version else {
                self.unplaced += 1
                continue
            }
            guard places[here].known.insert(version).inserted else { continue }
            if let holds = places[here].holds {
                if record.time ?? .max >= self.since,
                    counted.insert([min(version, holds), max(version, holds)]).inserted
                {
                    self.compare(key, versions[version], versions[holds], at: record.time ?? 0)
                }
                if versions[holds].stamp < versions[version].stamp {
                    places[here].holds = version
                }
            } else {
                places[here].holds = version
            }
            for index in 0..<self.width {
                places[here].clock[index] =
                    max(places[here].clock[index], versions[version].clock[index])
            }
        }
    }

    private mutating func compare(
        _ key: Int,
        _ one: Version,
        _ other: Version,
        at time: HistoryTime
    ) {
        let (winner, loser) = one.stamp > other.stamp ? (one, other) : (other, one)
        let isConflict = !winner.hasSeen(loser) && !loser.hasSeen(winner)
        guard isConflict || loser.hasSeen(winner) else { return }
        self.found.append(
            Conflict(
                key: KeyName(UInt32(key)),
                winner: winner.stamp,
                won: winner.write,
                loser: loser.stamp,
                lost: loser.write,
                isSkew: !isConflict,
                metAt: time
            )
        )
        let name = self.file.text(key)
        let text =
            "\(self.file.text(loser.write)) (\(self.file.text(loser.stamp))) lost to "
            + "\(self.file.text(winner.write)) (\(self.file.text(winner.stamp)))"
        let why = isConflict ? "a concurrent write" : "an earlier write (clock skew)"
        self.result.list("\(name): \(text), \(why)")
    }
}

extension CaseFile {
    /// Every pair of versions of which one lost to the other without being an older one, by item.
    public func conflicts(since time: HistoryTime = 0) -> [Conflict] {
        var check = ConflictCheck(self, since: time)
        _ = check.run()
        return check.found
    }
}
