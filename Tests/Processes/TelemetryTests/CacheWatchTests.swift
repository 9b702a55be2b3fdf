import ClusterCommands
import ClusterReports
import CommandKit
import ControlAPI
import Dashboard
import JSON
import Telemetry
import Testing

@Suite("What is seen of caches") struct CacheWatchTests {
    private static let second: UInt64 = 1_000_000_000

    private static func item(_ price: Int) -> JSONValue {
        ["id": ["S": "a"], "name": ["S": "tea"], "price": ["N": .string("\(price)")]]
    }

    /// Without an item it is a large one.
    private static func entry(_ item: JSONValue?, timestamp: JSONValue = "1.0") -> JSONValue {
        var entry: JSONValue = [
            "table": "orders", "key": ["id": ["S": "a"]], "stamp": timestamp, "ageNs": 5,
            "leftNs": .integer(2 * Self.second),
        ]
        entry["item"] = item
        return entry
    }

    private static let newer: JSONValue = ["stamp": "2.1", "region": "eu", "item": item(12)]

    private static func sample(_ entry: JSONValue, _ stored: JSONValue?) -> CacheStalenessSample {
        CacheStalenessSample(
            [entry.filled()],
            stored: [stored.map { $0.filled() as NodeAPI.ItemLookupResponse.Item }],
            again: [entry.filled()]
        )
    }

    @Test func aStaleEntryReportsTheDifferingAttributes() throws {
        let sample = Self.sample(Self.entry(Self.item(10)), Self.newer)
        let entry = try #require(sample.stale.first)
        #expect([entry.key, entry.cached, entry.stored] == ["id=a", "price=10", "price=12"])
        #expect(entry.writtenIn == "eu" && sample.longestLeft == 2 * Self.second)
    }

    @Test func anEntryIsStaleOnlyIfAReadWouldDiffer() {
        let gone: JSONValue = ["item": .null]
        let cases: [(entry: JSONValue, stored: JSONValue?, count: JSONValue)] = [
            (Self.entry(Self.item(10)), ["stamp": "1.0"], 0),
            (Self.entry(Self.item(12)), Self.newer, 0),
            (Self.entry(Self.item(10), timestamp: .null), Self.newer, 1),
            (Self.entry(.null, timestamp: .null), gone, 0),
            (Self.entry(.null, timestamp: .null), Self.newer, 1),
            (Self.entry(Self.item(10)), gone, 1),
            (Self.entry(nil), ["stamp": "2.1"], 1),
            (Self.entry(nil, timestamp: .null), ["stamp": "2.1"], .null),
            (Self.entry(Self.item(10)), nil, .null),
        ]
        for (entry, stored, count) in cases {
            #expect(JSONValue(encoding: Self.sample(entry, stored).message.count) == count)
        }
    }

    @Test func aWriteThatPassesThroughIsNotStale() {
        let old = Self.entry(Self.item(10))
        var (inFlight, younger) = (old, old)
        inFlight["isWritten"] = true
        younger["ageNs"] = 1
        for again in [[inFlight], [younger], [Self.entry(Self.item(12), timestamp: "2.1")], []] {
            let sample = CacheStalenessSample(
                [old.filled()],
                stored: [Self.newer.filled() as NodeAPI.ItemLookupResponse.Item],
                again: again.map { $0.filled() }
            )
            #expect(sample.stale.isEmpty && sample.compared == 0)
        }
    }

    private static func node(_ name: String, pid: Int = 1, uptime: Int = 1, hits: Int) -> JSONValue
    {
        let row: JSONValue = [
            "name": "orders", "itemHits": .integer(hits), "itemMisses": 1,
            "savedHalfUnits": .integer(hits),
        ]
        return [
            "name": .string(name), "pid": .integer(pid), "state": "ready",
            "status": ["role": "replica", "uptimeNs": .integer(uptime), "tables": [row]],
        ]
    }

    private static let silent: JSONValue = [
        "name": "b", "pid": 1, "state": "silent", "status": .null,
    ]

    private static func report(_ nodes: JSONValue..., primary: JSONValue = "a") -> CacheReport {
        let json: JSONValue = [
            "name": "cache", "region": "us", "primary": primary, "nodes": .array(nodes),
        ]
        return json.filled()
    }

    @Test func anUnresponsiveNodeMakesTotalsIncomplete() {
        let report = Self.report(Self.node("a", hits: 3), Self.silent)
        #expect(report.totals?.base.hits == 3 && report.totals?.extra.isWhole == false)
        #expect(Self.report(Self.silent).totals == nil)
        var ledger = CacheCounterTracker()
        ledger.recordReports([report], now: 0)
        #expect(ledger.recentHitsAndMisses(of: report) == nil)
        let cluster = SupervisorAPI.DaxUsage.Cluster(report, .init { $0.totals = report.totals })
        let text = CacheView(.init { $0.clusters = [cluster] }, .plain).text
        for words in ["75 %", "counters are missing for b", "stale: unknown"] {
            #expect(text.firstRange(of: words) != nil)
        }
    }

    @Test func savingsOutlastARestartAndCountOnce() {
        var ledger = CacheCounterTracker()
        let nodes = [
            Self.node("b", uptime: 5, hits: 10), Self.node("b", uptime: 4, hits: 8), Self.silent,
            Self.node("b", uptime: 7, hits: 12), Self.node("b", pid: 2, hits: 20),
        ]
        for node in nodes { ledger.recordReports([Self.report(node)], now: Self.second) }
        let (savings, ended) = ledger.drainReadCapacitySavings()
        #expect(savings.map(\.halfUnits) == [32] && ended == ["b"])
        let again = ledger.drainReadCapacitySavings()
        #expect(again.savings.isEmpty)
        let last = Self.report(nodes[4])
        #expect(ledger.recentHitsAndMisses(of: last)?.hits == 32)
        ledger.recordReports([last], now: 11 * Self.second)
        #expect(ledger.recentHitsAndMisses(of: last)?.hits == 0)
    }

    @Test func theNodeThatServesIsSampled() {
        var ledger = CacheCounterTracker()
        let report = Self.report(Self.node("a", hits: 1), Self.node("b", hits: 9))
        ledger.recordReports([report], now: 0)
        #expect(ledger.busiestNode(of: report) == "b")
        #expect(ledger.busiestNode(of: Self.report(Self.node("a", hits: 1), Self.silent)) == "a")
        ledger.recordReports([report], now: 11 * Self.second)
        #expect(ledger.busiestNode(of: report) == "a")
        var full = Self.node("c", hits: 0)
        full["status"]?["items"] = 1
        let restarted = Self.report(Self.node("a", pid: 2, hits: 5), full)
        ledger.recordReports([restarted], now: 12 * Self.second)
        #expect(ledger.busiestNode(of: restarted) == "c")
    }

    @Test func cacheEventsAreRateLimitedAndSkipUnknownSamples() {
        let old = Self.entry(Self.item(10))
        let (stale, blind) = (Self.sample(old, Self.newer), Self.sample(old, nil))
        let fresh = Self.sample(old, ["stamp": "1.0"])
        typealias Look = (
            primary: JSONValue, sample: CacheStalenessSample?, at: UInt64, [TimelineEvent.Kind]
        )
        let looks: [Look] = [
            ("a", fresh, 0, []), ("a", stale, 1, [.cache]), ("a", stale, 2, []),
            ("a", blind, 3, []), (.null, nil, 4, []), ("b", fresh, 5, [.node, .heal]),
            ("b", stale, 6, []), ("b", stale, 11, [.cache]),
        ]
        var news = CacheEventDetector()
        for (primary, sample, at, kinds) in looks {
            let told = news.detectEvents(
                in: Self.report(primary: primary),
                sample: sample,
                now: at * Self.second
            )
            #expect(told.map(\.kind) == kinds)
        }
    }
}
