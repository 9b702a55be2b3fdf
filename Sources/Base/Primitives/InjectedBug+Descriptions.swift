/// Descriptions of the injected bugs.
extension InjectedBug {
    /// A one-line description of the bug.
    public var summary: String {
        switch self {
        case .tieByArrival: "When two versions have the same timestamp, the last to arrive wins."
        case .tombstoneDropped: "A delete in a global table leaves no tombstone behind."
        case .tombstoneDroppedByAge:
            "A tombstone is dropped after a day while older remote writes are still pending."
        case .stampFromWallClock:
            "A write's timestamp comes from the wall clock instead of the hybrid logical clock."
        case .stampBelowTombstones:
            "A slow clock issues timestamps older than tombstones that were collected."
        case .clockKeepsAhead:
            "Wall-clock timestamps stay ahead after a fast clock is corrected."
        case .backfillOverwrites:
            "A backfilled item overwrites a newer stored version."
        case .snapshotWithoutStamps:
            "A snapshot omits the timestamps of its items."
        case .replicatorSkips: "After a reconnect, the first batch to a region is skipped."
        case .gapIgnored: "A replication batch is accepted despite a gap before it."
        case .cursorBeforeCommit:
            "A region acknowledges changes before they are committed and synced there."
        case .logDroppedBeforeCursor:
            "The log is truncated while other regions still need it."
        case .windowNotShared:
            "Each partition uses the whole send window of a shared connection."
        case .waitsOnlyGrow:
            "A sender's backoff grows without limit while a region has no leader."
        case .conditionOnStaleCopy:
            "A condition is checked against the applied item, not the latest one."
        case .readWithoutLease: "A leader serves strongly consistent reads without a lease."
        case .leaseFromArrival: "A lease starts when its acknowledgement arrives, however late."
        case .readAfterDemotion: "A former leader keeps serving strongly consistent reads."
        case .readWhileFilled:
            "A replica serves reads while it is being rebuilt."
        case .retryAppliedTwice: "A write with an unknown outcome is forwarded to a leader again."
        case .acknowledgedBeforeCommit:
            "A write is acknowledged as soon as the leader has proposed it."
        case .refusedBeforeCommit:
            "A condition fails because of an uncommitted write."
        case .staleMapAccepted:
            "A node rejects tables that are missing from its stale catalog."
        case .voteNotPersisted: "A replica forgets its vote on restart."
        case .shorterLogElected:
            "A vote is given to a candidate that lacks entries of the voter's log."
        case .logCutPastMatch:
            "A follower truncates its log after every append, even without a conflict."
        case .commitAwaitedForever:
            "Reconnections keep a leader without a majority in office, and its writes never end."
        case .deferredFollowerCounted:
            "A batching leader counts a follower toward the majority before sending it the entries."
        case .deferredCommitDropped: "A batching leader treats a deferred commit index as sent."
        case .logCutUnderSnapshot:
            "Entries written during a snapshot transfer are not kept for the receiver."
        case .copyCountedEarly:
            "A replica that is still rebuilding counts as in sync."
        case .batchHalfApplied: "A crash leaves half of a write batch on disk."
        case .acknowledgedBeforeSync:
            "Appends and votes are acknowledged before the disk has synced them."
        case .segmentDroppedUnflushed: "The journal is truncated before its items are on disk."
        case .factsLeftBehind:
            "A new journal segment omits the votes of earlier segments."
        case .movedEntriesLost:
            "A journal segment is deleted before its live entries are copied."
        case .newSegmentUnsynced: "Writes are synced only once their journal segment is half full."
        case .lostTailIgnored: "Nodes start after a power cut as if they had lost nothing."
        case .repairIgnoresOtherRegions: "A repair restores each region from its own disks only."
        case .votesBeforeLearning:
            "A new replica becomes a voter before it has any data."
        case .oldCopyDroppedEarly:
            "Rebalancing erases the old replica while the new one is still a learner."
        case .demotedBeforePromoted:
            "The old replica is demoted before the new one is promoted."
        case .staleLeaderRegroups:
            "A leader with a stale catalog undoes its predecessor's rebalancing."
        case .nameUsedAgain:
            "A replica that returns to a node reuses the ID of the erased one."
        case .indexEntryLeft: "Changing an item's index key leaves the old entry behind."
        case .indexBackfillSkips:
            "Changes made during an index backfill are treated as already backfilled."
        case .indexRecordedEarly:
            "Index progress is recorded when a batch is sent, before it is applied."
        case .localEntryLeft: "Changing an item's local index key leaves the old entry behind."
        case .snapshotWithoutEntries: "A snapshot leaves out the entries of local indexes."
        case .expiryWaitsForClock:
            "In immediate mode, TTL keeps items whose timestamps are ahead of the clock."
        case .expiryOfRenewed:
            "An expired item is deleted although its TTL has since been extended."
        case .namesakeConfirmed:
            "Acknowledgements for a deleted table count for a new table of the same name."
        case .namesakeFed: "Delayed changes are applied to a new table of the same name."
        case .replicaUnasked: "A region creates a replica in response to an outdated message."
        case .endUnheard:
            "A leader with a stale catalog keeps writing to a deleted table."
        case .scanEndsWithTable:
            "A scan reports completion when its table is deleted midway."
        case .changeHalfMade:
            "The settings of a superseded table update are still applied."
        case .unprocessedThoughSent:
            "A batch item with an unknown outcome is reported as unprocessed."
        case .batchPartRepeated:
            "A batch item with an unknown outcome is resent to the next leader."
        case .scanSkipsPartition: "A scan skips a partition whose leader has just changed."
        case .emptyPageEndsQuery:
            "A page emptied by its filter is treated as the last page."
        case .backwardPageLosesItem: "A backward page leaves out the item at which it ends."
        case .writeIgnoresMark:
            "A single write ignores a transaction's write intent."
        case .commitOfAnother:
            "A delayed commit applies another transaction's write intent."
        case .decisionUnsaved:
            "The home partition commits a transaction without recording the decision."
        case .decidedTwice: "A transaction recorded as cancelled is committed anyway."
        case .recoveryDecides:
            "Recovery drops an old write intent without consulting the home partition."
        case .successBeforeCommits:
            "A transaction is acknowledged before every partition has applied it."
        case .absentKeyUnprotected: "A transaction places no write intent on an absent key."
        case .snapshotWithoutMarks: "A snapshot omits write intents."
        case .tokenForgotten: "A client request token is kept only in memory."
        case .readMixesMoments: "A read transaction reads each partition once, without validation."
        case .liftedTakenForDone:
            "A partition reports aborted write intents as committed."
        case .decidedYetRefused:
            "A transaction that may have committed is rejected because its table was deleted."
        case .decisionDeletedWithTable:
            "DeleteTable erases commit records that other tables still need."
        case .catalogLeaseIgnored: "A node that is cut off keeps serving a deleted table."
        case .countsStayLocal: "DescribeTable counts only the partitions on one node."
        case .strongDespiteItems: "An MRSC conversion ignores the items on other nodes."
        case .insertReplaces: "An INSERT replaces an existing item."
        case .updateCreates: "An UPDATE creates a missing item."
        case .streamMissesRemote: "Replicated changes are missing from the stream."
        case .streamForgottenByLeader:
            "A new leader ignores the open shard until the next one starts."
        case .streamMissesExpiry: "TTL deletions are missing from the stream."
        case .shardBeginsLate: "The first change of each shard is not read."
        case .logDroppedBeforeShard: "The log is truncated although a retained shard needs it."
        case .placeBeforeFunction:
            "A trigger checkpoints before its function has processed the batch."
        case .shardsAgeBySkewedClock: "Shards open and expire by their leader's skewed clock."
        case .shardsShareNumbers: "All shards of a stream use the same sequence numbers."
        case .poisonKept: "A failing batch is retried long after its shard has expired."
        case .callWithoutLease: "A leader invokes functions without a lease."
        case .callAfterStall:
            "Functions are invoked after a stalled commit without rechecking the lease."
        case .openShardLost: "Deleting a table discards its open shard."
        case .splitForgetsMark: "A partition closes while it holds write intents."
        case .parentOwnsOn:
            "A closed partition accepts writes until its node learns of the child partitions."
        case .copyMissesChanges:
            "Writes during a split or merge never reach the child partitions."
        case .heirOvertakesIndex:
            "Child partitions update a global index before their parent has drained."
        case .heirOvertakesTrigger:
            "Child partitions invoke a function before their parent has drained."
        case .parentDropsBacklog:
            "A retired partition is erased before its changes are replicated."
        case .tokensNotInherited: "Child partitions inherit items but not transaction tokens."
        case .throttledWriteHappens:
            "A write that exhausts a table's capacity is applied but reported as throttled."
        case .throttledChangesDropped:
            "Throttled replicated changes are acknowledged but not applied."
        case .archiveCursorEarly:
            "A leader treats changes as archived before the backup store has them."
        case .heirsForgetArchive:
            "Child partitions start archiving only after their first writes."
        case .partsCountApart:
            "Parts of a transaction are archived at their own commit times, not the decision time."
        case .watermarkPassesMarks:
            "An archive's watermark advances past an unfinished transaction."
        case .lateLoadOverwrites: "Delayed bulk-load items are accepted after the table is in use."
        case .cacheFillOverwritesWrite:
            "A cache fill overwrites a newer write."
        case .cacheLastAnswerWins:
            "For concurrent writes to an item, a cache keeps the last one acknowledged."
        case .cacheStoresRefusedWrite: "A cache stores a put whose condition has failed."
        case .cacheHitRenews: "Each cache hit resets the entry's TTL."
        case .cacheAnswersStrongReads: "A cache serves strongly consistent reads itself."
        case .cacheMissesGap: "A cache's replica keeps its entries although it has missed changes."
        case .strongReadStaysLocal:
            "A strongly consistent read of an MRSC table contacts no other region."
        case .readJoinsSentFence:
            "A strongly consistent read reuses a fence sent before the read began."
        case .voteLeavesUnrecorded: "A region's voter responds before its state is durable."
        case .sharedEntryAppliedTwice:
            "A region's next leader applies entries of the shared log again."
        case .resubmittedTooSoon:
            "Proposals pending at a former shared-log leader are resubmitted immediately."
        case .leaderCountedTwice:
            "The shared-log leader commits what it has stored, as only a follower may."
        case .stampFromLeadersClock:
            "The shared-log leader takes timestamps from its own clock only."
        case .catalogDissolvesAlone:
            "A region deletes the other two MRSC replicas without using the shared log."
        }
    }

    /// The invariant or checker that should detect the bug, and the conditions that trigger it.
    public var hint: String {
        switch self {
        case .tieByArrival:
            "convergence, tie-breaking; coarse clocks, keys written in two regions"
        case .tombstoneDropped: "no resurrection, convergence; deletes, slow links between regions"
        case .tombstoneDroppedByAge: "convergence; reboots after days, replication that pauses"
        case .stampFromWallClock:
            "monotonic timestamps, linearizability; skewed clocks, leader changes"
        case .stampBelowTombstones:
            "convergence; a time scale, slow clocks, replication that pauses"
        case .clockKeepsAhead:
            "timestamps match the wall clock; wall-clock timestamps, clocks set back"
        case .backfillOverwrites:
            "monotonic timestamps, convergence; a region joining a table under load"
        case .snapshotWithoutStamps:
            "digests, convergence; truncated logs, a lagging replica"
        case .replicatorSkips:
            "convergence, nothing lost in transit; streams between regions that break"
        case .gapIgnored:
            "convergence, nothing lost in transit; leaders that change in the other region"
        case .cursorBeforeCommit:
            "convergence, liveness; leaders that lose their majority while changes arrive"
        case .logDroppedBeforeCursor:
            "cursors within the log, liveness; a partition that outlasts log retention"
        case .windowNotShared:
            "one send window per region; many partitions, paused replication"
        case .waitsOnlyGrow: "liveness; a region without a majority for minutes"
        case .conditionOnStaleCopy:
            "linearizability; conditional writes on contended keys"
        case .readWithoutLease: "linearizability; leaders that are cut off or paused, strong reads"
        case .leaseFromArrival:
            "one lease holder; delayed bursts of messages to leaders"
        case .readAfterDemotion: "linearizability; leaders that change, strong reads"
        case .readWhileFilled: "cross-node invariant; lost disks, long logs"
        case .retryAppliedTwice: "linearizability, one version for each write; streams that break"
        case .acknowledgedBeforeCommit: "linearizability; no fault, or leader loss"
        case .refusedBeforeCommit:
            "linearizability; contended keys, leader loss"
        case .staleMapAccepted:
            "active tables accept requests; lost disks, stale catalogs"
        case .voteNotPersisted:
            "votes are on disk, one leader per term; restarts while leaders are elected"
        case .shorterLogElected:
            "leader completeness; replicas that fell behind, leaders that are lost"
        case .logCutPastMatch:
            "acknowledged entries are in the log; streams that break while writes go on"
        case .commitAwaitedForever: "every request gets a response; full disks on both followers"
        case .deferredFollowerCounted: "commits have a majority; batching, concurrent writes"
        case .deferredCommitDropped: "convergence; batching until the last write"
        case .logCutUnderSnapshot: "liveness; lost disks, short logs, many writes"
        case .copyCountedEarly:
            "requests succeed once all is healed; disks that are lost one after the other"
        case .batchHalfApplied: "digests, convergence; crashes while writes go on"
        case .acknowledgedBeforeSync:
            "acknowledged entries are in the log, leader completeness; power that fails"
        case .segmentDroppedUnflushed: "logs survive crashes; crashes during writes"
        case .factsLeftBehind: "votes are durable, logs survive crashes; restarts"
        case .movedEntriesLost: "log entries are readable; long log retention"
        case .newSegmentUnsynced: "acknowledged entries are in the log; power that fails"
        case .lostTailIgnored, .repairIgnoresOtherRegions: "convergence; a power cut"
        case .votesBeforeLearning: "in-sync replica count; membership changes"
        case .oldCopyDroppedEarly: "in-sync replica count; membership changes"
        case .demotedBeforePromoted: "in-sync replica count; membership changes"
        case .staleLeaderRegroups:
            "membership follows the newest catalog; membership changes, cut links"
        case .nameUsedAgain: "erased replicas never return; repeated membership changes"
        case .indexEntryLeft:
            "indexes match the table; writes that change an index key"
        case .indexBackfillSkips:
            "indexes match the table; an index created under load"
        case .indexRecordedEarly:
            "indexes match the table; leader loss, leaderless indexes"
        case .localEntryLeft: "local indexes match the table; no fault needed"
        case .snapshotWithoutEntries:
            "local indexes match the table; a lagging replica"
        case .expiryWaitsForClock: "expired items are removed; immediate mode, a fast clock"
        case .expiryOfRenewed: "only what has expired is removed; items written while they expire"
        case .namesakeConfirmed:
            "no table is stuck in a transitional state; recreated global tables"
        case .namesakeFed:
            "no items from a deleted table; recreated global tables, slow links"
        case .replicaUnasked:
            "deleted tables stay deleted; deleted global tables, slow links"
        case .endUnheard: "table lifecycle; a rapidly recreated table, cut links"
        case .scanEndsWithTable: "table lifecycle; a repeatedly deleted table, stalled links"
        case .changeHalfMade:
            "table settings converge; concurrent updates in two regions"
        case .unprocessedThoughSent:
            "linearizability: failed writes are invisible; silent nodes, leader changes"
        case .batchPartRepeated:
            "linearizability, one version for each write; nodes that fall silent"
        case .scanSkipsPartition:
            "pages are complete; strongly consistent scans during leader changes"
        case .emptyPageEndsQuery: "pages are complete; filters, small limits"
        case .backwardPageLosesItem:
            "pages are complete; backward queries with a limit"
        case .writeIgnoresMark: "serializability; single writes and transactions on the same items"
        case .commitOfAnother:
            "serializability, money; leaders that change while transactions are decided"
        case .decisionUnsaved: "money; lost messages that trigger transaction recovery"
        case .decidedTwice: "serializability, money; coordinators that are paused for seconds"
        case .recoveryDecides:
            "serializability, money; coordinators that die, partitions out of reach"
        case .successBeforeCommits:
            "strict serializability; transactions and strong reads of several partitions"
        case .absentKeyUnprotected:
            "serializability: a write skew; conditions on items that do not exist"
        case .snapshotWithoutMarks:
            "equal replicas, money; logs that are cut short, replicas that fell behind"
        case .tokenForgotten:
            "idempotency; lost responses, retried requests"
        case .readMixesMoments:
            "serializability: a read skew; transactions that move money meanwhile"
        case .liftedTakenForDone: "receipts; tables that are deleted while transactions are decided"
        case .decidedYetRefused: "receipts; tables that are deleted while transactions are decided"
        case .decisionDeletedWithTable: "receipts; crashes while a transaction's table is deleted"
        case .catalogLeaseIgnored: "reads of a reused name; an isolated node"
        case .countsStayLocal, .strongDespiteItems: "item counts; more nodes than replicas"
        case .insertReplaces: "linearizability; statements on existing items"
        case .updateCreates: "linearizability; statements on items that were deleted"
        case .streamMissesRemote: "streams match the table; two regions"
        case .streamForgottenByLeader: "streams match the table; leader changes"
        case .streamMissesExpiry: "streams match the table; expiring items"
        case .shardBeginsLate: "streams contain every version; shard rollover"
        case .logDroppedBeforeShard: "a stream can be read; short logs"
        case .placeBeforeFunction:
            "functions get every change; leaders that change while functions are called"
        case .shardsAgeBySkewedClock: "shards last for the retention period; clock faults"
        case .shardsShareNumbers: "sequence numbers are unique; several partitions"
        case .poisonKept: "triggers become idle; changes that a function always rejects"
        case .callWithoutLease:
            "functions are invoked in term order; a frozen leader"
        case .callAfterStall:
            "functions are invoked in term order; a leader with a full disk"
        case .openShardLost: "streams contain every write; a repeatedly deleted table"
        case .splitForgetsMark: "transactions are atomic; splits during transactions"
        case .parentOwnsOn: "no write is lost; splits under load"
        case .copyMissesChanges: "no write is lost; splits under load"
        case .heirOvertakesIndex: "indexes follow their table; a split while an index is behind"
        case .heirOvertakesTrigger:
            "functions receive an item's changes in order; splits with triggers"
        case .parentDropsBacklog: "regions converge; a split while replication is held up"
        case .tokensNotInherited: "transactions apply once; a retry after a split"
        case .throttledWriteHappens: "rejected writes have no effect; low capacity"
        case .throttledChangesDropped: "regions converge; little capacity"
        case .archiveCursorEarly: "archives are up to date; failed or torn appends"
        case .heirsForgetArchive: "restores contain acknowledged writes; splits with PITR"
        case .partsCountApart:
            "restores keep transactions atomic; transfers with PITR"
        case .watermarkPassesMarks: "restores are repeatable; transfers over stalled links"
        case .lateLoadOverwrites:
            "writes to a restored table persist; delayed bulk-load requests"
        case .cacheFillOverwritesWrite: "write-through consistency; hot keys"
        case .cacheLastAnswerWins:
            "write-through consistency; hot keys, slow links"
        case .cacheStoresRefusedWrite: "rejected writes are never read; conditions"
        case .cacheHitRenews: "staleness within the time to live; writes around the cache"
        case .cacheAnswersStrongReads: "linearizability; writes around the cache"
        case .cacheMissesGap: "replicas agree with the primary; streams that break"
        case .strongReadStaysLocal: "linearizability across regions; busy keys"
        case .readJoinsSentFence: "linearizability across regions; busy keys"
        case .voteLeavesUnrecorded: "regions apply the same entries; leader crashes within regions"
        case .sharedEntryAppliedTwice:
            "regions apply the same entries; leader crashes within regions"
        case .leaderCountedTwice: "regions apply the same entries; regions are lost"
        case .resubmittedTooSoon: "no write is applied twice; regions are lost"
        case .stampFromLeadersClock:
            "no acknowledged write is lost; skewed clocks, regions are lost"
        case .catalogDissolvesAlone:
            "only one region keeps the table; concurrent requests from two regions"
        }
    }
}
