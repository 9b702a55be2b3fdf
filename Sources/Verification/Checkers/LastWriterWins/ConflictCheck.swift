public import History

/// Two versions of an item in which the loser does not causally precede the winner.
public struct Conflict: Equatable, Sendable {
    public var key: KeyName
    public var winner: HistoryTimestamp
    public var won: ObservedValue
    public var loser: HistoryTimestamp
    public var lost: ObservedValue
    /// The loser had seen the winner, whose clock was ahead; otherwise neither had seen the other.
    public var isSkew: Bool
    /// When a replica first had to choose.
    public var detectedAt: HistoryTime
}

/// Counts and lists last-writer-wins conflicts, which are not failures.
///
/// Each version gets a vector clock: how many versions of the key its region had seen from each
/// region. Two concurrent versions are a **true conflict**, which silently discards an acknowledged
/// write. A version that loses by timestamp to one that it had seen is a **skew inversion**: the
/// earlier writer's clock was ahead.
struct ConflictCheck {
    private let file: HistoryIndex
    private var result = CheckResult(.conflicts)
    private var unknownOriginCount = 0
    private let regionCount: Int
    /// Conflicts detected before this time are not counted.
    private let since: HistoryTime
    private(set) var found: [Conflict] = []

    init(_ file: HistoryIndex, since: HistoryTime = 0) {
        self.file = file
        self.regionCount = file.names.regions.count
        self.since = since
    }

    mutating func run() -> CheckResult {
        for key in 0..<self.file.keyCount { self.checkKey(key) }
        self.result.metrics = [
            CheckMetric("true conflicts", self.found.count { !$0.isSkew }),
            CheckMetric("skew inversions", self.found.count(where: \.isSkew)),
            CheckMetric("of unknown origin", self.unknownOriginCount),
        ]
        return self.result
    }

    private struct Version {
        var timestamp: HistoryTimestamp
        var write: ObservedValue
        /// The vector clock, which includes this version.
        var clock: [UInt32]

        func hasSeen(_ other: Version) -> Bool {
            let region = Int(other.timestamp.region)
            return self.clock[region] >= other.clock[region]
        }
    }

    /// One region's view of a key.
    private struct RegionState {
        var clock: [UInt32]
        var holds: Int?
        /// Versions it has decided about.
        var known: Set<Int> = []
    }

    private mutating func checkKey(_ key: Int) {
        let rows = self.file.applied[key]
        guard let first = rows.first else { return }
        let region = self.file.decision(first).region
        self.result.judged += 1
        // In an MRSC table each version follows all earlier ones, whichever region reports it
        // first.
        if self.file.isStrong(key) { return }
        let isLocal = rows.allSatisfy {
            let record = self.file.evidence.applied[Int($0)]
            return record.region == region && record.timestamp.region == region
                && record.decision == .applied
        }
        if isLocal { return }
        var versions: [Version] = []
        var byTimestamp: [HistoryTimestamp: Int] = [:]
        var counted: Set<[Int]> = []
        let fresh = RegionState(clock: [UInt32](repeating: 0, count: self.regionCount))
        var states = [RegionState](repeating: fresh, count: self.regionCount)
        for row in rows {
            let record = self.file.decision(row)
            let here = Int(record.region)
            var version = byTimestamp[record.timestamp]
            if version == nil, record.timestamp.region == record.region {
                states[here].clock[here] += 1
                version = versions.count
                byTimestamp[record.timestamp] = versions.count
                versions.append(
                    Version(timestamp: record.timestamp, write: record.write, clock: states[here].clock)
                )
            }
            guard let version else {
                self.unknownOriginCount += 1
                continue
            }
            guard states[here].known.insert(version).inserted else { continue }
            if let holds = states[here].holds {
                if record.time ?? .max >= self.since,
                    counted.insert([min(version, holds), max(version, holds)]).inserted
                {
                    self.recordConflict(key: key, between: versions[version], and: versions[holds], at: record.time ?? 0)
                }
                if versions[holds].timestamp < versions[version].timestamp {
                    states[here].holds = version
                }
            } else {
                states[here].holds = version
            }
            for index in 0..<self.regionCount {
                states[here].clock[index] =
                    max(states[here].clock[index], versions[version].clock[index])
            }
        }
    }

    private mutating func recordConflict(
        key: Int,
        between one: Version,
        and other: Version,
        at time: HistoryTime
    ) {
        let (winner, loser) = one.timestamp > other.timestamp ? (one, other) : (other, one)
        let isConflict = !winner.hasSeen(loser) && !loser.hasSeen(winner)
        guard isConflict || loser.hasSeen(winner) else { return }
        self.found.append(
            Conflict(
                key: KeyName(UInt32(key)),
                winner: winner.timestamp,
                won: winner.write,
                loser: loser.timestamp,
                lost: loser.write,
                isSkew: !isConflict,
                detectedAt: time
            )
        )
        let name = self.file.text(key)
        let text =
            "\(self.file.text(loser.write)) (\(self.file.text(loser.timestamp))) lost to "
            + "\(self.file.text(winner.write)) (\(self.file.text(winner.timestamp)))"
        let why = isConflict ? "a concurrent write" : "an earlier write (clock skew)"
        self.result.addNotice("\(name): \(text), \(why)")
    }
}

extension HistoryIndex {
    /// Returns all conflicts, ordered by item.
    public func conflicts(since time: HistoryTime = 0) -> [Conflict] {
        var check = ConflictCheck(self, since: time)
        _ = check.run()
        return check.found
    }
}
