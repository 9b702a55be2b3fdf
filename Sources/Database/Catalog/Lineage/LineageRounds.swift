import Placement
public import Primitives

/// What the leader of a parent tells the catalog's leader, again and again.
public enum LineageReport: Equatable, Sendable {
    /// How far a parent is with its heirs.
    public enum Progress: UInt8, Sendable {
        case copying
        /// They have nearly everything.
        case caughtUp
        /// And nothing keeps it from closing.
        case drained
        /// It is closed, and they have everything.
        case handedOver
    }

    /// What a retired partition still has that somebody may ask for.
    public enum Remains: UInt8, Sendable {
        case nothing
        /// Only its ledger of conflicts.
        case conflicts
        /// Items, shards, or what was decided about transactions.
        case more
    }

    case parent(PartitionID, of: PartitionID, Progress)
    case retired(PartitionID, Discharge, Remains)
}

/// Moves splits and merges on, at the catalog's leader.
///
/// All of this may be forgotten: a new leader hears it again.
public struct LineageRounds {
    private struct Word {
        var succession: PartitionID
        var progress: LineageReport.Progress
        var heardAt: Instant
    }

    /// A succession is abandoned when a parent has got nowhere for so long, as its log grows.
    public static let patience: Nanoseconds = .seconds(10)
    /// And when transactions have waited for so long; marks that nobody lifts go after two seconds.
    private static let drainPatience: Nanoseconds = .seconds(3)
    /// So long counts that a parent has caught up.
    private static let freshness: Nanoseconds = .milliseconds(500)
    /// Longer than a request lasts: none can still be asking a partition that is forgotten.
    private static let keptMin: Nanoseconds = .seconds(10)

    /// How long the conflicts of a retired partition can be looked at.
    public var conflictsKeptFor: Nanoseconds
    /// The last of each parent.
    private var words: [PartitionID: Word] = [:]
    /// Since when each retired partition has had nothing left.
    private var spentSince: [PartitionID: Instant] = [:]
    /// Since when each succession has been seen draining.
    private var drainingSince: [PartitionID: Instant] = [:]
    private var lastRound = Instant.zero

    public init(conflictsKeptFor: Nanoseconds) { self.conflictsKeptFor = conflictsKeptFor }

    /// - Returns: what follows from it; requests wait while a parent is closed, so it is not left
    ///   to the next round.
    public mutating func take(
        _ report: LineageReport,
        _ catalog: Catalog,
        now: Instant,
        wall: WallTime
    ) -> LineageCommand? {
        switch report {
        case .parent(let parent, let id, let progress):
            guard let succession = catalog.lineage.succession(of: parent), succession.id == id
            else { return nil }
            // Its next leader begins again from what is on record.
            if self.word(of: parent, in: succession)?.progress != .handedOver {
                self.words[parent] = Word(succession: id, progress: progress, heardAt: now)
            }
            return self.next(succession, now: now, wall: wall)
        case .retired(let id, let discharge, let remains):
            guard let retired = catalog.lineage.retirement(of: id) else { return nil }
            guard catalog.discharged(retired, discharge) == retired else {
                return .discharge(id, discharge)
            }
            return self.isForgotten(retired, remains, now: now, wall: wall) ? .forget(id) : nil
        }
    }

    /// Abandons what gets nowhere.
    public mutating func round(_ catalog: Catalog, now: Instant, wall: WallTime) -> [LineageCommand]
    {
        let lineage = catalog.lineage
        // Who did not lead has heard nothing, and that says nothing.
        let hasPaused = now.since(self.lastRound) > Self.patience / 4
        self.lastRound = now
        self.words = self.words.filter { !hasPaused && lineage.succession(of: $0.key) != nil }
        self.spentSince = self.spentSince.filter { lineage.retirement(of: $0.key) != nil }
        let draining = lineage.underWay.filter { $0.phase == .draining }
        self.drainingSince = Dictionary(
            uniqueKeysWithValues: draining.map { ($0.id, self.drainingSince[$0.id] ?? now) }
        )
        return lineage.underWay.filter { succession in
            guard succession.phase != .closing else { return false }
            if now.since(self.drainingSince[succession.id] ?? now) > Self.drainPatience {
                return true
            }
            let heirs = succession.heirs.compactMap { catalog.map.partition($0) }
            return self.isStuck(succession, now: now) || !catalog.isSettled(succession.home)
                || heirs.contains(where: catalog.isUnfounded)
        }.map { .abandon($0.id, at: wall) }
    }

    private func word(of parent: PartitionID, in succession: Succession) -> Word? {
        self.words[parent].flatMap { $0.succession == succession.id ? $0 : nil }
    }

    private func next(_ succession: Succession, now: Instant, wall: WallTime) -> LineageCommand? {
        let words = succession.parents.map { self.word(of: $0, in: succession) }
        if succession.phase == .closing {
            let isOver = words.allSatisfy { $0?.progress == .handedOver }
            return isOver ? .finish(succession.id, at: wall) : nil
        }
        let isFilling = succession.phase == .filling
        let awaited: LineageReport.Progress = isFilling ? .caughtUp : .drained
        let isReady = words.allSatisfy { word in
            word.map { $0.progress == awaited && now.since($0.heardAt) <= Self.freshness } == true
        }
        guard isReady else { return nil }
        return isFilling ? .drain(succession.id) : .close(succession.id)
    }

    private mutating func isStuck(_ succession: Succession, now: Instant) -> Bool {
        var isStuck = false
        for parent in succession.parents {
            let word =
                self.word(of: parent, in: succession)
                ?? Word(succession: succession.id, progress: .copying, heardAt: now)
            self.words[parent] = word
            if now.since(word.heardAt) > Self.patience { isStuck = true }
        }
        return isStuck
    }

    private mutating func isForgotten(
        _ retired: RetiredPartition,
        _ remains: LineageReport.Remains,
        now: Instant,
        wall: WallTime
    ) -> Bool {
        let age = wall.nanoseconds - min(wall.nanoseconds, retired.retiredAt.nanoseconds)
        guard remains == .nothing || remains == .conflicts && age >= self.conflictsKeptFor else {
            self.spentSince[retired.id] = nil
            return false
        }
        let since = self.spentSince[retired.id] ?? now
        self.spentSince[retired.id] = since
        return now.since(since) >= Self.keptMin
    }
}
