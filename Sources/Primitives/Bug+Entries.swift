/// The words for each mistake.
extension Bug {
    var entry: Entry { Self.entries[Int(self.rawValue)] }

    struct Entry {
        let name: String
        let summary: String
        let hint: String

        init(_ name: String, _ summary: String, _ hint: String) {
            self.name = name
            self.summary = summary
            self.hint = hint
        }
    }

    /// In the order of the cases.
    private static let entries = [
        Entry(
            "tie-by-arrival",
            "Of two versions with the same time the one that arrives last wins.",
            "convergence, ties decided alike; coarse clocks, keys written in two regions"
        ),
        Entry(
            "tombstone-dropped",
            "A delete in a global table leaves no tombstone behind.",
            "no resurrection, convergence; deletes, slow links between regions"
        ),
        Entry(
            "tombstone-dropped-by-age",
            "A tombstone is dropped after a day, while older writes of another region still wait.",
            "convergence; reboots after days, replication that pauses"
        ),
        Entry(
            "stamp-from-wall-clock",
            "A write's stamp is the node's wall clock and not its hybrid clock.",
            "stamps rise per item, linearizability; skewed clocks, a leader that changes"
        ),
        Entry(
            "clock-keeps-ahead",
            "With wall stamps a clock that was ahead counts on from there once it is right again.",
            "stamps show what the wall clock shows; wall stamps, clocks that are set back"
        ),
        Entry(
            "backfill-overwrites",
            "A backfilled item replaces what is stored, even if that is newer.",
            "stamps rise per item, convergence; a region that joins a table under load"
        ),
        Entry(
            "snapshot-without-stamps",
            "A snapshot carries items without the stamps of their versions.",
            "digests, convergence; logs that are cut short, a replica that fell behind"
        ),
        Entry(
            "replicator-skips",
            "After a reconnect the first batch to a region is taken for sent.",
            "convergence, nothing lost in transit; streams between regions that break"
        ),
        Entry(
            "gap-ignored",
            "A batch that does not follow what came before is taken in all the same.",
            "convergence, nothing lost in transit; leaders that change in the other region"
        ),
        Entry(
            "cursor-before-commit",
            "A region acknowledges changes before they are committed and synced there.",
            "convergence, liveness; leaders that lose their majority while changes arrive"
        ),
        Entry(
            "log-dropped-before-cursor",
            "The log is truncated without regard to regions that still need it.",
            "cursors within the log, liveness; a region cut off for longer than the log is"
        ),
        Entry(
            "window-not-shared",
            "Each partition sends to a region as if the stream there were its own.",
            "a node has one window to a region; many partitions, replication that pauses"
        ),
        Entry(
            "waits-only-grow",
            "A sender waits longer and longer for a region that says it has no leader.",
            "liveness; a region without a majority for minutes"
        ),
        Entry(
            "condition-on-stale-copy",
            "A condition is checked against the applied item, not the latest one.",
            "linearizability; conditional writes on keys that are contended for"
        ),
        Entry(
            "read-without-lease",
            "A leader answers strong reads without the promise of a majority.",
            "linearizability; leaders that are cut off or paused, strong reads"
        ),
        Entry(
            "lease-from-arrival",
            "A lease counts from when its promise arrives, however old that is.",
            "one holder of a lease; leaders to whom nothing comes for a while, and then all of it"
        ),
        Entry(
            "read-after-demotion",
            "A replica that has led once goes on answering strong reads.",
            "linearizability; leaders that change, strong reads"
        ),
        Entry(
            "read-while-filled",
            "A replica that replaces a lost disk answers reads from the part that it has so far.",
            "cross-node invariant; lost disks, long logs"
        ),
        Entry(
            "retry-applied-twice",
            "A write whose outcome is unknown is handed to a leader again.",
            "linearizability, one version for each write; streams that break"
        ),
        Entry(
            "acknowledged-before-commit",
            "A write is acknowledged as soon as the leader has proposed it.",
            "linearizability; nothing or a leader that is lost"
        ),
        Entry(
            "refused-before-commit",
            "A condition is called failed by a write that is not committed yet.",
            "linearizability; keys that are contended for, leaders that are lost"
        ),
        Entry(
            "stale-map-accepted",
            "A node trusts its copy of the catalog and refuses tables unknown to it.",
            "an active table is never refused; lost disks, nodes behind in the catalog"
        ),
        Entry(
            "vote-not-persisted",
            "A replica forgets in a restart what it voted for.",
            "votes are on disk, one leader per term; restarts while leaders are elected"
        ),
        Entry(
            "shorter-log-elected",
            "A vote is given to a candidate that lacks entries of the voter's log.",
            "leader completeness; replicas that fell behind, leaders that are lost"
        ),
        Entry(
            "log-cut-past-match",
            "A follower cuts its log behind every append, conflict or not.",
            "acknowledged entries are in the log; streams that break while writes go on"
        ),
        Entry(
            "log-cut-under-snapshot",
            "What is written while a snapshot is on its way is not kept for its receiver.",
            "liveness; lost disks, short logs, many writes"
        ),
        Entry(
            "copy-counted-early",
            "A copy that is still being refilled counts when the next disk may be lost.",
            "requests succeed once all is healed; disks that are lost one after the other"
        ),
        Entry(
            "batch-half-applied",
            "A crash leaves half of a turn's batch on the disk.",
            "digests, convergence; crashes while writes go on"
        ),
        Entry(
            "acknowledged-before-sync",
            "Appends and votes are acknowledged before the disk has synced them.",
            "acknowledged entries are in the log, leader completeness; power that fails"
        ),
        Entry(
            "segment-dropped-unflushed",
            "The journal is cut short before its items are on disk.",
            "a log is whole after a crash; crashes while writes go on"
        ),
        Entry(
            "facts-left-behind",
            "A new segment of the journal begins without the votes of those before.",
            "votes are on disk, a log is whole after a crash; restarts"
        ),
        Entry(
            "moved-entries-lost",
            "A segment of the journal is given up before its last entries are elsewhere.",
            "what is in a log can be read; logs that are kept for long"
        ),
        Entry(
            "new-segment-unsynced",
            "Turns are synced once their segment of the journal is half full.",
            "acknowledged entries are in the log; power that fails"
        ),
        Entry(
            "votes-before-learning",
            "A replica that moves to a node is made a voter before it holds anything.",
            "never fewer whole copies; nodes that come and go"
        ),
        Entry(
            "old-copy-dropped-early",
            "A move counts as done, and the old copy is erased, while the new one still learns.",
            "never fewer whole copies; nodes that come and go"
        ),
        Entry(
            "demoted-before-promoted",
            "The replica that leaves gives up its vote before the one that arrives has one.",
            "never fewer whole copies; nodes that come and go"
        ),
        Entry(
            "stale-leader-regroups",
            "A leader whose copy of the catalog is late takes back what its predecessor moved.",
            "members follow ever later catalogs; nodes that come and go, single links that are cut"
        ),
        Entry(
            "name-used-again",
            "A replica that returns to a node has the name of the one that was erased there.",
            "an erased replica never returns; nodes that come and go again"
        ),
        Entry(
            "index-entry-left",
            "An item that moves in an index leaves its former entry behind.",
            "indexes hold what follows from the items; writes that change an index's key"
        ),
        Entry(
            "index-backfill-skips",
            "What changes while an index is backfilled is taken for a part of the backfill.",
            "indexes hold what follows from the items; an index made under load"
        ),
        Entry(
            "index-recorded-early",
            "How far an index is goes on record as soon as a batch leaves for it.",
            "indexes hold what follows from the items; leaders that are lost, indexes without one"
        ),
        Entry(
            "local-entry-left",
            "An item that moves in a local index leaves its former entry behind.",
            "local indexes follow from the items beside them; nothing more"
        ),
        Entry(
            "snapshot-without-entries",
            "A snapshot leaves out the entries of local indexes.",
            "local indexes follow from the items beside them; a replica that fell behind"
        ),
        Entry(
            "expiry-of-renewed",
            "An item that was found expired is deleted although it was renewed since.",
            "only what has expired is removed; items written while they expire"
        ),
        Entry(
            "namesake-confirmed",
            "What regions confirmed of a table counts for a later one of its name.",
            "no table hangs in a state that passes; global tables made again under their name"
        ),
        Entry(
            "namesake-fed",
            "Changes that arrive late go to whatever table has the name by now.",
            "no item of a former life; global tables made again under their name, slow links"
        ),
        Entry(
            "replica-unasked",
            "A region makes a replica for whoever tells it of one, however late.",
            "no table that was gone is back; global tables that are deleted, slow links"
        ),
        Entry(
            "end-unheard",
            "A leader whose copy of the catalog is late goes on writing to a deleted table.",
            "tables; one that is made again in haste, single links that are cut"
        ),
        Entry(
            "scan-ends-with-table",
            "A scan whose table is deleted half way calls what it has read complete.",
            "tables; one that is deleted again and again, links that stall"
        ),
        Entry(
            "change-half-made",
            "Of a change of a table that another one overtook, the settings are made.",
            "the same changes make the same table; settings changed in two regions at once"
        ),
        Entry(
            "unprocessed-though-sent",
            "A part of a batch that was sent and not answered is called unprocessed.",
            "linearizability: what failed is never seen; silent nodes, leaders that change"
        ),
        Entry(
            "batch-part-repeated",
            "A part of a batch of which nobody knows what became is sent to the next leader.",
            "linearizability, one version for each write; nodes that fall silent"
        ),
        Entry(
            "scan-skips-partition",
            "A scan goes on without a partition whose leader has just moved.",
            "pages miss nothing that was there; strong scans while leaders change"
        ),
        Entry(
            "empty-page-ends-query",
            "A page of which the filter leaves nothing is taken for the last one.",
            "pages miss nothing that was there; filters, small limits"
        ),
        Entry(
            "backward-page-loses-item",
            "A backward page leaves out the item at which it ends.",
            "pages miss nothing that was there; backward queries with a limit"
        ),
        Entry(
            "write-ignores-mark",
            "A single write goes ahead on an item that a transaction is about to decide on.",
            "serializability; single writes and transactions on the same items"
        ),
        Entry(
            "commit-of-another",
            "A late commit carries out what another transaction has marked by then.",
            "serializability, money; leaders that change while transactions are decided"
        ),
        Entry(
            "decision-unsaved",
            "The home partition carries a transaction out and keeps no record of the decision.",
            "money; messages that are lost, so that others ask what was decided"
        ),
        Entry(
            "decided-twice",
            "A transaction that was cancelled on record is committed all the same.",
            "serializability, money; coordinators that are paused for seconds"
        ),
        Entry(
            "recovery-decides",
            "Whoever finds an old mark lifts it without asking the transaction's home.",
            "serializability, money; coordinators that die, partitions out of reach"
        ),
        Entry(
            "success-before-commits",
            "The client hears of success before every partition has applied its part.",
            "strict serializability; transactions and strong reads of several partitions"
        ),
        Entry(
            "absent-key-unprotected",
            "A key that a transaction found absent is not marked.",
            "serializability: a write skew; conditions on items that do not exist"
        ),
        Entry(
            "snapshot-without-marks",
            "A snapshot leaves out what transactions have marked.",
            "equal replicas, money; logs that are cut short, replicas that fell behind"
        ),
        Entry(
            "token-forgotten",
            "The use of a client's token is kept in memory only.",
            "effects that come twice; answers that are lost, requests that are repeated"
        ),
        Entry(
            "read-mixes-moments",
            "A transaction reads every partition once and does not look again.",
            "serializability: a read skew; transactions that move money meanwhile"
        ),
        Entry(
            "lifted-taken-for-done",
            "A partition that has lifted its marks says that it has committed them.",
            "receipts; tables that are deleted while transactions are decided"
        ),
        Entry(
            "decided-yet-refused",
            "A transaction that may have been decided is refused, since its table is gone.",
            "receipts; tables that are deleted while transactions are decided"
        ),
        Entry(
            "insert-replaces",
            "An INSERT replaces the item that is there.",
            "linearizability; statements on items that are there"
        ),
        Entry(
            "update-creates",
            "An UPDATE makes the item that is not there.",
            "linearizability; statements on items that were deleted"
        ),
        Entry(
            "stream-misses-remote",
            "Changes that come from other regions do not get into the stream.",
            "a stream ends with what the items are; two regions"
        ),
        Entry(
            "stream-forgotten-by-leader",
            "A new leader learns of the open shard only with the next one.",
            "a stream ends with what the items are; leaders that change"
        ),
        Entry(
            "stream-misses-expiry",
            "What time to live deletes does not get into the stream.",
            "a stream ends with what the items are; items that expire"
        ),
        Entry(
            "shard-begins-late",
            "The first change of each shard is not read.",
            "a stream tells each version; shards that give way"
        ),
        Entry(
            "log-dropped-before-shard",
            "The log is dropped although a shard that is kept needs it.",
            "a stream can be read; short logs"
        ),
        Entry(
            "place-before-function",
            "A trigger's place goes on record before its function has taken what is before it.",
            "functions get every change; leaders that change while functions are called"
        ),
        Entry(
            "poison-kept",
            "A batch that always fails is tried again long after its shard is gone.",
            "triggers come to rest; changes that a function never takes"
        ),
        Entry(
            "call-without-lease",
            "A leader calls functions although another may lead by now.",
            "functions are called by leaders in their order; a leader that freezes"
        ),
        Entry(
            "call-after-stall",
            "The calls of a turn are made after its commit, however long that took.",
            "functions are called by leaders in their order; a leader whose disk is full"
        ),
        Entry(
            "open-shard-lost",
            "The shard that is open when its table is deleted goes with it.",
            "streams tell of each write; a table that comes and goes"
        ),
        Entry(
            "split-forgets-mark",
            "A partition closes while a transaction has prepared marks in it.",
            "transactions are whole; splits beside transactions"
        ),
        Entry(
            "parent-owns-on",
            "A closed partition takes writes until its node hears that heirs have its keys.",
            "no write is lost; splits under load"
        ),
        Entry(
            "copy-misses-changes",
            "What changes in a parent while it is copied never reaches its heirs.",
            "no write is lost; splits under load"
        ),
        Entry(
            "heir-overtakes-index",
            "Heirs feed a global index while their parent still has changes for it.",
            "indexes follow their table; a split while an index is behind"
        ),
        Entry(
            "heir-overtakes-trigger",
            "Heirs call a function while their parent still has changes for it.",
            "functions get an item's changes in order; splits beside triggers"
        ),
        Entry(
            "parent-drops-backlog",
            "A retired partition is emptied although another region lacks changes of it.",
            "regions converge; a split while replication is held up"
        ),
        Entry(
            "tokens-not-inherited",
            "Heirs are given the items, and not the tokens of transactions.",
            "a transaction happens once; a repetition after a split"
        ),
        Entry(
            "throttled-write-happens",
            "A write that takes the last of a table's capacity is made, and called throttled.",
            "a refused write has no effect; little capacity"
        ),
        Entry(
            "throttled-changes-dropped",
            "Changes of another region for which there is no capacity are acknowledged.",
            "regions converge; little capacity"
        ),
        Entry(
            "archive-cursor-early",
            "A leader takes changes for archived before the vault has them.",
            "the vault reaches now; appends that fail or are torn"
        ),
        Entry(
            "heirs-forget-archive",
            "Heirs begin to archive only when the catalog tells them, after their first writes.",
            "a restore has what was acknowledged; splits beside archives"
        ),
        Entry(
            "parts-count-apart",
            "Each part of a transaction counts from its own commit, not from the decision.",
            "a restore has all of a transaction or nothing; transfers beside archives"
        ),
        Entry(
            "watermark-passes-marks",
            "An archive is called complete up to now although a transaction is not over.",
            "a moment is always the same table; transfers while links stall"
        ),
        Entry(
            "late-load-overwrites",
            "Items of a load are still taken when the table is in use.",
            "a write to a restored table stays; requests of a load that come late"
        ),
        Entry(
            "cache-fill-overwrites-write",
            "A cache stores what a miss has read, although the item was written meanwhile.",
            "a cache shows what was written through it; busy keys"
        ),
        Entry(
            "cache-last-answer-wins",
            "Of writes to an item that overlap, a cache keeps the one that is answered last.",
            "a cache shows what was written through it; busy keys, slow links"
        ),
        Entry(
            "cache-stores-refused-write",
            "A cache stores a put whose condition has failed.",
            "no read returns what was refused; conditions"
        ),
        Entry(
            "cache-hit-renews",
            "Each hit lets an entry's time to live begin again.",
            "staleness within the time to live; writes around the cache"
        ),
        Entry(
            "cache-answers-strong-reads",
            "A cache answers strongly consistent reads itself.",
            "linearizability; writes around the cache"
        ),
        Entry(
            "cache-misses-gap",
            "A cache's replica keeps its entries although it has missed changes.",
            "replicas agree with the primary; streams that break"
        ),
        Entry(
            "strong-read-stays-local",
            "A strong read of a strong table asks no other region.",
            "linearizability across regions; busy keys"
        ),
        Entry(
            "read-joins-sent-fence",
            "A strong read waits for a fence that had left before it began.",
            "linearizability across regions; busy keys"
        ),
        Entry(
            "vote-leaves-unrecorded",
            "A region's voter answers before the region has that on record.",
            "regions apply the same; leaders die within regions"
        ),
        Entry(
            "shared-entry-applied-twice",
            "A region's next leader applies entries of the shared log again.",
            "regions apply the same; leaders die within regions"
        ),
        Entry(
            "resubmitted-too-soon",
            "What a former leader of the shared log has not answered is submitted again at once.",
            "no write is applied twice; regions are lost"
        ),
        Entry(
            "stamp-from-leaders-clock",
            "The leader of a shared log stamps by its clock alone.",
            "no acknowledged write is lost; skewed clocks, regions are lost"
        ),
        Entry(
            "catalog-dissolves-alone",
            "A region deletes the other two of a strong table without asking the shared log.",
            "only one region is told that it keeps the table; two ask at once"
        ),
    ]
}
