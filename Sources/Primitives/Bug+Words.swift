/// The words for each mistake.
extension Bug {
    /// What is wrong, in one line.
    public var summary: String {
        switch self {
        case .tieByArrival: "Of two versions with the same time the one that arrives last wins."
        case .tombstoneDropped: "A delete in a global table leaves no tombstone behind."
        case .tombstoneDroppedByAge:
            "A tombstone is dropped after a day, while older writes of another region still wait."
        case .stampFromWallClock:
            "A write's stamp is the node's wall clock and not its hybrid clock."
        case .clockKeepsAhead:
            "With wall stamps a clock that was ahead counts on from there once it is right again."
        case .backfillOverwrites:
            "A backfilled item replaces what is stored, even if that is newer."
        case .snapshotWithoutStamps:
            "A snapshot carries items without the stamps of their versions."
        case .replicatorSkips: "After a reconnect the first batch to a region is taken for sent."
        case .gapIgnored: "A batch that does not follow what came before is taken in all the same."
        case .cursorBeforeCommit:
            "A region acknowledges changes before they are committed and synced there."
        case .logDroppedBeforeCursor:
            "The log is truncated without regard to regions that still need it."
        case .windowNotShared:
            "Each partition sends to a region as if the stream there were its own."
        case .waitsOnlyGrow:
            "A sender waits longer and longer for a region that says it has no leader."
        case .conditionOnStaleCopy:
            "A condition is checked against the applied item, not the latest one."
        case .readWithoutLease: "A leader answers strong reads without the promise of a majority."
        case .leaseFromArrival: "A lease counts from when its promise arrives, however old that is."
        case .readAfterDemotion: "A replica that has led once goes on answering strong reads."
        case .readWhileFilled:
            "A replica that replaces a lost disk answers reads from the part that it has so far."
        case .retryAppliedTwice: "A write whose outcome is unknown is handed to a leader again."
        case .acknowledgedBeforeCommit:
            "A write is acknowledged as soon as the leader has proposed it."
        case .refusedBeforeCommit:
            "A condition is called failed by a write that is not committed yet."
        case .staleMapAccepted:
            "A node trusts its copy of the catalog and refuses tables unknown to it."
        case .voteNotPersisted: "A replica forgets in a restart what it voted for."
        case .shorterLogElected:
            "A vote is given to a candidate that lacks entries of the voter's log."
        case .logCutPastMatch: "A follower cuts its log behind every append, conflict or not."
        case .logCutUnderSnapshot:
            "What is written while a snapshot is on its way is not kept for its receiver."
        case .copyCountedEarly:
            "A copy that is still being refilled counts when the next disk may be lost."
        case .batchHalfApplied: "A crash leaves half of a turn's batch on the disk."
        case .acknowledgedBeforeSync:
            "Appends and votes are acknowledged before the disk has synced them."
        case .segmentDroppedUnflushed: "The journal is cut short before its items are on disk."
        case .factsLeftBehind:
            "A new segment of the journal begins without the votes of those before."
        case .movedEntriesLost:
            "A segment of the journal is given up before its last entries are elsewhere."
        case .newSegmentUnsynced: "Turns are synced once their segment of the journal is half full."
        case .votesBeforeLearning:
            "A replica that moves to a node is made a voter before it holds anything."
        case .oldCopyDroppedEarly:
            "A move counts as done, and the old copy is erased, while the new one still learns."
        case .demotedBeforePromoted:
            "The replica that leaves gives up its vote before the one that arrives has one."
        case .staleLeaderRegroups:
            "A leader whose copy of the catalog is late takes back what its predecessor moved."
        case .nameUsedAgain:
            "A replica that returns to a node has the name of the one that was erased there."
        case .indexEntryLeft: "An item that moves in an index leaves its former entry behind."
        case .indexBackfillSkips:
            "What changes while an index is backfilled is taken for a part of the backfill."
        case .indexRecordedEarly:
            "How far an index is goes on record as soon as a batch leaves for it."
        case .localEntryLeft: "An item that moves in a local index leaves its former entry behind."
        case .snapshotWithoutEntries: "A snapshot leaves out the entries of local indexes."
        case .expiryOfRenewed:
            "An item that was found expired is deleted although it was renewed since."
        case .namesakeConfirmed:
            "What regions confirmed of a table counts for a later one of its name."
        case .namesakeFed: "Changes that arrive late go to whatever table has the name by now."
        case .replicaUnasked: "A region makes a replica for whoever tells it of one, however late."
        case .endUnheard:
            "A leader whose copy of the catalog is late goes on writing to a deleted table."
        case .scanEndsWithTable:
            "A scan whose table is deleted half way calls what it has read complete."
        case .changeHalfMade:
            "Of a change of a table that another one overtook, the settings are made."
        case .unprocessedThoughSent:
            "A part of a batch that was sent and not answered is called unprocessed."
        case .batchPartRepeated:
            "A part of a batch of which nobody knows what became is sent to the next leader."
        case .scanSkipsPartition: "A scan goes on without a partition whose leader has just moved."
        case .emptyPageEndsQuery:
            "A page of which the filter leaves nothing is taken for the last one."
        case .backwardPageLosesItem: "A backward page leaves out the item at which it ends."
        case .writeIgnoresMark:
            "A single write goes ahead on an item that a transaction is about to decide on."
        case .commitOfAnother:
            "A late commit carries out what another transaction has marked by then."
        case .decisionUnsaved:
            "The home partition carries a transaction out and keeps no record of the decision."
        case .decidedTwice: "A transaction that was cancelled on record is committed all the same."
        case .recoveryDecides:
            "Whoever finds an old mark lifts it without asking the transaction's home."
        case .successBeforeCommits:
            "The client hears of success before every partition has applied its part."
        case .absentKeyUnprotected: "A key that a transaction found absent is not marked."
        case .snapshotWithoutMarks: "A snapshot leaves out what transactions have marked."
        case .tokenForgotten: "The use of a client's token is kept in memory only."
        case .readMixesMoments: "A transaction reads every partition once and does not look again."
        case .liftedTakenForDone:
            "A partition that has lifted its marks says that it has committed them."
        case .decidedYetRefused:
            "A transaction that may have been decided is refused, since its table is gone."
        case .insertReplaces: "An INSERT replaces the item that is there."
        case .updateCreates: "An UPDATE makes the item that is not there."
        case .streamMissesRemote: "Changes that come from other regions do not get into the stream."
        case .streamForgottenByLeader:
            "A new leader learns of the open shard only with the next one."
        case .streamMissesExpiry: "What time to live deletes does not get into the stream."
        case .shardBeginsLate: "The first change of each shard is not read."
        case .logDroppedBeforeShard: "The log is dropped although a shard that is kept needs it."
        case .placeBeforeFunction:
            "A trigger's place goes on record before its function has taken what is before it."
        case .poisonKept: "A batch that always fails is tried again long after its shard is gone."
        case .callWithoutLease: "A leader calls functions although another may lead by now."
        case .callAfterStall:
            "The calls of a turn are made after its commit, however long that took."
        case .openShardLost: "The shard that is open when its table is deleted goes with it."
        case .splitForgetsMark: "A partition closes while a transaction has prepared marks in it."
        case .parentOwnsOn:
            "A closed partition takes writes until its node hears that heirs have its keys."
        case .copyMissesChanges:
            "What changes in a parent while it is copied never reaches its heirs."
        case .heirOvertakesIndex:
            "Heirs feed a global index while their parent still has changes for it."
        case .heirOvertakesTrigger:
            "Heirs call a function while their parent still has changes for it."
        case .parentDropsBacklog:
            "A retired partition is emptied although another region lacks changes of it."
        case .tokensNotInherited: "Heirs are given the items, and not the tokens of transactions."
        case .throttledWriteHappens:
            "A write that takes the last of a table's capacity is made, and called throttled."
        case .throttledChangesDropped:
            "Changes of another region for which there is no capacity are acknowledged."
        case .archiveCursorEarly: "A leader takes changes for archived before the vault has them."
        case .heirsForgetArchive:
            "Heirs begin to archive only when the catalog tells them, after their first writes."
        case .partsCountApart:
            "Each part of a transaction counts from its own commit, not from the decision."
        case .watermarkPassesMarks:
            "An archive is called complete up to now although a transaction is not over."
        case .lateLoadOverwrites: "Items of a load are still taken when the table is in use."
        case .cacheFillOverwritesWrite:
            "A cache stores what a miss has read, although the item was written meanwhile."
        case .cacheLastAnswerWins:
            "Of writes to an item that overlap, a cache keeps the one that is answered last."
        case .cacheStoresRefusedWrite: "A cache stores a put whose condition has failed."
        case .cacheHitRenews: "Each hit lets an entry's time to live begin again."
        case .cacheAnswersStrongReads: "A cache answers strongly consistent reads itself."
        case .cacheMissesGap: "A cache's replica keeps its entries although it has missed changes."
        case .strongReadStaysLocal: "A strong read of a strong table asks no other region."
        case .readJoinsSentFence: "A strong read waits for a fence that had left before it began."
        case .voteLeavesUnrecorded: "A region's voter answers before the region has that on record."
        case .sharedEntryAppliedTwice:
            "A region's next leader applies entries of the shared log again."
        case .resubmittedTooSoon:
            "What a former leader of the shared log has not answered is submitted again at once."
        case .stampFromLeadersClock: "The leader of a shared log stamps by its clock alone."
        case .catalogDissolvesAlone:
            "A region deletes the other two of a strong table without asking the shared log."
        }
    }

    /// Which invariant or checker should catch it, and what it takes to show.
    public var hint: String {
        switch self {
        case .tieByArrival:
            "convergence, ties decided alike; coarse clocks, keys written in two regions"
        case .tombstoneDropped: "no resurrection, convergence; deletes, slow links between regions"
        case .tombstoneDroppedByAge: "convergence; reboots after days, replication that pauses"
        case .stampFromWallClock:
            "stamps rise per item, linearizability; skewed clocks, a leader that changes"
        case .clockKeepsAhead:
            "stamps show what the wall clock shows; wall stamps, clocks that are set back"
        case .backfillOverwrites:
            "stamps rise per item, convergence; a region that joins a table under load"
        case .snapshotWithoutStamps:
            "digests, convergence; logs that are cut short, a replica that fell behind"
        case .replicatorSkips:
            "convergence, nothing lost in transit; streams between regions that break"
        case .gapIgnored:
            "convergence, nothing lost in transit; leaders that change in the other region"
        case .cursorBeforeCommit:
            "convergence, liveness; leaders that lose their majority while changes arrive"
        case .logDroppedBeforeCursor:
            "cursors within the log, liveness; a region cut off for longer than the log is"
        case .windowNotShared:
            "a node has one window to a region; many partitions, replication that pauses"
        case .waitsOnlyGrow: "liveness; a region without a majority for minutes"
        case .conditionOnStaleCopy:
            "linearizability; conditional writes on keys that are contended for"
        case .readWithoutLease: "linearizability; leaders that are cut off or paused, strong reads"
        case .leaseFromArrival:
            "one holder of a lease; leaders to whom nothing comes for a while, and then all of it"
        case .readAfterDemotion: "linearizability; leaders that change, strong reads"
        case .readWhileFilled: "cross-node invariant; lost disks, long logs"
        case .retryAppliedTwice: "linearizability, one version for each write; streams that break"
        case .acknowledgedBeforeCommit: "linearizability; nothing or a leader that is lost"
        case .refusedBeforeCommit:
            "linearizability; keys that are contended for, leaders that are lost"
        case .staleMapAccepted:
            "an active table is never refused; lost disks, nodes behind in the catalog"
        case .voteNotPersisted:
            "votes are on disk, one leader per term; restarts while leaders are elected"
        case .shorterLogElected:
            "leader completeness; replicas that fell behind, leaders that are lost"
        case .logCutPastMatch:
            "acknowledged entries are in the log; streams that break while writes go on"
        case .logCutUnderSnapshot: "liveness; lost disks, short logs, many writes"
        case .copyCountedEarly:
            "requests succeed once all is healed; disks that are lost one after the other"
        case .batchHalfApplied: "digests, convergence; crashes while writes go on"
        case .acknowledgedBeforeSync:
            "acknowledged entries are in the log, leader completeness; power that fails"
        case .segmentDroppedUnflushed: "a log is whole after a crash; crashes while writes go on"
        case .factsLeftBehind: "votes are on disk, a log is whole after a crash; restarts"
        case .movedEntriesLost: "what is in a log can be read; logs that are kept for long"
        case .newSegmentUnsynced: "acknowledged entries are in the log; power that fails"
        case .votesBeforeLearning: "never fewer whole copies; nodes that come and go"
        case .oldCopyDroppedEarly: "never fewer whole copies; nodes that come and go"
        case .demotedBeforePromoted: "never fewer whole copies; nodes that come and go"
        case .staleLeaderRegroups:
            "members follow ever later catalogs; nodes that come and go, single links that are cut"
        case .nameUsedAgain: "an erased replica never returns; nodes that come and go again"
        case .indexEntryLeft:
            "indexes hold what follows from the items; writes that change an index's key"
        case .indexBackfillSkips:
            "indexes hold what follows from the items; an index made under load"
        case .indexRecordedEarly:
            "indexes hold what follows from the items; leaders that are lost, indexes without one"
        case .localEntryLeft: "local indexes follow from the items beside them; nothing more"
        case .snapshotWithoutEntries:
            "local indexes follow from the items beside them; a replica that fell behind"
        case .expiryOfRenewed: "only what has expired is removed; items written while they expire"
        case .namesakeConfirmed:
            "no table hangs in a state that passes; global tables made again under their name"
        case .namesakeFed:
            "no item of a former life; global tables made again under their name, slow links"
        case .replicaUnasked:
            "no table that was gone is back; global tables that are deleted, slow links"
        case .endUnheard: "tables; one that is made again in haste, single links that are cut"
        case .scanEndsWithTable: "tables; one that is deleted again and again, links that stall"
        case .changeHalfMade:
            "the same changes make the same table; settings changed in two regions at once"
        case .unprocessedThoughSent:
            "linearizability: what failed is never seen; silent nodes, leaders that change"
        case .batchPartRepeated:
            "linearizability, one version for each write; nodes that fall silent"
        case .scanSkipsPartition:
            "pages miss nothing that was there; strong scans while leaders change"
        case .emptyPageEndsQuery: "pages miss nothing that was there; filters, small limits"
        case .backwardPageLosesItem:
            "pages miss nothing that was there; backward queries with a limit"
        case .writeIgnoresMark: "serializability; single writes and transactions on the same items"
        case .commitOfAnother:
            "serializability, money; leaders that change while transactions are decided"
        case .decisionUnsaved: "money; messages that are lost, so that others ask what was decided"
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
            "effects that come twice; answers that are lost, requests that are repeated"
        case .readMixesMoments:
            "serializability: a read skew; transactions that move money meanwhile"
        case .liftedTakenForDone: "receipts; tables that are deleted while transactions are decided"
        case .decidedYetRefused: "receipts; tables that are deleted while transactions are decided"
        case .insertReplaces: "linearizability; statements on items that are there"
        case .updateCreates: "linearizability; statements on items that were deleted"
        case .streamMissesRemote: "a stream ends with what the items are; two regions"
        case .streamForgottenByLeader: "a stream ends with what the items are; leaders that change"
        case .streamMissesExpiry: "a stream ends with what the items are; items that expire"
        case .shardBeginsLate: "a stream tells each version; shards that give way"
        case .logDroppedBeforeShard: "a stream can be read; short logs"
        case .placeBeforeFunction:
            "functions get every change; leaders that change while functions are called"
        case .poisonKept: "triggers come to rest; changes that a function never takes"
        case .callWithoutLease:
            "functions are called by leaders in their order; a leader that freezes"
        case .callAfterStall:
            "functions are called by leaders in their order; a leader whose disk is full"
        case .openShardLost: "streams tell of each write; a table that comes and goes"
        case .splitForgetsMark: "transactions are whole; splits beside transactions"
        case .parentOwnsOn: "no write is lost; splits under load"
        case .copyMissesChanges: "no write is lost; splits under load"
        case .heirOvertakesIndex: "indexes follow their table; a split while an index is behind"
        case .heirOvertakesTrigger:
            "functions get an item's changes in order; splits beside triggers"
        case .parentDropsBacklog: "regions converge; a split while replication is held up"
        case .tokensNotInherited: "a transaction happens once; a repetition after a split"
        case .throttledWriteHappens: "a refused write has no effect; little capacity"
        case .throttledChangesDropped: "regions converge; little capacity"
        case .archiveCursorEarly: "the vault reaches now; appends that fail or are torn"
        case .heirsForgetArchive: "a restore has what was acknowledged; splits beside archives"
        case .partsCountApart:
            "a restore has all of a transaction or nothing; transfers beside archives"
        case .watermarkPassesMarks: "a moment is always the same table; transfers while links stall"
        case .lateLoadOverwrites:
            "a write to a restored table stays; requests of a load that come late"
        case .cacheFillOverwritesWrite: "a cache shows what was written through it; busy keys"
        case .cacheLastAnswerWins:
            "a cache shows what was written through it; busy keys, slow links"
        case .cacheStoresRefusedWrite: "no read returns what was refused; conditions"
        case .cacheHitRenews: "staleness within the time to live; writes around the cache"
        case .cacheAnswersStrongReads: "linearizability; writes around the cache"
        case .cacheMissesGap: "replicas agree with the primary; streams that break"
        case .strongReadStaysLocal: "linearizability across regions; busy keys"
        case .readJoinsSentFence: "linearizability across regions; busy keys"
        case .voteLeavesUnrecorded: "regions apply the same; leaders die within regions"
        case .sharedEntryAppliedTwice: "regions apply the same; leaders die within regions"
        case .resubmittedTooSoon: "no write is applied twice; regions are lost"
        case .stampFromLeadersClock:
            "no acknowledged write is lost; skewed clocks, regions are lost"
        case .catalogDissolvesAlone:
            "only one region is told that it keeps the table; two ask at once"
        }
    }
}
