import ExperimentMetrics
import History
import Primitives
import Testing

/// A service whose health check writes, behind a router that leaves a failed region and returns.
private struct FailoverWithHealthWrites {
    private static let fault: Range<UInt64> = 3_000..<13_000
    private static let away: Range<UInt64> = 4_700..<15_000

    private var record = Record()
    private var calls = RoutedCallLog(service: "api")
    private var nextID: UInt64 = 0

    /// With `skipsOrders`, the second region responds without writing.
    init(seed: UInt64, skipsOrders: Bool) {
        var random = SplitMix64(seed: seed)
        // The checks fall between the calls, so that no call seems to need their writes.
        let phase = 200 * random.next(below: 5) + 50 + random.next(below: 100)
        let end = 16_500 + random.next(below: 1_500)
        let regions = self.record.history.names.regions
        var fault = RecordedFault(
            .regionDown,
            wholeRegions: [regions[0]],
            in: regions.map { .init(name: $0, nodes: []) }
        )
        fault.shape = .errors
        let (from, until) = (Self.fault.lowerBound, Self.fault.upperBound)
        self.record.fault("errors", injected: fault, from: from, until: until)
        for time in stride(from: phase, to: end, by: 1_000) {
            for region in 0...1 {
                let start = time + random.next(below: 40)
                self.put("health#\(region)", attributes: 1, in: region, at: start)
            }
        }
        for time in stride(from: 10, to: end, by: 200) {
            // One customer returns later than the others.
            let region = Self.away.contains(time) || time == 15_410 ? 1 : 0
            let isSkipped = skipsOrders && region == 1
            let isServed =
                isSkipped || self.put("order#\(time)", attributes: 2, in: region, at: time + 2)
            let call = RoutedCall(
                span: HistoryInterval(Record.ms(time), Record.ms(time + 10)),
                method: "PUT",
                path: "/orders/\(time)",
                region: regions[region],
                status: isServed ? 201 : 503,
                outcome: .responded
            )
            _ = self.calls.append(call)
        }
        self.record.observation.routedCalls = self.calls
        self.record.observation.until = Record.ms(end)
        self.record.observation.ending = .complete
    }

    @discardableResult
    private mutating func put(_ key: String, attributes: UInt64, in region: Int, at time: UInt64)
        -> Bool
    {
        self.nextID += 1
        var names = self.record.history.names
        var invocation = OperationInvocation(
            id: self.nextID,
            client: UInt32(self.nextID),
            region: RegionRank(region),
            operation: .put,
            key: names.internKey(key, table: "shop"),
            write: names.internWrite("\(self.nextID)"),
            time: Record.ms(time)
        )
        invocation.caller = names.internString("api@\(names.regions[region])")
        invocation.request = WriteRequest(api: names.internString("PutItem"))
        invocation.request?.attributes = attributes
        let (error, end) = (names.internString("InternalServerError"), Record.ms(time + 2))
        let isServed = region == 1 || !Self.fault.contains(time)
        self.record.history.names = names
        self.record.history.append(.invoke(invocation))
        self.record.history.append(
            isServed
                ? .ok(.init(id: self.nextID, time: end))
                : .fail(.init(id: self.nextID, error: error, time: end))
        )
        return isServed
    }

    func rto() throws -> UInt64? {
        try self.record.measures().measureMetric(MetricSelector(.rto)).value
    }
}

@Suite("Health checks that write") struct HealthWriteTests {
    @Test func theChecksOfARegionWithoutCustomersAreNoDowntime() throws {
        for seed in 1...100 as ClosedRange<UInt64> {
            let rto = try FailoverWithHealthWrites(seed: seed, skipsOrders: false).rto()
            #expect(rto ?? .max < Record.ms(5_000), "seed \(seed)")
        }
    }

    @Test func theyDoNotHideOrdersThatAreNotWritten() throws {
        for seed in 1...20 as ClosedRange<UInt64> {
            let rto = try FailoverWithHealthWrites(seed: seed, skipsOrders: true).rto()
            #expect(rto ?? 0 > Record.ms(10_000), "seed \(seed)")
        }
    }
}
