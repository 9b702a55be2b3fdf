/// Who used what in the recent past, by partition and by key.
///
/// It keeps ten seconds together for a quarter of an hour and minutes for a day; where that would
/// be more than ``weightMax`` figures, the oldest go.
public struct UsageLog {
    public struct Entry {
        public var whole = Consumption()
        /// Of the writes, in half units.
        public var replicated: UInt64 = 0
        /// The most half units a second, between two rounds that are about a second apart.
        var peak = Consumption()
        public var partitions: [Int: Consumption] = [:]

        init() {}

        fileprivate init(_ counts: UsageCounts) {
            self.whole = counts.consumption
            self.replicated = counts.replicated.sum
            self.partitions = counts.partitions
        }

        fileprivate mutating func merge(_ other: Entry) {
            self.whole.merge(other.whole)
            self.replicated &+= other.replicated
            self.peak.reads = max(self.peak.reads, other.peak.reads)
            self.peak.writes = max(self.peak.writes, other.peak.writes)
            for (place, part) in other.partitions {
                self.partitions[place, default: Consumption()].merge(part)
            }
        }
    }

    public struct Slice {
        /// On the wall clock.
        public var start: UInt64
        public var entries: [UsageSubject: Entry] = [:]
        public var keys: [UsageRound.Ranking: HotKeys] = [:]
        /// Nodes that took something with them.
        public var lost: Set<String> = []

        var weight: Int {
            self.entries.values.reduce(1) { $0 + 2 + 2 * $1.partitions.count }
                + self.keys.values.reduce(0) { $0 + 2 + $1.count }
        }

        fileprivate mutating func merge(_ other: Slice, keysMax: Int) {
            for (subject, entry) in other.entries {
                self.entries[subject, default: Entry()].merge(entry)
            }
            for (ranking, keys) in other.keys {
                self.keys[ranking, default: HotKeys()].merge(keys)
                self.keys[ranking]?.trim(to: keysMax)
            }
            self.lost.formUnion(other.lost)
        }
    }

    static let sliceLength: UInt64 = 10_000_000_000
    static let keptFor: UInt64 = 86_400_000_000_000
    /// About a megabyte with short keys.
    private static let weightMax = 50_000
    private static let minute: UInt64 = 60_000_000_000
    private static let keysMax = (recent: 100, earlier: 25)

    /// From when on it has all that was collected.
    public private(set) var since: UInt64
    /// The oldest first, and only those in which something happened.
    private var minutes: [PackedSlice] = []
    private var recent: [PackedSlice] = []
    /// The newest slice, which still changes and is therefore not packed.
    private var current: Slice?
    /// Rounds that are too close together for a rate are taken as one.
    private var running: [UsageSubject: Consumption] = [:]
    private var runningSpan: UInt64 = 0

    init(since: UInt64) { self.since = since }

    public mutating func add(_ round: UsageRound) {
        var slice = Slice(
            start: round.at - round.at % Self.sliceLength,
            entries: round.counts.mapValues(Entry.init).filter { $0.value.whole != Consumption() },
            keys: round.keys,
            lost: Set(round.lost)
        )
        for (subject, entry) in slice.entries {
            self.running[subject, default: Consumption()].merge(entry.whole)
        }
        self.runningSpan += round.span
        if self.runningSpan >= 900_000_000 {
            for (subject, peak) in self.runningRates {
                slice.entries[subject, default: Entry()].peak = peak
            }
            (self.running, self.runningSpan) = ([:], 0)
        }
        guard !slice.entries.isEmpty || !slice.keys.isEmpty || !slice.lost.isEmpty else { return }
        if self.current.map({ $0.start < slice.start }) ?? true {
            if let current = self.current { self.recent.append(PackedSlice(current)) }
            self.age(now: round.at)
            self.current = Slice(start: slice.start)
        }
        self.current?.merge(slice, keysMax: Self.keysMax.recent)
    }

    /// Of less than a second what it has so far.
    private var runningRates: [UsageSubject: Consumption] {
        let milliseconds = max(self.runningSpan / 1_000_000, 1_000)
        return self.running.mapValues {
            Consumption(
                reads: $0.reads &* 1_000 / milliseconds,
                writes: $0.writes &* 1_000 / milliseconds
            )
        }
    }

    private mutating func age(now: UInt64) {
        while let slice = self.recent.first, slice.start + 15 * Self.minute < now {
            let start = self.recent.removeFirst().start / Self.minute * Self.minute
            let isBegun = self.minutes.last?.start == start
            var minute = isBegun ? self.minutes.removeLast().unpacked : Slice(start: start)
            minute.merge(slice.unpacked, keysMax: Self.keysMax.earlier)
            self.minutes.append(PackedSlice(minute))
        }
        var weight = (self.minutes + self.recent).reduce(0) { $0 + $1.weight }
        while let oldest = self.minutes.first ?? self.recent.first,
            weight > Self.weightMax || oldest.start + Self.keptFor < now
        {
            weight -= oldest.weight
            self.since = oldest.start + (self.minutes.isEmpty ? Self.sliceLength : Self.minute)
            if self.minutes.isEmpty {
                self.recent.removeFirst()
            } else {
                self.minutes.removeFirst()
            }
        }
    }

    /// The oldest first.
    public func slices(from: UInt64, to: UInt64) -> [Slice] {
        func isWanted(_ start: UInt64) -> Bool { start >= from && start < to }
        var slices = (self.minutes + self.recent).filter { isWanted($0.start) }.map(\.unpacked)
        if let current = self.current, isWanted(current.start) { slices.append(current) }
        return slices
    }

    /// All of the last so many nanoseconds and a little more, as one slice that says since when.
    ///
    /// Its keys are together, whichever rules of Contributor Insights they were counted under.
    public func summary(last span: UInt64, now: UInt64) -> Slice {
        let from = now - min(now, span)
        let length = span > 15 * Self.minute ? Self.minute : Self.sliceLength
        var summary = Slice(start: max(from - from % length, self.since))
        for slice in self.slices(from: from - from % length, to: .max) {
            summary.merge(slice, keysMax: Self.keysMax.recent)
        }
        for (ranking, keys) in summary.keys where ranking.insightRule != nil {
            let plain = UsageRound.Ranking(subject: ranking.subject, rule: ranking.rule)
            summary.keys[ranking] = nil
            summary.keys[plain, default: HotKeys()].merge(keys)
        }
        for (subject, peak) in self.runningRates {
            var entry = Entry()
            entry.peak = peak
            summary.entries[subject]?.merge(entry)
        }
        return summary
    }
}
