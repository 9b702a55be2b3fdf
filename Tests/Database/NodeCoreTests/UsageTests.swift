import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import Primitives
import Testing

/// A key whose token is its number.
private func key(_ number: UInt64, padding: Int = 0) -> ItemKey {
    let token = withUnsafeBytes(of: number.bigEndian) { Array($0) }
    return ItemKey(trusted: token + [UInt8](repeating: 0, count: 2 + padding))
}

extension HeavyHitterSketch {
    fileprivate mutating func read(_ key: ItemKey, _ weight: UInt64 = 1, of table: UInt64 = 1) {
        self.recordAccess(key, hash: key.token, of: TableID(table), reads: weight, writes: 0)
    }
}

@Suite("The keys that weigh most") struct FrequentKeysTests {
    @Test("10,000 keys are counted exactly, and taking the rankings resets the sketch") func exact()
        throws
    {
        var keys = HeavyHitterSketch(writeWeight: 3)
        for number in 1...10_000 as ClosedRange<UInt64> { keys.read(key(number), number) }
        keys.recordAccess(key(7), hash: 7, of: TableID(1), reads: 0, writes: 4_000)
        keys.read(key(7), of: 2)
        let rankings = keys.takeRankings { _ in 2 }
        try #require(rankings.map(\.table) == [TableID(1), TableID(2)])
        #expect(rankings.map(\.keyCount) == [10_000, 1])
        #expect(rankings.map(\.total) == [50_005_000 + 12_000, 1])
        #expect(rankings[0].counters.map(\.key.token) == [7, 10_000])
        #expect(rankings[0].counters.map(\.error) == [0, 0])
        #expect(rankings.map(\.othersMax) == [9_999, 0])
        #expect(keys.takeRankings { _ in 2 }.isEmpty)
    }

    @Test(
        "beyond the sketch's capacity, counts stay within the error bounds",
        arguments: 1...5 as ClosedRange<UInt64>
    )
    func bounds(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var keys = HeavyHitterSketch(kept: 50, writeWeight: 3)
        var truth: [UInt64: UInt64] = [:]
        for step in 0..<10_000 as Range<UInt64> {
            // The hot ones change half way, so that some were forgotten before.
            let number =
                random.randomBool(1, outOf: 4)
                ? random.next(below: 4) + step / 5_000 * 4 : random.next(below: 3_000)
            let weight = 1 + random.next(below: 8)
            keys.read(key(number), weight)
            truth[number, default: 0] += weight
            try #require(keys.count < 100)
        }
        let total = truth.values.reduce(0, +)
        let ranking = try #require(keys.takeRankings { _ in 100 }.first)
        #expect(ranking.total == total)
        #expect(ranking.counters.prefix(8).map(\.key.token).sorted() == Array(0..<8))
        for counter in ranking.counters {
            let weight = truth.removeValue(forKey: counter.key.token) ?? 0
            #expect((counter.reads...counter.reads + counter.error).contains(weight))
            #expect(counter.error <= total / 50)
        }
        #expect(((truth.values.max() ?? 0)...total / 50).contains(ranking.othersMax))
    }

    @Test("the sketch keeps fewer keys when they are long") func longKeys() {
        var keys = HeavyHitterSketch(kept: 100, writeWeight: 1)
        for number in 0..<1_000 as Range<UInt64> {
            keys.read(key(number, padding: 2_000))
            #expect(keys.count <= 20)
        }
    }
}

@Suite("How requests end") struct RequestLedgerTests {
    private static func operation(_ name: String, _ body: String) throws -> Operation {
        let target = Array("DynamoDB_20120810.\(name)".utf8)
        let bytes = target + body.utf8
        return try OperationDecoder.decode(
            target: 0..<target.count,
            body: target.count..<bytes.count,
            in: bytes
        )
    }

    @Test("an error counts alike whether this node or another has made it") func relayed() throws {
        let get = try Self.operation("GetItem", #"{"TableName":"one","Key":{"k":{"S":"a"}}}"#)
        var (own, relayed) = (RequestMetricsRecorder(), RequestMetricsRecorder())
        for kind in ServiceError.Kind.allCases {
            let error = ServiceError(kind, "why")
            let body = ResponseEncoder.encode(error)
            own.recordOperation(get, outcome: .failure(error), latency: 1)
            relayed.recordOperation(
                get,
                outcome: .relayed(status: UInt16(kind.status), fields: [], body: body),
                latency: 1
            )
        }
        for ledger in [own, relayed] {
            let row = try #require(ledger.rows.first)
            #expect(
                [row.throttled, row.failedConditions, row.conflicts, row.systemErrors] == [
                    3, 1, 1, 2,
                ]
            )
            #expect(ledger.userErrors == UInt64(ServiceError.Kind.allCases.count) - 6)
            #expect(row.latencies.isEmpty)
        }
    }

    @Test("a transaction counts once for each table, and its conflicts by item")
    func transaction() throws {
        let actions = zip(["one", "two", "one"], ["a", "b", "c"]).map {
            #"{"Put":{"TableName":"\#($0)","Item":{"k":{"S":"\#($1)"}}}}"#
        }
        let body = #"{"TransactItems":[\#(actions.joined(separator: ","))]}"#
        let write = try Self.operation("TransactWriteItems", body)
        let (held, refused) = (
            CancellationReason(.transactionConflict), CancellationReason(.throttlingError)
        )
        var ledger = RequestMetricsRecorder()
        ledger.recordOperation(write, outcome: .success(.done, nil), latency: 5)
        ledger.recordOperation(
            write,
            outcome: .failure(.transactionCancelled([held, .none, held])),
            latency: 5
        )
        ledger.recordOperation(
            write,
            outcome: .failure(.transactionCancelled([.none, refused, .none])),
            latency: 5
        )
        #expect(ledger.rows.map(\.table) == ["one", "two"])
        #expect(ledger.rows.map(\.latencies.sum) == [5, 5])
        #expect(ledger.rows.map(\.conflicts) == [2, 0])
        #expect(ledger.rows.map(\.throttled) == [1, 1])
        #expect(ledger.userErrors == 1)
    }
}
