import ExperimentMetrics
import History
import Testing

/// Two regions that write during a partition, which heals in ``Partition/causes()``.
private struct Partition {
    private(set) var record = Record()
    private var pending: [(name: String, key: String, timestamp: HistoryTimestamp)] = []
    private var now: UInt64 = 10

    @discardableResult
    mutating func write(
        _ key: String,
        in region: RegionRank,
        update: String? = nil,
        condition: String? = nil,
        effect: IncrementOrAppend? = nil,
        digest: UInt64? = nil
    ) -> HistoryTimestamp {
        self.now += 10
        let (name, place) = ("w\(self.now)", self.record.history.events.count)
        let timestamp = self.record.ask(
            name,
            key: key,
            in: region,
            at: self.now,
            isUpdate: update != nil
        )
        if case .invoke(var invocation) = self.record.history.events[place] {
            let api = update == nil ? "PutItem" : "UpdateItem"
            var request = WriteRequest(api: self.record.history.names.internString(api))
            request.update = update.map { self.record.history.names.internString($0) }
            request.condition = condition.map { self.record.history.names.internString($0) }
            (request.effect, request.digest) = (effect, digest)
            invocation.request = request
            self.record.history.events[place] = .invoke(invocation)
        }
        self.record.apply(name, timestamp, key: key, in: region, at: self.now + 1)
        self.pending.append((name, key, timestamp))
        return timestamp
    }

    mutating func read(_ key: String, in region: RegionRank) {
        self.now += 10
        self.record.ask(key: key, in: region, at: self.now)
    }

    mutating func heal() {
        for (name, key, timestamp) in self.pending {
            self.now += 10
            self.record.apply(name, timestamp, key: key, in: 1 - timestamp.region, at: self.now)
        }
        self.pending = []
    }

    mutating func causes() throws -> [String] {
        self.heal()
        return try self.record.measures().lossCauses().map {
            "\($0.reason.kind.severity) \($0.text)"
        }
    }
}

@Suite struct LossCauseTests {
    @Test(arguments: [
        (["stock#apple"], "stock#*"),
        (["email#a@x.com", "email#b.c@y.org"], "email#*"),
        (["user#12#profile", "user#7#profile"], "user#*#profile"),
        (["TENANT#acme#ORDER#1", "TENANT#bcme#ORDER#2"], "TENANT#*#ORDER#*"),
        (["log#2026-01-02T10:00:00Z"], "log#*"),
        (["2026-01-02T10:00:00Z"], "*"),
        (["deadbeef-1c2d-4e5f-8a9b-0c1d2e3f4a5b"], "*"),
        (["user-17", "user-a4"], "user-*"),
        (["order1", "order22"], "order*"),
        (["ann", "anna", "bob"], "*"),
        (["page"], "page"),
        (["cart#1|META", "cart#2|META"], "cart#*|META"),
        (["a#", "a#b#c"], "a#*"),
        (["größe", "grün"], "*"),
    ])
    func keysHaveAPattern(keys: [String], pattern: String) {
        #expect(KeyPatternInference.inferPattern(of: keys) == pattern)
    }

    @Test func lossesAreGroupedWithTheMostSeriousFirst() throws {
        var partition = Partition()
        for region: RegionRank in [0, 1] {
            for number in 1...9 { partition.write("cache#\(number)", in: region, digest: 7) }
            for number in 1...8 {
                partition.write("cart#\(number)", in: region, digest: UInt64(region))
            }
            for name in ["ann", "bob", "cy"] {
                partition.write(
                    "email#\(name)",
                    in: region,
                    condition: "attribute_not_exists(pk)",
                    digest: 7
                )
            }
            for key in ["stock#1", "stock#1", "stock#1", "stock#2"] {
                partition.write(
                    key,
                    in: region,
                    update: "ADD qty :n",
                    condition: "qty >= :m",
                    effect: .increment
                )
            }
        }
        #expect(
            try partition.causes() == [
                "loss stock#*: UpdateItem ADD lost 4 increments",
                "loss email#*: attribute_not_exists passed in both regions 3 times",
                "loss cart#*: PutItem lost 8 writes",
                "harmless cache#*: both regions wrote the same value 9 times",
            ]
        )
    }

    @Test func aConditionCountsAlthoughItsWriteWasReplacedLocally() throws {
        var partition = Partition()
        for region: RegionRank in [0, 1] {
            partition.write("lock", in: region, condition: "attribute_not_exists(pk)")
            partition.write("lock", in: region, digest: 1)
        }
        #expect(
            try partition.causes().first
                == "loss lock: attribute_not_exists passed in both regions once"
        )
    }

    @Test func aConditionMustPassInBothRegionsOnTheSameVersion() throws {
        var partition = Partition()
        for region: RegionRank in [0, 1] {
            partition.write("doc", in: region, condition: "version = :v")
            partition.heal()
        }
        #expect(try partition.causes() == [])
        partition.write("doc", in: 0, condition: "version = :v")
        partition.write("doc", in: 1)
        #expect(try partition.causes() == ["loss doc: PutItem lost 1 write"])
    }

    @Test func equalValuesThatFollowReadsAreNotCalledHarmless() throws {
        var partition = Partition()
        for region: RegionRank in [0, 1] {
            partition.read("counter", in: region)
            partition.write("counter", in: region, digest: 6)
        }
        #expect(
            try partition.causes().map { $0.prefix(34) } == ["unknown counter: both regions read"]
        )
    }

    @Test func aHistoryWithoutRequestsNamesNoOperation() throws {
        var record = Record()
        let timestamps = [
            record.ask("a", in: 0, at: 10, isUpdate: true), record.ask("b", in: 1, at: 20),
        ]
        for region: RegionRank in [0, 1] {
            let name = region == 0 ? "a" : "b"
            record.apply(name, timestamps[Int(region)], in: region, at: 11 + 10 * UInt64(region))
            record.apply(name, timestamps[Int(region)], in: 1 - region, at: 50)
        }
        #expect(try record.measures().lossCauses().map(\.text) == ["k: lost 1 update"])
    }

    @Test func onlyRecordedLedgerEntriesAreExplained() throws {
        var partition = Partition()
        partition.write("b|a", in: 0, update: "ADD n :n", effect: .increment)
        let loser = partition.write("b|a", in: 0, update: "ADD n :n", effect: .increment)
        partition.write("b|a", in: 1)
        partition.heal()
        let history = partition.record.history
        var log = ExperimentRunLog(host: .gateway)
        for event in history.events { try log.addEvent(event, names: history.names) }
        let entries = [("c2", loser), ("c1", HistoryTimestamp(1, 0))].map { conflict in
            var entry = ExplainedWriteLoss(table: "t", key: "a|b", .write)
            entry.conflict = conflict
            return entry
        }
        let (recorded, unmatched, discarded) = log.explainConflicts(entries, names: history.names)
        #expect(recorded.map(\.reason.kind) == [.increment, .increment])
        #expect(recorded.map { $0.conflict?.id } == ["c2", "c2"])
        #expect(discarded.value == 2 && discarded.caveat != nil)
        #expect(unmatched.map { $0.conflict?.id } == ["c1"])
    }

    @Test func aWriteInFlightAtAKillLosesWithTheAcknowledgedOnes() throws {
        var partition = Partition()
        partition.write("k", in: 0, update: "ADD n :n", effect: .increment)
        let loser = partition.write("k", in: 0, update: "ADD n :n", effect: .increment)
        partition.write("k", in: 1)
        partition.heal()
        let history = partition.record.history
        var log = ExperimentRunLog(host: .gateway)
        for event in history.events {
            if case .ok(let completion) = event, completion.timestamp == loser { continue }
            if case .apply(let application) = event, application.timestamp == loser { continue }
            try log.addEvent(event, names: history.names)
        }
        var entry = ExplainedWriteLoss(table: "t", key: "k", .write)
        entry.conflict = ("c1", loser)
        let (recorded, unmatched, _) = log.explainConflicts([entry], names: history.names)
        #expect(recorded.map(\.reason.kind) == [.increment] && unmatched.isEmpty)
    }
}
