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
        var tables = Swarm.Tables.swarm
        var requests = Swarm.Requests.swarm
        var faults = Swarm.Faults.swarm
        // What clients do elsewhere only takes time where it shows nothing.
        var rate: UInt64?
        switch bug {
        case .indexEntryLeft, .indexBackfillSkips, .indexRecordedEarly, .localEntryLeft,
            .expiryOfRenewed:
            tables = .full
        case .snapshotWithoutEntries:
            tables = .full
            faults = .kinds([.wipe])
        case .namesakeFed, .changeHalfMade, .openShardLost:
            tables = .churn
            rate = 5
        case .namesakeConfirmed, .replicaUnasked:
            tables = .again
            faults = .kinds([.silence, .stall])
            rate = 5
        case .unprocessedThoughSent, .batchPartRepeated, .scanSkipsPartition, .emptyPageEndsQuery,
            .backwardPageLosesItem:
            requests = .wide
        case .insertReplaces, .updateCreates: requests = .statements
        case .writeIgnoresMark, .commitOfAnother, .successBeforeCommits, .absentKeyUnprotected,
            .tokenForgotten, .readMixesMoments:
            requests = .transactions
        case .decisionUnsaved, .recoveryDecides:
            requests = .transactions
            faults = .kinds([.stall, .silence])
        case .decidedTwice:
            requests = .transactions
            faults = .kinds([.stall])
        case .snapshotWithoutMarks:
            requests = .transactions
            faults = .kinds([.wipe])
        case .leaseFromArrival:
            faults = .kinds([.silence])
            rate = 5
        case .copyCountedEarly: faults = .kinds([.wipe])
        case .readWhileFilled:
            faults = .kinds([.wipe])
            rate = 1_000
        case .tombstoneDroppedByAge:
            tables = .plain
            requests = .single
            faults = .kinds([.reboot, .replication])
        case .streamMissesRemote, .streamForgottenByLeader, .streamMissesExpiry,
            .shardBeginsLate, .logDroppedBeforeShard, .placeBeforeFunction:
            tables = .full
        case .tieByArrival, .tombstoneDropped, .stampFromWallClock, .clockKeepsAhead,
            .backfillOverwrites, .snapshotWithoutStamps, .replicatorSkips, .gapIgnored,
            .cursorBeforeCommit, .logDroppedBeforeCursor, .conditionOnStaleCopy, .readWithoutLease,
            .readAfterDemotion, .retryAppliedTwice, .acknowledgedBeforeCommit, .staleMapAccepted,
            .voteNotPersisted, .shorterLogElected, .logCutPastMatch, .batchHalfApplied,
            .segmentDroppedUnflushed, .factsLeftBehind, .movedEntriesLost:
            break
        case .acknowledgedBeforeSync, .newSegmentUnsynced: break
        }
        var given = self
        if given.tables == .swarm { given.tables = tables }
        if given.requests == .swarm { given.requests = requests }
        if given.faults == .swarm { given.faults = faults }
        if given.rate == nil { given.rate = rate }
        return given
    }
}
