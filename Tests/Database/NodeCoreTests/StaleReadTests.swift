import DataModel
import DynamoAPI
import NodeCore
import Primitives
import RaftGroups
import RequestFaults
import Simulation
import Testing

@Suite("Stale reads") struct StaleReadTests {
    private static let get = Requests.get("music", Requests.key("a", 0), isConsistent: false)

    private static func query(_ index: String?, limit: Int? = nil, isForward: Bool = true)
        -> DynamoAPI.Operation
    {
        let isGlobal = index == "global"
        var query = QueryRequest(
            table: "music",
            keyCondition: Array((isGlobal ? "v = :k" : "p = :k").utf8)
        )
        let key: AttributeValue = isGlobal ? .number(DecimalNumber(1)) : .string(Array("a".utf8))
        query.bindings = .init(values: [.init(placeholder: Array(":k".utf8), value: key)])
        (query.index, query.limit, query.scansForward) = (index, limit, isForward)
        return .query(query)
    }

    private static func scan(_ change: (inout ScanRequest) -> Void) -> DynamoAPI.Operation {
        var scan = ScanRequest(table: "music")
        change(&scan)
        return .scan(scan)
    }

    private static let reads: [DynamoAPI.Operation] = [
        get,
        .batchGetItem(
            .init(tables: [
                .init(table: "music", keys: ["a", "b", "c"].map { Requests.key($0, 1) })
            ])
        ),
        query(nil), query(nil, limit: 1, isForward: false), query("global"),
        query("local", limit: 2), query("local", limit: 2, isForward: false),
        scan { _ in }, scan { $0.limit = 3 }, scan { $0.index = "global" },
        scan { $0.select = .count }, scan { $0.projection = Array("p, s".utf8) },
        scan { $0.exclusiveStartKey = Requests.key("a", 0) },
        scan {
            $0.filter = Array("v = :v".utf8)
            $0.bindings = .init(values: [
                .init(placeholder: Array(":v".utf8), value: .number(DecimalNumber(2)))
            ])
        },
    ]

    /// What a client sees of a response.
    private func result(_ outcome: Outcome) -> [[UInt8]] {
        switch outcome.response {
        case .getItem(let found): found.item.map { [$0.bytes] } ?? []
        case .batchGetItem(let batch):
            batch.results[0].items.map(\.bytes).sorted { $0.lexicographicallyPrecedes($1) }
        case .page(let page): page.items?.map(\.bytes) ?? Array(repeating: [], count: page.count)
        default: [Array("\(outcome)".utf8)]
        }
    }

    @Test(
        "every kind of read returns its previous result",
        arguments: [(1, true), (5, true), (3, false)]
    )
    func previousResult(nodes: Int, isImmediate: Bool) {
        let stepped = SteppedCluster(nodes: nodes, partitions: 4, isImmediate: isImmediate)
        var random = SplitMix64(seed: UInt64(nodes))
        var current = Self.reads.map { _ in [[UInt8]]() }
        var previous = Self.reads.map { _ in [[UInt8]]?.none }
        for step in 0..<40 {
            let (name, sort) = (
                ["a", "a", "b", "c"][Int(random.next(below: 4))], Int(random.next(below: 3))
            )
            let write =
                random.next(below: 4) == 0
                ? Requests.delete("music", Requests.key(name, sort))
                : Requests.put(
                    "music",
                    Requests.item(name, sort, value: Int(random.next(below: 3)))
                )
            stepped.cluster.insist(write, of: 0)
            stepped.cluster.run(for: .milliseconds(isImmediate ? 1 : 200))
            for (place, read) in Self.reads.enumerated() {
                let node = (step + place) % nodes
                let fresh = self.result(stepped.cluster.insist(read, of: node))
                if fresh != current[place] {
                    (previous[place], current[place]) = (current[place], fresh)
                }
                let (outcome, isStale) = stepped.read(read, .staleRead, at: node)
                #expect(
                    self.result(outcome) == previous[place] ?? fresh,
                    "step \(step), read \(place)"
                )
                #expect(isStale == (previous[place] != nil), "step \(step), read \(place)")
            }
        }
        #expect(stepped.cluster.violations == [])
    }

    @Test("consistent reads are never stale, and stale-index affects only global indexes")
    func exemptions() {
        let stepped = SteppedCluster()
        stepped.put("a", 1)
        let consistent = [
            Requests.get("music", Requests.key("a", 0)), Requests.query("music", "a"),
        ]
        let cases =
            consistent.map { ($0, RequestFaultEffect.staleRead) }
            + [Self.get, Self.query(nil), Self.query("local")].map { ($0, .staleIndex) }
        for (read, effect) in cases {
            let (outcome, isStale) = stepped.read(read, effect, at: 0)
            #expect(self.result(outcome) == [Requests.item("a", 0, value: 1).bytes] && !isStale)
        }
        let (outcome, isStale) = stepped.read(Self.query("global"), .staleIndex, at: 0)
        #expect(outcome.page?.items == [] && isStale)
    }

    @Test("a version that is older than the log is known until its node restarts") func oldVersion()
    {
        let stepped = SteppedCluster()
        stepped.put("a", 1)
        for batch in 0..<90 {
            let items = (0..<25).map { Requests.item("b", 25 * batch + $0, value: 0) }
            stepped.cluster.insist(Requests.write("music", items.map { .put($0) }), of: 0)
        }
        #expect(!stepped.read(Self.get, .staleRead, at: 0).isStale)
        stepped.put("a", 2)
        #expect(stepped.read(Self.get, .staleRead, at: 0).outcome.item?.value == 1)
        stepped.cluster.crashNode(0)
        stepped.cluster.startNode(0)
        stepped.cluster.run(for: .seconds(3))
        let (outcome, isStale) = stepped.read(Self.get, .staleRead, at: 0)
        #expect(outcome.item?.value == 2 && !isStale)
    }

    @Test("a stale read does not advance a paused index") func pausedIndex() {
        let stepped = SteppedCluster()
        stepped.put("a", 1)
        stepped.send(.pauseFeeds(ChangeFeedPauses(indexes: [.init(table: "music", index: nil)])))
        for value in 2...3 { stepped.put("a", value) }
        let (outcome, isStale) = stepped.read(Self.scan { $0.index = "global" }, .staleIndex, at: 0)
        #expect(outcome.page?.items?.map(\.value) == [1] && isStale)
    }
}
