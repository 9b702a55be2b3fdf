public import History

/// An acknowledged write that is not an ancestor of the final version.
///
/// This covers more than a conflict's loser. Ten increments in one region that lose to one remote
/// write are ten lost writes, though only the last was in conflict. Ten puts count as one, because
/// each replaced the previous one.
public struct LostWrite: Equatable, Sendable {
    public var key: InternedKey
    public var write: InternedWriteID
    /// The region that acknowledged it.
    public var region: RegionRank
    public var acknowledgedAt: HistoryTime
    /// The version that overwrote this write or a descendant, or nil if it was lost with its disk.
    public var winner: WinningWrite?

    public struct WinningWrite: Equatable, Sendable {
        public var write: ObservedValue
        public var region: RegionRank
        public var timestamp: HistoryTimestamp
        /// The time of the first overwrite.
        public var time: HistoryTime?
    }
}

/// The writes that are missing from the final state.
public struct LostWriteSummary: Sendable {
    /// In the order of their acknowledgement.
    public var writes: [LostWrite] = []
    /// The creation times of lost versions that match no recorded request.
    ///
    /// They may have been acknowledged to a client.
    public var unattributed: [HistoryTime] = []
    /// The lost writes, and the writes that a put or delete had replaced on a losing branch.
    public var discarded: [LostWrite] = []
    /// The creation times of discarded versions that match no recorded request.
    public var unattributedDiscarded: [HistoryTime] = []
}

/// The permanent loss of everything that a region held.
public struct RegionWipe: Equatable, Sendable {
    public var region: RegionRank
    /// Versions that the region applied until this time are gone from it.
    public var time: HistoryTime

    public init(region: RegionRank, time: HistoryTime) {
        self.region = region
        self.time = time
    }
}

/// The ancestry tree of one key's versions.
///
/// A version's base is the version that its region held when it was written. A region that receives
/// a newer version from another branch drops its own branch, back to the common ancestor.
struct VersionLineage {
    private struct Version {
        var timestamp: HistoryTimestamp
        var write: ObservedValue
        var base: Int?
        /// The number of ancestors.
        var depth: Int
        var winner: LostWrite.WinningWrite?
    }

    private var versions: [Version] = []
    private var byTimestamp: [HistoryTimestamp: Int] = [:]
    /// The newest version that some region still holds; nil if none does.
    private var survivor: Int?
    /// The version that each region holds at the end, by rank; empty for an MRSC table.
    private var held: [Int?] = []

    /// Follows the decisions about one key, in the order in which they were seen.
    init(_ records: some Sequence<ReplicaApplyRecord>, regions: Int, wipes: [RegionWipe]) {
        var wipes = wipes
        var held = [Int?](repeating: nil, count: regions)
        // Other replicas of a region, and those that restart, repeat what it has decided.
        var decided = [Set<Int>](repeating: [], count: regions)
        for record in records {
            let here = Int(record.region)
            let isPast = { (wipe: RegionWipe) in
                wipe.region == record.region && wipe.time < record.time ?? 0
            }
            if wipes.contains(where: isPast) {
                wipes.removeAll(where: isPast)
                (held[here], decided[here]) = (nil, [])
            }
            let version = self.versionIndex(for: record, base: held[here])
            guard decided[here].insert(version).inserted else { continue }
            guard let current = held[here] else {
                held[here] = version
                continue
            }
            if self.versions[current].timestamp < record.timestamp {
                held[here] = version
                self.markOverwritten(current, by: version, at: record.time)
            } else {
                self.markOverwritten(version, by: current, at: record.time)
            }
        }
        for wipe in wipes { held[Int(wipe.region)] = nil }
        self.held = held
        self.survivor = held.compactMap { $0 }.max { [versions] in
            versions[$0].timestamp < versions[$1].timestamp
        }
    }

    /// The versions of a key in a strong table, each of which was built upon the one before it.
    init(totallyOrdered records: some Sequence<ReplicaApplyRecord>) {
        for record in records.sorted(by: { $0.timestamp < $1.timestamp })
        where self.byTimestamp[record.timestamp] == nil {
            let (depth, base) = (self.versions.count, self.versions.indices.last)
            self.byTimestamp[record.timestamp] = depth
            self.versions.append(
                Version(timestamp: record.timestamp, write: record.write, base: base, depth: depth)
            )
        }
        self.survivor = self.versions.indices.last
    }

    /// Returns the newest version that any of these regions holds at the end.
    func newestTimestamp(in regions: [RegionRank]) -> HistoryTimestamp? {
        self.held.indices.filter { regions.contains(RegionRank($0)) }
            .compactMap { self.held[$0].map { self.versions[$0].timestamp } }.max()
    }

    /// Returns the index of the record's version, adding the version if it is new.
    private mutating func versionIndex(for record: ReplicaApplyRecord, base held: Int?) -> Int {
        if let known = self.byTimestamp[record.timestamp] { return known }
        // The region that wrote a version reports it first.
        let base = record.timestamp.region == record.region ? held : nil
        let depth = base.map { self.versions[$0].depth + 1 } ?? 0
        self.byTimestamp[record.timestamp] = self.versions.count
        self.versions.append(
            Version(timestamp: record.timestamp, write: record.write, base: base, depth: depth)
        )
        return self.versions.count - 1
    }

    /// Records the winner on the loser and on its ancestors, back to the common ancestor.
    private mutating func markOverwritten(_ loser: Int, by winner: Int, at time: HistoryTime?) {
        let parting = self.commonAncestor(loser, winner)
        let version = self.versions[winner]
        let mark = LostWrite.WinningWrite(
            write: version.write,
            region: version.timestamp.region,
            timestamp: version.timestamp,
            time: time
        )
        var next: Int? = loser
        while let current = next, current != parting, self.versions[current].winner == nil {
            self.versions[current].winner = mark
            next = self.versions[current].base
        }
    }

    /// Returns the latest common ancestor, which may be one of the two versions.
    private func commonAncestor(_ one: Int, _ other: Int) -> Int? {
        var (one, other): (Int?, Int?) = (one, other)
        while let left = one, let right = other, left != right {
            let (a, b) = (self.versions[left].depth, self.versions[right].depth)
            if a >= b { one = self.versions[left].base }
            if b >= a { other = self.versions[right].base }
        }
        return one == nil || other == nil ? nil : one
    }

    /// Returns the versions that are not ancestors of the survivor, in creation order.
    ///
    /// The default survivor is the newest version that any region holds. A version `isReplaced` if
    /// a later write on its own branch fully replaced it. `replaces` returns whether a version
    /// fully replaces its base.
    func discardedVersions(
        survivor timestamp: HistoryTimestamp?,
        replaces: (HistoryTimestamp) -> Bool
    ) -> [(timestamp: HistoryTimestamp, winner: LostWrite.WinningWrite?, isReplaced: Bool)] {
        var isReplaced = [Bool](repeating: false, count: self.versions.count)
        // A version always comes after its base.
        for index in self.versions.indices.reversed() {
            guard let base = self.versions[index].base else { continue }
            isReplaced[base] =
                isReplaced[base] || isReplaced[index] || replaces(self.versions[index].timestamp)
        }
        var survives = [Bool](repeating: false, count: self.versions.count)
        var next = timestamp.flatMap { self.byTimestamp[$0] } ?? self.survivor
        while let current = next {
            survives[current] = true
            next = self.versions[current].base
        }
        return self.versions.indices.filter { !survives[$0] }.map {
            (self.versions[$0].timestamp, self.versions[$0].winner, isReplaced[$0])
        }
    }
}

extension HistoryIndex {
    /// Returns every acknowledged write whose effect is gone.
    ///
    /// Finds nothing in a history without apply records.
    public func findLostWrites(after wipes: [RegionWipe] = []) -> LostWriteSummary {
        var found = LostWriteSummary()
        for key in 0..<self.keyCount {
            let rows = self.applied[key]
            guard let first = rows.first else { continue }
            let records = rows.lazy.map(self.replicaApplyRecord)
            let lineage =
                self.isInMRSCTable(key: key)
                ? VersionLineage(totallyOrdered: records)
                : VersionLineage(records, regions: self.names.regions.count, wipes: wipes)
            let writes = AcknowledgedWrites(key, self).known
            let makers = Dictionary(uniqueKeysWithValues: writes.map { ($0.timestamp, $0.row) })
            let finals = self.finalStates[key].map { self.evidence.finalStates[Int($0)] }
            let replaces = { (timestamp: HistoryTimestamp) in
                let kind = makers[timestamp].map { self.operationAtRow($0).kind }
                return kind == .put || kind == .delete
            }
            var discarded = lineage.discardedVersions(
                survivor: finals.compactMap(\.timestamp).max(),
                replaces: replaces
            )
            // After a disassociation, a write is lost only if none of the tables keeps its effect.
            for regions in self.replicationGroups(of: key)?.members ?? [] {
                let held = finals.filter { regions.contains($0.region) }.compactMap(\.timestamp)
                    .max()
                guard let newest = held ?? lineage.newestTimestamp(in: regions) else { continue }
                let gone = Set(
                    lineage.discardedVersions(survivor: newest, replaces: replaces).map(\.timestamp)
                )
                discarded.removeAll { !gone.contains($0.timestamp) }
            }
            let unknown = discarded.filter { makers[$0.timestamp] == nil }
            found.unattributed += self.unexplainedVersionTimes(
                of: unknown.filter { !$0.isReplaced }.map(\.timestamp),
                key: key
            )
            found.unattributedDiscarded += self.unexplainedVersionTimes(
                of: unknown.map(\.timestamp),
                key: key
            )
            for version in discarded {
                guard let row = makers[version.timestamp] else { continue }
                let operation = self.operationAtRow(row)
                guard let write = operation.write, !operation.isUnacknowledged else { continue }
                let loss = LostWrite(
                    key: self.replicaApplyRecord(at: first).key,
                    write: write,
                    region: operation.region,
                    acknowledgedAt: operation.returnedAt,
                    winner: version.winner
                )
                found.discarded.append(loss)
                if !version.isReplaced { found.writes.append(loss) }
            }
        }
        found.writes.sort { ($0.acknowledgedAt, $0.write) < ($1.acknowledgedAt, $1.write) }
        return found
    }

    /// Returns the creation times of versions that match no acknowledged write.
    ///
    /// Excludes a table's initial items, and versions that TTL or a write with an unknown outcome
    /// may have created.
    private func unexplainedVersionTimes(of timestamps: [HistoryTimestamp], key: Int)
        -> [HistoryTime]
    {
        guard !timestamps.isEmpty else { return [] }
        var firstOpen: [RegionRank: HistoryTime] = [:]
        for operation in self.operations[key].lazy.map(self.operationAtRow)
        where operation.kind.isWrite && operation.outcome == .open {
            let known = firstOpen[operation.region] ?? .max
            firstOpen[operation.region] = min(known, operation.invokedAt)
        }
        let records = self.applied[key].map(self.replicaApplyRecord)
        var unseen = Set(timestamps)
        if self.preloadedTables.contains(InternedKey(UInt32(key)), names: self.names) {
            // Only replicas that were added later report the initial items.
            unseen.formIntersection(
                records.filter { $0.region == $0.timestamp.region }.map(\.timestamp)
            )
        }
        let table = self.names.tableNumber(of: InternedKey(UInt32(key)))
        if let backfilled = self.backfilledRegions[table] {
            // A version that only a backfill reports is older than the history.
            let written = records.filter {
                $0.region == $0.timestamp.region || !backfilled.contains($0.region)
            }
            unseen.formIntersection(written.map(\.timestamp))
        }
        return records.compactMap { record in
            guard unseen.remove(record.timestamp) != nil, !record.isDelete, let time = record.time
            else { return nil }
            return firstOpen[record.timestamp.region] ?? .max <= time ? nil : time
        }
    }
}
