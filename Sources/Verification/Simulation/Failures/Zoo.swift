public import Primitives

/// Whether the simulator finds a mistake that was put in on purpose.
public struct ZooFinding: Sendable {
    public var bug: Bug
    /// What the seeds were drawn with.
    public var given: Swarm.Given
    /// The seed that showed it, and what caught it; nil when no seed did.
    public var seed: UInt64?
    public var failure: Failure?
    public var seedsTried = 0
    /// Operations of the run that showed it.
    public var operations: UInt64 = 0

    /// The invariant or checker, in a few words.
    public var catcher: String {
        guard let failure = self.failure else { return "nothing" }
        let head = failure.text.split(separator: "\n").first.map(String.init) ?? ""
        return "\(failure.source.rawValue): \(head)"
    }
}

/// Runs a cluster with one of the zoo's bugs until something catches it.
///
/// What is left to the swarm is what the bug needs to show: a few seeds then do for what would take
/// hundreds.
public enum Zoo {
    public static func find(
        _ bug: Bug,
        seeds: ClosedRange<UInt64>,
        _ given: Swarm.Given
    ) -> ZooFinding {
        let given = given.leading(to: bug)
        var finding = ZooFinding(bug: bug, given: given)
        var options = SimulationOptions()
        options.bug = bug
        options.checksInvariants = true
        for seed in seeds {
            finding.seedsTried += 1
            let report = Simulator.run(Swarm.scenario(seed: seed, given), options)
            guard let failure = report.failures.first else { continue }
            // It counts only if the seed is good without the bug.
            var control = options
            control.bug = nil
            let other = Simulator.run(Swarm.scenario(seed: seed, given), control)
            guard other.failures.isEmpty else { continue }
            finding.seed = seed
            finding.failure = failure
            finding.operations = report.operations
            break
        }
        return finding
    }
}

extension Swarm.Given {
    /// The same, with what a mistake needs to show where that was left open.
    func leading(to bug: Bug) -> Self {
        let needs = Self.needs(of: bug)
        var given = self
        if given.tables == .swarm { given.tables = needs.tables }
        if given.requests == .swarm { given.requests = needs.requests }
        if given.faults == .swarm { given.faults = needs.faults }
        if given.reshapes == nil { given.reshapes = needs.reshapes }
        if given.throttles == nil { given.throttles = needs.throttles }
        if given.archives == nil { given.archives = needs.archives }
        if needs.caches { given.caches = true }
        if needs.isStrong { given.isStrong = true }
        if given.rate == nil { given.rate = needs.rate }
        if given.situation == nil { given.situation = needs.situation }
        // Waits have to double until they are longer than the patience of the check.
        if bug == .waitsOnlyGrow { given.duration = max(given.duration, .seconds(200)) }
        return given
    }

    /// A low rate saves time where what clients do to the first table shows nothing.
    private static func needs(of bug: Bug) -> Self {
        switch bug {
        case .indexEntryLeft, .indexBackfillSkips, .localEntryLeft,
            .expiryOfRenewed, .streamMissesRemote, .streamForgottenByLeader, .streamMissesExpiry,
            .shardBeginsLate, .logDroppedBeforeShard, .placeBeforeFunction:
            Self(tables: .full)
        case .indexRecordedEarly: .indexed([.silence, .crash, .stall], rate: 100)
        case .snapshotWithoutEntries: Self(tables: .full, faults: [.wipe])
        case .namesakeFed, .openShardLost: Self(tables: .churn, rate: 5)
        case .changeHalfMade: Self(tables: .churn, rate: 5).calm
        case .namesakeConfirmed: Self(tables: .again, faults: [.silence, .stall], rate: 5)
        case .replicaUnasked: Self(.lateWord, rate: 1)
        case .endUnheard: Self(.lateCatalog, rate: 1)
        case .liftedTakenForDone, .decidedYetRefused: Self(.lostTable, rate: 1)
        case .logCutUnderSnapshot: Self(.refill)
        case .windowNotShared: Self(.backlog)
        case .waitsOnlyGrow: Self(.leaderless, rate: 1)
        case .poisonKept: Self(.poison)
        case .callWithoutLease: .indexed([.freeze])
        case .callAfterStall: .indexed([.fullDisk], rate: 500)
        case .scanEndsWithTable: Self(tables: .again, faults: [.stall], rate: 5)
        case .unprocessedThoughSent, .batchPartRepeated, .scanSkipsPartition, .emptyPageEndsQuery,
            .backwardPageLosesItem:
            Self(requests: .wide)
        case .insertReplaces, .updateCreates: Self(requests: .statements)
        case .writeIgnoresMark, .commitOfAnother, .successBeforeCommits, .absentKeyUnprotected,
            .tokenForgotten, .readMixesMoments:
            Self(requests: .transactions)
        case .decisionUnsaved, .recoveryDecides: .transactional([.stall, .silence])
        case .decidedTwice: .transactional([.stall])
        case .snapshotWithoutMarks: .transactional([.wipe])
        case .leaseFromArrival: Self(faults: [.silence], rate: 5)
        case .copyCountedEarly: Self(faults: [.wipe])
        case .votesBeforeLearning, .oldCopyDroppedEarly, .demotedBeforePromoted, .nameUsedAgain:
            Self(tables: .plain, requests: .single, faults: [.nodes, .freeze], rate: 20)
        case .staleLeaderRegroups:
            Self(tables: .plain, requests: .single, faults: [.nodes, .partition], rate: 5)
        case .readWhileFilled: Self(faults: [.wipe], rate: 1_000)
        case .tombstoneDroppedByAge:
            Self(tables: .plain, requests: .single, faults: [.reboot, .replication])
        case .splitForgetsMark, .tokensNotInherited:
            Self(requests: .transactions, faults: [.stall, .crash], reshapes: true)
        case .parentOwnsOn, .copyMissesChanges:
            Self(tables: .plain, requests: .single, faults: [.stall], reshapes: true)
        case .heirOvertakesIndex, .heirOvertakesTrigger:
            Self(tables: .full, requests: .single, faults: [.stall, .partition], reshapes: true)
        case .parentDropsBacklog: .reshapedApart
        case .throttledWriteHappens, .throttledChangesDropped: .scarce
        case .archiveCursorEarly, .lateLoadOverwrites: .archived(.single, .crash)
        case .heirsForgetArchive: .archived(.single, .stall, reshapes: true)
        case .partsCountApart, .watermarkPassesMarks: .archived(.transactions, .stall)
        case .cacheFillOverwritesWrite, .cacheLastAnswerWins, .cacheStoresRefusedWrite,
            .cacheHitRenews, .cacheAnswersStrongReads:
            Self.cached.calm
        case .cacheMissesGap: .cached
        case .strongReadStaysLocal, .readJoinsSentFence: Self.strong([]).calm
        case .voteLeavesUnrecorded, .resubmittedTooSoon: .strong([.slow, .regionCut])
        case .sharedEntryAppliedTwice: .strong([.crash])
        case .stampFromLeadersClock: .strong([.regionClock], .wide)
        case .catalogDissolvesAlone: .strong(nil)
        case .tieByArrival, .tombstoneDropped, .stampFromWallClock, .clockKeepsAhead,
            .backfillOverwrites, .snapshotWithoutStamps, .replicatorSkips, .gapIgnored,
            .cursorBeforeCommit, .logDroppedBeforeCursor, .conditionOnStaleCopy, .readWithoutLease,
            .readAfterDemotion, .retryAppliedTwice, .acknowledgedBeforeCommit, .refusedBeforeCommit,
            .staleMapAccepted, .voteNotPersisted, .shorterLogElected, .logCutPastMatch,
            .batchHalfApplied, .segmentDroppedUnflushed, .factsLeftBehind, .movedEntriesLost,
            .acknowledgedBeforeSync, .newSegmentUnsynced:
            Self(tables: .swarm)
        }
    }

    private static func indexed(_ faults: [FaultKind], rate: UInt64? = nil) -> Self {
        Self(tables: .full, requests: .single, faults: faults, rate: rate)
    }

    private static func transactional(_ faults: [FaultKind]) -> Self {
        Self(requests: .transactions, faults: faults)
    }

    private static var scarce: Self {
        var given = Self(tables: .plain, requests: .single, faults: [.replication])
        given.throttles = true
        return given
    }

    private static var reshapedApart: Self {
        Self(tables: .plain, requests: .single, faults: [.regionCut, .replication], reshapes: true)
    }

    private static var cached: Self {
        var given = Self(tables: .plain, requests: .single, faults: [.cache], rate: 100)
        given.caches = true
        return given
    }

    private static func strong(_ faults: [FaultKind]?, _ requests: Swarm.Requests = .single) -> Self
    {
        var given = Self(tables: .plain, requests: requests, faults: faults, rate: 40)
        given.isStrong = true
        return given
    }

    private static func archived(
        _ requests: Swarm.Requests,
        _ fault: FaultKind,
        reshapes: Bool? = nil
    ) -> Self {
        var given = Self(tables: .plain, requests: requests, faults: [fault], rate: 20)
        given.reshapes = reshapes
        given.archives = true
        return given
    }

    private var calm: Self {
        var given = self
        given.faults = .none
        return given
    }

    /// A situation, and nothing else that takes time.
    private init(_ situation: Situation, rate: UInt64? = nil) {
        self.init(tables: .plain, requests: .single, rate: rate)
        self.faults = .none
        self.situation = situation
    }

    private init(
        tables: Swarm.Tables = .swarm,
        requests: Swarm.Requests = .swarm,
        faults: [FaultKind]? = nil,
        rate: UInt64? = nil,
        reshapes: Bool? = nil
    ) {
        self.init()
        self.reshapes = reshapes
        self.tables = tables
        self.requests = requests
        self.faults = faults.map { .kinds($0) } ?? .swarm
        self.rate = rate
    }
}
