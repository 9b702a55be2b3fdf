import ExperimentMetrics
import History
import Testing

/// Two copies of a service that serve journeys during a partition, which heals at the end.
private struct Service {
    private var record = Record()
    private var calls = RoutedCallLog(service: "api")
    private var pending: [(name: String, key: String, timestamp: HistoryTimestamp)] = []
    private(set) var now: UInt64 = 100
    private static let regions = ["us-east-1", "eu-west-1"]

    init() { self.calls.journeyRules = [JourneyRule(name: "PUT /drafts/{n}")] }

    /// Writes an item during a call of `journey`, or else between calls.
    mutating func write(
        _ kind: OperationKind = .put,
        key: String = "draft",
        in region: RegionRank,
        journey: Int? = 1,
        change: (inout WriteRequest, inout HistoryStringTable) -> Void = { _, _ in }
    ) {
        self.now += 100
        let (name, place) = ("w\(self.now)", self.record.history.events.count)
        let timestamp = self.record.ask(name, key: key, in: region, at: self.now)
        guard case .invoke(var invocation) = self.record.history.events[place] else { return }
        var request = WriteRequest(api: self.record.history.names.internString("\(kind)"))
        change(&request, &self.record.history.names)
        let home = Self.regions[Int(region)]
        (invocation.operation, invocation.request) = (kind, request)
        invocation.caller = self.record.history.names.internString("api@\(home)")
        self.record.history.events[place] = .invoke(invocation)
        self.record.apply(name, timestamp, key: key, in: region, at: self.now + 1)
        self.pending.append((name, key, timestamp))
        if let journey { self.call(in: region, journey: journey) }
    }

    /// Adds a call around the latest request.
    mutating func call(in region: RegionRank, journey: Int) {
        var call = RoutedCall(
            span: HistoryInterval(Record.ms(self.now - 5), Record.ms(self.now + 5)),
            method: "PUT",
            path: "/drafts/\(journey)",
            region: Self.regions[Int(region)],
            status: 200,
            outcome: .responded
        )
        call.journeyStep = .init(journey: journey, step: 0)
        if let index = self.calls.append(call) { self.calls.record(.init(.expected), of: index) }
    }

    mutating func read(in region: RegionRank) {
        self.now += 100
        self.record.ask(key: "draft", in: region, at: self.now)
    }

    /// Sends a Query for one partition, or else a Scan.
    mutating func query(_ partition: String?, in region: RegionRank) {
        self.now += 100
        var page = PageRequest(
            id: 1_000_000 + self.now,
            client: 0,
            region: region,
            table: self.record.history.names.internTable("t"),
            keyTypes: self.record.history.names.internString("S"),
            time: Record.ms(self.now)
        )
        page.prefix = partition.map { self.record.history.names.internString($0) }
        self.record.history.append(.pageRequest(page))
    }

    mutating func heal() {
        for (name, key, timestamp) in self.pending {
            self.now += 10
            self.record.apply(name, timestamp, key: key, in: 1 - timestamp.region, at: self.now)
        }
        self.pending = []
    }

    mutating func measure(isRouted: Bool = true) throws -> RunMeasurements {
        self.heal()
        var log = ExperimentRunLog(host: .gateway)
        let history = self.record.history
        for event in history.events { try log.addEvent(event, names: history.names) }
        var observation = ExperimentRunMetadata()
        observation.routedCalls = isRouted ? self.calls : nil
        return RunMeasurements(log, history.names, observation: observation)
    }
}

private func conditional(_ request: inout WriteRequest, _ names: inout HistoryStringTable) {
    request.condition = names.internString("v = :v")
}

@Suite struct HarmlessLossTests {
    @Test(arguments: [OperationKind.put, .delete])
    func aDraftThatItsCustomerReplacedIsOnlyDiscarded(kind: OperationKind) throws {
        var service = Service()
        service.write(in: 0)
        service.read(in: 0)
        service.query("other", in: 1)
        service.write(kind, in: 1)
        service.call(in: 1, journey: 2)
        service.read(in: 1)
        let run = try service.measure()
        #expect(run.measureMetric(MetricSelector(.lost)) == .known(0))
        #expect(run.measureMetric(MetricSelector(.overwritten)) == .known(0))
        #expect(run.measureMetric(MetricSelector(.discarded)) == .known(1))
        #expect(run.discardedWrites().map(\.isLost) == [false])
        #expect(try service.measure(isRouted: false).lost.count == 1)
    }

    enum Doubt: CaseIterable {
        case otherCustomer, backgroundWriter, thirdWriter, update, condition, returnedValues
        case staleRead, staleQuery, scan, readAfterOverwrite
    }

    @Test(arguments: Doubt.allCases)
    func aWriteStaysLostIfOneCopyMightHaveKeptIt(doubt: Doubt) throws {
        var service = Service()
        service.write(in: 0)
        switch doubt {
        case .thirdWriter: service.write(in: 1, journey: 2)
        case .staleRead: service.read(in: 1)
        case .staleQuery: service.query("draft", in: 1)
        case .scan: service.query(nil, in: 1)
        case .readAfterOverwrite:
            service.write(.update, in: 1)
            service.heal()
            service.read(in: 0)
        default: break
        }
        switch doubt {
        case .otherCustomer: service.write(in: 1, journey: 2)
        case .backgroundWriter: service.write(in: 1, journey: nil)
        case .update: service.write(.update, in: 1)
        case .condition: service.write(in: 1, change: conditional)
        case .returnedValues: service.write(in: 1) { request, _ in request.returnsValues = true }
        default: service.write(in: 1)
        }
        #expect(try service.measure().measureMetric(MetricSelector(.lost)) == .known(1))
    }

    @Test func aConditionalWriteStaysLostAfterItsReplacement() throws {
        var service = Service()
        service.write(in: 0, change: conditional)
        service.write(.delete, in: 1)
        #expect(try service.measure().lost.count == 1)
    }

    private func serviceWithHealthChecks(key: String = "ping") -> Service {
        var service = Service()
        for journey in 1...3 {
            for region: RegionRank in [0, 1] { service.write(key: key, in: region, journey: nil) }
            service.write(key: "order\(journey)", in: 0, journey: journey)
        }
        return service
    }

    @Test func theItemOfAHealthCheckCountsUntilItIsExcluded() throws {
        var service = self.serviceWithHealthChecks()
        let run = try service.measure()
        var subject = MetricSelector(.lost)
        #expect(run.measureMetric(subject) == .known(1))
        let exclusion = try #require(run.findExclusion(for: subject))
        #expect(exclusion.prefixes == ["ping"] && exclusion.onlyTable == "t")
        subject.excludedPrefixes = ["unused", "ping"]
        #expect(run.measureMetric(subject) == .known(0))
        subject.excludedPrefixes.append("order")
        #expect(run.measureMetric(subject).value == nil)
    }

    @Test func noExclusionCoversTheItemsOfCustomers() throws {
        var mixed = self.serviceWithHealthChecks()
        mixed.write(key: "order1", in: 1, journey: 4)
        var overlapping = self.serviceWithHealthChecks(key: "o")
        var lease = self.serviceWithHealthChecks()
        lease.write(key: "ping", in: 0, journey: nil, change: conditional)
        for run in [try mixed.measure(), try overlapping.measure(), try lease.measure()] {
            #expect(!run.lost.isEmpty && run.findExclusion(for: MetricSelector(.lost)) == nil)
        }
    }

    @Test(arguments: [ExperimentMetric.lost, .discarded, .overwritten, .conflicts])
    func theLossesOfOnePeriodCanBeIgnored(metric: ExperimentMetric) throws {
        var service = Service()
        var ends: [HistoryTime] = []
        for key in ["recheck", "verify"] {
            for region: RegionRank in [0, 1] { service.write(key: key, in: region, journey: nil) }
            service.heal()
            ends.append(Record.ms(service.now + 1))
        }
        let run = try service.measure(isRouted: false)
        let counts = ([0] + ends).map {
            run.measureLosses(MetricSelector(metric), ignoring: HistoryInterval(0, $0))
        }
        #expect(counts == [.known(2), .known(1), .known(0)])
    }
}
