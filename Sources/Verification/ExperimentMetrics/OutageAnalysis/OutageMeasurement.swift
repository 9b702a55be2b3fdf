import Checkers
public import History

/// The metrics of one outage, for the requests that started up to some time.
public struct OutageMeasurement: Sendable {
    /// The metrics, in the order in which a result lists them.
    public static let subjects = [MetricSelector(.detection), MetricSelector(.rto)] + dataSubjects
    private static let dataSubjects = [
        MetricSelector(.rpo, unit: .time), MetricSelector(.rpo, unit: .count),
        MetricSelector(.exposure, unit: .count), MetricSelector(.lost), MetricSelector(.converged),
    ]

    /// The writes before the first fault that are usually enough.
    private static let lookback: HistoryTime = 5_000_000_000
    private static let unreplicatedReason = "some writes have not reached every region"

    /// One reading for each of ``subjects``.
    public let readings: [MetricReading]
    /// Whether some clients may still be down.
    public let hasDowntime: Bool
    /// Whether every region has the writes that were acknowledged before the last heal.
    public let hasConverged: Bool
    /// Whether every region has all measured writes, so that none can still be lost.
    public let isReplicated: Bool
    public let replacements: [LeaderReplacement]
    /// The measured requests of the user's own clients, and those of `atoll load`.
    public let requestCount, generatedCount: Int
    /// Sentences about what the metrics leave out or include.
    public let notes: [String]

    public init(_ window: TrafficWindow, until end: HistoryTime, setting: OutageSetting) {
        let start = max(
            setting.calmSince,
            setting.start - min(setting.start, ClientDowntime.lookback)
        )
        let requests = window.requests(since: start).prefix { $0.start <= end }
        let generated = ClientDowntime(generatedIn: setting, until: end)
        let own = ClientDowntime(
            own: requests.filter { !$0.isGenerated },
            in: window,
            setting,
            until: end
        )
        // Beside steady load, the pauses between a few other requests would only widen the bounds.
        let clients = [generated, generated == nil || own?.isHarmed == true ? own : nil]
            .compactMap { $0 }
        let none = MetricReading.unknown("no request has arrived")
        let detections = clients.map(\.detection)
        let detection = detections.min { $0.value ?? .max < $1.value ?? .max } ?? none
        let (data, caveat) = Self.measureData(window, until: end, setting)
        let dataReadings = Self.dataSubjects.map { subject in
            setting.cluster.traceGap.map { .unknown($0) } ?? Self.read(subject, from: data, caveat)
        }
        self.readings = [detection, clients.map(\.rto).greatest ?? none] + dataReadings
        self.hasDowntime = clients.contains(where: \.isUnfinished)
        self.isReplicated = data.unreplicatedCount == 0
        if case .atLeast = data.survivorConvergenceTime() {
            self.hasConverged = false
        } else {
            self.hasConverged = setting.healedAt != nil
        }
        let tables = Self.usedTables(by: requests, names: window.names, in: setting.cluster)
        self.replacements = window.findLeaderReplacements(of: tables, setting)
        (self.requestCount, self.generatedCount) = (
            own?.requestCount ?? 0, generated?.requestCount ?? 0
        )
        self.notes = clients.flatMap(\.notes) + data.missingReplicaNotes
    }

    public subscript(metric: ExperimentMetric, unit: ExperimentMetric.Unit? = nil) -> MetricReading
    {
        self.readings[Self.subjects.firstIndex(of: MetricSelector(metric, unit: unit))!]
    }

    /// Measures the writes, and returns why their metrics are only lower bounds, if they are.
    private static func measureData(
        _ window: TrafficWindow,
        until end: HistoryTime,
        _ setting: OutageSetting
    ) -> (RunMeasurements, caveat: String?) {
        let first = min(setting.start, max(window.start, setting.calmSince))
        let available = setting.start - first
        let usual = min(Self.lookback + setting.backlogAge, available)
        var result: (RunMeasurements, caveat: String?)?
        for lookback in [usual, available] {
            var history = WindowHistory(window, cluster: setting.cluster, causes: setting.causes)
            let start = max(window.start, setting.start - lookback)
            if setting.cluster.traceGap == nil {
                history.addData(of: window, during: HistoryInterval(start, end))
            }
            var observation = ExperimentRunMetadata()
            // The trace has only the leaders' records.
            observation.readsFromFollowers = false
            observation.lostRegions = setting.cluster.formerRegions
            let measures = RunMeasurements(
                history.log,
                history.names,
                isOpenLoop: true,
                observation: observation
            )
            // The oldest unreplicated write may be older than the measured period.
            let rpo = measures.computeRawMetric(MetricSelector(.rpo, unit: .time)).value ?? 0
            let mayHaveOlder = window.isTrimmed || window.hasWrite(before: start)
            let isCutOff =
                setting.backlogAge > lookback
                || 2 * rpo > lookback && start > setting.calmSince && mayHaveOlder
            let cutOff = isCutOff ? "older writes may have been unreplicated too" : nil
            result = (measures, history.omission ?? cutOff)
            if !isCutOff || lookback == available { break }
        }
        return result!
    }

    private static func read(
        _ subject: MetricSelector,
        from data: RunMeasurements,
        _ caveat: String?
    )
        -> MetricReading
    {
        let isActive = data.healedAt == nil
        let reading =
            switch subject.metric {
            case .converged where !isActive: data.survivorConvergenceTime()
            case .exposure: data.exposure(subject, since: data.faultSpan.from)
            default: data.computeRawMetric(subject)
            }
        guard var value = reading.value else {
            return data.noWritesReason == nil ? reading : caveat.map { .unknown($0) } ?? reading
        }
        var reason = reading.caveat.map {
            data.unreplicatedCount > 0 ? Self.unreplicatedReason : $0
        }
        if subject.metric == .lost {
            // Conflicts can have overwritten writes before the outage.
            value = UInt64(data.lost.count { $0.winner?.time ?? .max >= data.faultSpan.from })
        }
        if isActive, subject.metric != .rpo { reason = "a fault is still active" }
        return (reason ?? caveat).map { .atLeast(value, $0) } ?? .known(value)
    }

    /// Returns the hashes of the tables that some requests name.
    private static func usedTables(
        by requests: some Sequence<ObservedRequest>,
        names: HistoryStringTable,
        in cluster: ClusterSetting
    ) -> Set<UInt64> {
        var numbers: Set<UInt32> = []
        for request in requests {
            if case .page(let page) = request.subject { numbers.insert(page.table.number) }
            for item in request.items { numbers.insert(names.tableNumber(of: item.key)) }
        }
        let used = Set(numbers.map { names.displayName(InternedTable($0)) })
        return Set(cluster.tables.filter { used.contains($0.name) }.map(\.hash))
    }
}
