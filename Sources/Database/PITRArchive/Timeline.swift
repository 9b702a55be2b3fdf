import PartitionStore
public import Primitives

/// What a vault holds of a table, and the moments at which that gives the table.
///
/// Made of the files' last blocks alone, so that it is quick; what has rotted before them is found
/// by whoever reads it.
public struct Timeline {
    /// A partition's log behind an entry, as far as it concerns some keys.
    struct Stretch {
        var log: ArchivedLog
        var after: UInt64
        var keys: KeyRange
        var files: [ArchivedLog.File]
    }

    let vault: any Vault
    /// In the order of their moments.
    public let copies: [TableCopy]
    /// In the order of their partitions, and so parents before heirs.
    let logs: [ArchivedLog]
    /// Some copy cannot be told any more.
    private let hasLostCopies: Bool

    static let never = WallTime(nanoseconds: .max)

    public init(_ vault: any Vault) throws(ArchiveError) {
        self.vault = vault
        let manifests = try vault.copies()
        self.copies = manifests.compactMap { TableCopy($0) }
            .sorted { ($0.moment, $0.id) < ($1.moment, $1.id) }
        self.hasLostCopies = self.copies.count < manifests.count
        var logs: [ArchivedLog] = []
        for (name, bytes) in try vault.logs().sorted(by: { $0.file < $1.file }) {
            guard let file = try ArchivedLog.File(name, bytes: bytes, vault) else { continue }
            if logs.last?.partition == name.partition {
                logs[logs.count - 1].files.append(file)
            } else {
                logs.append(ArchivedLog(partition: name.partition, files: [file]))
            }
        }
        self.logs = logs
    }

    // MARK: Moments

    /// The latest moment that a copy and the logs behind it give; nil while they give none.
    public func reach(of copy: TableCopy) -> WallTime? {
        let reach = self.stretches(of: copy, until: Self.never).reach
        return reach >= copy.moment ? reach : nil
    }

    /// The moments at which the table can be had, back from the latest as far as there is no gap.
    public var window: ClosedRange<WallTime>? {
        var window: ClosedRange<WallTime>?
        for copy in self.copies.reversed() {
            guard let reach = self.reach(of: copy) else { continue }
            if let later = window, reach < later.lowerBound { break }
            window = copy.moment...max(reach, window?.upperBound ?? reach)
        }
        return window
    }

    /// The table at a moment; with `since`, so that it can also tell what has changed from then on.
    public func table(
        at moment: WallTime,
        since: WallTime? = nil
    ) throws(ArchiveError) -> PointInTime {
        let first = min(since ?? moment, moment)
        var latest: WallTime?
        for copy in self.copies.reversed() where copy.moment <= first {
            let (stretches, reach) = self.stretches(of: copy, until: moment)
            if reach >= moment { return PointInTime(moment, copy, stretches, self.vault) }
            if reach >= copy.moment { latest = max(latest ?? reach, reach) }
        }
        if latest == nil, self.hasLostCopies { throw .damaged("a copy's manifest is incomplete") }
        if let oldest = self.copies.first, oldest.moment > first {
            throw .tooEarly(earliest: oldest.moment)
        }
        throw .unreached(latest: latest)
    }

    /// The table at the moment of a copy, which need not be one of the vault's yet.
    public func table(of copy: TableCopy) -> PointInTime? {
        let (stretches, reach) = self.stretches(of: copy, until: copy.moment)
        return reach >= copy.moment ? PointInTime(copy.moment, copy, stretches, self.vault) : nil
    }

    // MARK: Following the logs

    /// What has to be read behind each part of a copy, and the moment that all of them reach.
    func stretches(
        of copy: TableCopy,
        until moment: WallTime
    ) -> (stretches: [[Stretch]], reach: WallTime) {
        var (all, reach) = ([[Stretch]](), Self.never)
        for partition in copy.parts.map(\.partition) {
            var stretches: [Stretch] = []
            var reached = partition.archiving.watermark
            if let log = self.logs.first(where: { $0.partition == partition.id }) {
                let first = Stretch(
                    log: log,
                    after: partition.index,
                    keys: partition.range,
                    files: []
                )
                reached = self.follow(first, from: reached, until: moment, into: &stretches)
            }
            all.append(stretches)
            reach = min(reach, reached)
        }
        return (all, reach)
    }

    /// Goes along a log, and along those of its heirs.
    ///
    /// - Returns: the lowest watermark that the stretch's keys come to.
    private func follow(
        _ stretch: Stretch,
        from watermark: WallTime,
        until moment: WallTime,
        into stretches: inout [Stretch]
    ) -> WallTime {
        guard watermark < moment else { return watermark }
        var stretch = stretch
        stretch.files = stretch.log.chain(after: stretch.after, until: moment)
        stretches.append(stretch)
        let reached = stretch.files.reduce(watermark) { max($0, $1.end.watermark) }
        guard reached < moment, stretch.files.last?.end.isClosing == true else { return reached }
        var levels = KeyLevels()
        let parent = stretch.log.partition
        for heir in self.logs where heir.partition > parent && heir.facts.parents.contains(parent) {
            guard let keys = heir.facts.range.intersection(stretch.keys) else { continue }
            let next = Stretch(log: heir, after: heir.facts.start, keys: keys, files: [])
            let level = self.follow(next, from: reached, until: moment, into: &stretches)
            levels.raise(keys, to: level.nanoseconds)
        }
        return max(reached, WallTime(nanoseconds: levels.lowest(in: stretch.keys)))
    }
}
