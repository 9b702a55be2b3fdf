import ExperimentMetrics
import History
import Primitives
import Testing

/// A trap in a meter would stop a cluster, whose clients can send anything at any time.
@Suite("The measurement of arbitrary traffic") struct ArbitraryWindowTests {
    private struct Draw {
        var random: SplitMix64
        var window = TrafficWindow(start: 0)

        mutating func below(_ limit: Int) -> Int { Int(self.random.next(below: UInt64(limit))) }
        mutating func time() -> HistoryTime { 5 * second + self.random.next(below: 20 * second) }

        mutating func item() -> ObservedRequest.Item {
            let (key, table) = (self.below(4), ["shop", "shop", "gone", ""][self.below(4)])
            return .init(
                key: self.window.names.internKey("k#\(key)", table: table),
                hash: self.below(10) == 0 ? nil : UInt64(key + 10 * table.count),
                operation: OperationKind.allCases[self.below(4)]
            )
        }

        mutating func subject() -> ObservedRequest.Subject {
            switch self.below(6) {
            case 0: return .batch([self.item(), self.item()])
            case 1: return .transaction([self.item(), self.item()])
            case 2:
                let table = self.window.names.internTable("shop")
                let types = self.window.names.internString("S")
                return .page(
                    .init(id: 0, client: 0, region: 0, table: table, keyTypes: types, time: 0)
                )
            default: return .item(self.item())
            }
        }

        mutating func request(at start: HistoryTime, successPercent: Int) -> ObservedRequest {
            let errors = ["ThrottlingException", "ConditionalCheckFailedException", "Unknown"]
            let error = self.window.names.internString(errors[self.below(3)])
            let failures: [ObservedRequest.Result] = [
                .rejected(error: error), .failed(error: error), .unanswered,
            ]
            let result = self.below(100) < successPercent ? .succeeded : failures[self.below(3)]
            let duration = [0, 1_000_000, 3 * second][self.below(20) / 9]
            let end = result == .unanswered && self.below(2) == 0 ? .max : start + duration
            let region = RegionRank(self.below(3))
            return .init(self.subject(), in: region, from: start, until: end, result: result)
        }

        /// Adds a version of each item, and some of its arrivals.
        mutating func addVersions(of request: ObservedRequest) {
            for item in request.items where item.operation.isWrite {
                for region in 0...1 where self.below(8) > 0 {
                    let isOwn = region == request.region
                    let version = ReplicaTraceRecord.Version(
                        time: isOwn ? request.start : self.time(),
                        key: item.hash ?? 0,
                        proposedAt: isOwn ? request.start : nil,
                        timestamp: .init(request.start, request.region),
                        decision: ApplyDecision.allCases[self.below(5) / 2]
                    )
                    let node = TrafficWindow.Node(index: UInt16(region), region: UInt8(region))
                    self.window.add(.version(version), of: node)
                }
            }
        }

        mutating func cause(_ number: Int) -> Outage {
            let kinds = RecordedFault.Kind.allCases
            var fault = RecordedFault(
                kinds[self.below(kinds.count)],
                nodes: ["east-a"],
                wholeRegions: self.below(2) == 0 ? ["east"] : [],
                in: GeneratedOutage.regions
            )
            fault.shape = [nil, .dead, .cut][self.below(3)]
            let from = self.time()
            let until = self.below(3) == 0 ? nil : from + self.random.next(below: 9 * second)
            return Outage(name: "f\(number)", text: "", fault: fault, from: from, until: until)
        }
    }

    @Test func everyReadingHasOrderedBounds() {
        for seed in 1...400 as ClosedRange<UInt64> {
            var draw = Draw(random: SplitMix64(seed: seed))
            let (count, successPercent) = (
                [0, 1, 5, 300][draw.below(4)], [0, 70, 100][draw.below(3)]
            )
            for start in (0..<count).map({ _ in draw.time() }).sorted() {
                let request = draw.request(at: start, successPercent: successPercent)
                draw.window.add(finished: [request], waiting: [], until: 30 * second)
                draw.addVersions(of: request)
            }
            if draw.below(5) == 0 { draw.window.markIncomplete(until: draw.time()) }
            let causes = (0...draw.below(3)).map { draw.cause($0) }.sorted { $0.from < $1.from }
            var setting = OutageSetting(GeneratedOutage.cluster(), causes: causes)
            setting.cluster.tables[0].isStrong = draw.below(4) == 0
            if draw.below(4) == 0 { setting.cluster.formerRegions = ["west"] }
            if draw.below(4) == 0 { setting.calmSince = draw.time() }
            let result = OutageMeasurement(draw.window, until: draw.time(), setting: setting)
            for case .between(let low, let high, _) in result.readings {
                #expect(low <= high, "seed \(seed)")
            }
            #expect(result.requestCount <= count, "seed \(seed)")
            let whole = WindowHistory(whole: draw.window, cluster: setting.cluster)
            #expect(whole.log.explainConflicts([], names: whole.names).unmatched.isEmpty)
        }
    }
}
