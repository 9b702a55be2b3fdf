/// A bug that mutation tests inject into a simulated cluster, to prove that simulation detects it.
///
/// Each is a few lines of realistic faulty code, guarded by a comparison with the settings' `bug`.
/// Only simulations can set that; a node process cannot. ``hint`` names the expected checker and
/// the faults needed.
public enum InjectedBug: UInt8, CaseIterable, Sendable {
    // Last-writer-wins.
    case tieByArrival
    case tombstoneDropped
    case tombstoneDroppedByAge
    case stampFromWallClock
    case stampBelowTombstones
    case clockKeepsAhead
    case backfillOverwrites
    case snapshotWithoutStamps

    // Replication between regions.
    case replicatorSkips
    case gapIgnored
    case cursorBeforeCommit
    case logDroppedBeforeCursor
    case windowNotShared
    case waitsOnlyGrow

    // Reads and writes of clients.
    case conditionOnStaleCopy
    case readWithoutLease
    case leaseFromArrival
    case readAfterDemotion
    case readWhileFilled
    case retryAppliedTwice
    case acknowledgedBeforeCommit
    case refusedBeforeCommit
    case staleMapAccepted

    // Consensus and the disk.
    case voteNotPersisted
    case shorterLogElected
    case logCutPastMatch
    case commitAwaitedForever
    case deferredFollowerCounted
    case deferredCommitDropped
    case logCutUnderSnapshot
    case copyCountedEarly
    case batchHalfApplied
    case acknowledgedBeforeSync
    case segmentDroppedUnflushed
    case factsLeftBehind
    case movedEntriesLost
    case newSegmentUnsynced
    case lostTailIgnored
    case repairIgnoresOtherRegions

    // Replicas that move between nodes.
    case votesBeforeLearning
    case oldCopyDroppedEarly
    case demotedBeforePromoted
    case staleLeaderRegroups
    case nameUsedAgain

    // Secondary indexes and times to live.
    case indexEntryLeft
    case indexBackfillSkips
    case indexRecordedEarly
    case localEntryLeft
    case snapshotWithoutEntries
    case expiryWaitsForClock
    case expiryOfRenewed

    // Global tables and recreated tables of the same name.
    case namesakeConfirmed
    case namesakeFed
    case replicaUnasked
    case endUnheard
    case scanEndsWithTable
    case changeHalfMade
    case decisionDeletedWithTable
    case catalogLeaseIgnored
    case countsStayLocal
    case strongDespiteItems

    // Batches and pages.
    case unprocessedThoughSent
    case batchPartRepeated
    case scanSkipsPartition
    case emptyPageEndsQuery
    case backwardPageLosesItem

    // Transactions.
    case writeIgnoresMark
    case commitOfAnother
    case decisionUnsaved
    case decidedTwice
    case recoveryDecides
    case successBeforeCommits
    case absentKeyUnprotected
    case snapshotWithoutMarks
    case tokenForgotten
    case readMixesMoments
    case liftedTakenForDone
    case decidedYetRefused

    // Statements.
    case insertReplaces
    case updateCreates

    // Streams.
    case streamMissesRemote
    case streamForgottenByLeader
    case streamMissesExpiry
    case shardBeginsLate
    case logDroppedBeforeShard
    case placeBeforeFunction
    case shardsAgeBySkewedClock
    case shardsShareNumbers
    case poisonKept
    case callWithoutLease
    case callAfterStall
    case openShardLost

    // Splits and merges.
    case splitForgetsMark
    case parentOwnsOn
    case copyMissesChanges
    case heirOvertakesIndex
    case heirOvertakesTrigger
    case parentDropsBacklog
    case tokensNotInherited

    // Capacity.
    case throttledWriteHappens
    case throttledChangesDropped

    // Archives and restores.
    case archiveCursorEarly
    case heirsForgetArchive
    case partsCountApart
    case watermarkPassesMarks
    case lateLoadOverwrites

    // Caches.
    case cacheFillOverwritesWrite
    case cacheLastAnswerWins
    case cacheStoresRefusedWrite
    case cacheHitRenews
    case cacheAnswersStrongReads
    case cacheMissesGap

    // Strong tables.
    case strongReadStaysLocal
    case readJoinsSentFence
    case voteLeavesUnrecorded
    case sharedEntryAppliedTwice
    case resubmittedTooSoon
    case stampFromLeadersClock
    case catalogDissolvesAlone
    case leaderCountedTwice

    /// As `--bug` takes it: `tie-by-arrival`.
    public var name: String {
        "\(self)".map { $0.isUppercase ? "-" + $0.lowercased() : String($0) }.joined()
    }

    public init?(name: String) {
        guard let bug = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = bug
    }
}
