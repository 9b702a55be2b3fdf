public import Primitives

extension InjectedBug {
    /// The duration of the runs in which the known seeds expose their bugs.
    public static let knownSeedDuration: Nanoseconds = .seconds(10)

    /// The seed that last exposed this bug.
    ///
    /// A change of the core or the simulation can invalidate it. `atoll sim --zoo` then searches
    /// for another seed, which belongs here.
    public var knownSeed: UInt64 {
        switch self {
        case .tieByArrival: 6
        case .tombstoneDropped: 4
        case .tombstoneDroppedByAge: 164
        case .stampFromWallClock: 1
        case .clockKeepsAhead: 20
        case .backfillOverwrites: 6
        case .snapshotWithoutStamps: 6
        case .replicatorSkips: 1
        case .gapIgnored: 1
        case .cursorBeforeCommit: 17
        case .logDroppedBeforeCursor: 1
        case .windowNotShared: 1
        case .waitsOnlyGrow: 1
        case .conditionOnStaleCopy: 2
        case .readWithoutLease: 2
        case .leaseFromArrival: 146
        case .readAfterDemotion: 65
        case .readWhileFilled: 4
        case .retryAppliedTwice: 6
        case .acknowledgedBeforeCommit: 2
        case .refusedBeforeCommit: 37
        case .staleMapAccepted: 1
        case .voteNotPersisted: 1
        case .shorterLogElected: 8
        case .logCutPastMatch: 9
        case .logCutUnderSnapshot: 1
        case .copyCountedEarly: 2
        case .batchHalfApplied: 1
        case .acknowledgedBeforeSync: 4
        case .segmentDroppedUnflushed: 6
        case .factsLeftBehind: 1
        case .movedEntriesLost: 2
        case .newSegmentUnsynced: 4
        case .lostTailIgnored: 1
        case .repairIgnoresOtherRegions: 1
        case .votesBeforeLearning: 7
        case .oldCopyDroppedEarly: 1
        case .demotedBeforePromoted: 1
        case .nameUsedAgain: 3
        case .staleLeaderRegroups: 283
        case .indexEntryLeft: 1
        case .indexBackfillSkips: 1
        case .indexRecordedEarly: 40
        case .localEntryLeft: 1
        case .snapshotWithoutEntries: 7
        case .expiryOfRenewed: 3
        case .namesakeConfirmed: 25
        case .namesakeFed: 15
        case .replicaUnasked: 16
        case .endUnheard: 11
        case .scanEndsWithTable: 2
        case .changeHalfMade: 115
        case .decisionDeletedWithTable: 4
        case .catalogLeaseIgnored: 1
        case .countsStayLocal: 3
        case .strongDespiteItems: 9
        case .unprocessedThoughSent: 1
        case .batchPartRepeated: 6
        case .scanSkipsPartition: 2
        case .emptyPageEndsQuery: 3
        case .backwardPageLosesItem: 1
        case .writeIgnoresMark: 2
        case .commitOfAnother: 1
        case .decisionUnsaved: 1
        case .decidedTwice: 74
        case .recoveryDecides: 218
        case .successBeforeCommits: 1
        case .absentKeyUnprotected: 4
        case .snapshotWithoutMarks: 1
        case .tokenForgotten: 1
        case .readMixesMoments: 9
        case .liftedTakenForDone: 92
        case .decidedYetRefused: 500
        case .insertReplaces: 1
        case .updateCreates: 2
        case .streamMissesRemote: 1
        case .streamForgottenByLeader: 1
        case .streamMissesExpiry: 1
        case .shardBeginsLate: 2
        case .logDroppedBeforeShard: 1
        case .placeBeforeFunction: 2
        case .poisonKept: 1
        case .callWithoutLease: 3
        case .callAfterStall: 18
        case .openShardLost: 2
        case .splitForgetsMark: 3
        case .parentOwnsOn: 1
        case .copyMissesChanges: 1
        case .heirOvertakesIndex: 9
        case .heirOvertakesTrigger: 1
        case .parentDropsBacklog: 1
        case .tokensNotInherited: 3
        case .throttledWriteHappens: 1
        case .throttledChangesDropped: 27
        case .archiveCursorEarly: 8
        case .lateLoadOverwrites: 1
        case .heirsForgetArchive: 1
        case .partsCountApart: 1
        case .watermarkPassesMarks: 56
        case .cacheFillOverwritesWrite: 2
        case .cacheLastAnswerWins: 4
        case .cacheStoresRefusedWrite: 1
        case .cacheHitRenews: 2
        case .cacheAnswersStrongReads: 2
        case .cacheMissesGap: 6
        case .strongReadStaysLocal: 1
        case .readJoinsSentFence: 3
        case .voteLeavesUnrecorded: 2
        case .resubmittedTooSoon: 2
        case .sharedEntryAppliedTwice: 1
        case .stampFromLeadersClock: 4
        case .catalogDissolvesAlone: 12
        }
    }
}
