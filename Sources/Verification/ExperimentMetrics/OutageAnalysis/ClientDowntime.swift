import History

/// The downtime of one group of clients in an outage: the generated ones, or the user's own.
///
/// Unlike a run, a cluster does not know whether a silent client is down or has finished its work.
struct ClientDowntime {
    /// The traffic before the first fault that shows the clients' normal rate.
    static let lookback: HistoryTime = 10_000_000_000
    /// The SDKs wait at most this long before a retry.
    private static let backoffMax: HistoryTime = 20_000_000_000
    /// A client that was down gets at least this long after the heal to return.
    private static let returnMin: HistoryTime = 2_000_000_000
    private static let noRequestReason = "no request has arrived since the fault began"

    private(set) var rto: MetricReading
    private(set) var detection: MetricReading
    /// Whether some clients may still be down, and may yet be seen to recover.
    private(set) var isUnfinished = false
    /// Whether a request failed or was late, or the clients were certainly down.
    private(set) var isHarmed: Bool
    private(set) var notes: [String] = []
    let requestCount: Int

    /// Measures the clients of `atoll load`; nil if they sent nothing.
    init?(generatedIn setting: OutageSetting, until end: HistoryTime) {
        let start = setting.start - min(setting.start, Self.lookback)
        let attempts = setting.generated.filter { (start...max(start, end)).contains($0.start) }
        guard !attempts.isEmpty else { return nil }
        let history = WindowHistory(
            .init(start: 0),
            cluster: setting.cluster,
            causes: setting.causes
        )
        let measures = RunMeasurements(
            history.log,
            history.names,
            attempts: attempts,
            isOpenLoop: true,
            routes: setting.usesGlobalEndpoint ? [] : nil
        )
        self.init(measures, setting, until: end)
        if attempts[0].start > setting.start {
            self.notes.append("The load began during the outage.")
        }
    }

    /// Measures all other clients, from their requests by start; nil if there are none.
    init?(
        own requests: [ObservedRequest],
        in window: TrafficWindow,
        _ setting: OutageSetting,
        until end: HistoryTime
    ) {
        guard !requests.isEmpty else { return nil }
        let faults = WindowHistory(window, cluster: setting.cluster, causes: setting.causes)
        let attempts = Self.withoutExits(faults.attempts(of: requests), healedAt: setting.healedAt)
        let later = attempts.filter { $0.end >= setting.start }
        // A fault inside the cluster can hold up a client only through a request that it sends.
        let isAllSeen = !setting.causes.contains { $0.fault.affectsClients }
        if isAllSeen, later.allSatisfy({ Self.isUsual($0, names: faults.names) }) {
            self.init(undisturbed: attempts.count, hasLater: !later.isEmpty)
            return
        }
        func measure(until: HistoryTime?) -> RunMeasurements {
            var observation = ExperimentRunMetadata()
            (observation.until, observation.includesProgramStart) = (until, false)
            observation.ending = until == nil ? .programExited : .open
            return RunMeasurements(
                faults.log,
                faults.names,
                attempts: attempts,
                observation: observation
            )
        }
        let isWaiting = later.contains { $0.end == .max } || later.last?.isGood == false
        let isSilent = Self.silence(after: attempts, setting, until: end) >= Downtime.second
        let hasReturned = later.contains { $0.tookEffect && $0.start > setting.healedAt ?? .max }
        // Silence at the end is no downtime if the clients may simply have finished.
        let mayHaveFinished = (isAllSeen || isSilent && hasReturned) && !isWaiting
        var measures = measure(until: mayHaveFinished ? nil : end)
        if !mayHaveFinished, isSilent,
            !measures.measureDowntimes().contains(where: \.isCertainlyDown)
        {
            measures = measure(until: nil)
        }
        self.init(measures, setting, until: end)
        if case .between(let low, let high, _) = self.rto {
            let reason = "the requests are too sparse or irregular to tell a pause from an outage"
            self.rto = .between(low, high, reason)
        }
        self.notes = measures.service?.notes ?? []
    }

    private init(undisturbed requestCount: Int, hasLater: Bool) {
        self.requestCount = requestCount
        self.rto = hasLater ? .known(0) : .unknown(Self.noRequestReason)
        self.detection = .unknown("clients saw no failures")
        self.isHarmed = false
    }

    private init(_ measures: RunMeasurements, _ setting: OutageSetting, until end: HistoryTime) {
        let downtimes = measures.measureDowntimes()
        let later = measures.attempts.filter { $0.end >= setting.start }
        self.requestCount = measures.attempts.count
        self.rto = measures.recoveryTime(MetricSelector(.rto), of: downtimes)
        self.detection = measures.computeRawMetric(MetricSelector(.detection))
        if downtimes.contains(where: { $0.unfinished != nil }) {
            // A backoff doubles, so the next retry can be as far away as the outage was long.
            let length = (setting.healedAt ?? end) - min(setting.healedAt ?? end, setting.start)
            let timeout = min(max(length, Self.returnMin), Self.backoffMax)
            self.isUnfinished =
                Self.silence(after: measures.attempts, setting, until: end) < timeout
            self.rto = .atLeast(self.rto.lowerBound ?? 0, "some clients have not recovered")
        }
        if later.isEmpty { self.rto = .unknown(Self.noRequestReason) }
        self.isHarmed = later.contains { !$0.isGood } || self.rto.lowerBound ?? 0 > 0
    }

    /// Drops the requests that a program had just sent when it exited after the heal.
    private static func withoutExits(_ attempts: [ClientAttempt], healedAt: HistoryTime?)
        -> [ClientAttempt]
    {
        attempts.filter {
            $0.outcome != .none || $0.start <= healedAt ?? .max
                || $0.end - $0.start >= Downtime.precision
        }
    }

    /// Whether a request got a timely response that a cluster without faults could give too.
    private static func isUsual(_ attempt: ClientAttempt, names: HistoryStringTable) -> Bool {
        guard attempt.isGood, attempt.outcome == .rejected else { return attempt.isGood }
        return attempt.error.map {
            ResponseClassifier.conditionErrors.contains(names.displayName($0))
        } == true
    }

    /// Returns how long no request has been in flight since the heal.
    private static func silence(
        after attempts: [ClientAttempt],
        _ setting: OutageSetting,
        until end: HistoryTime
    ) -> HistoryTime {
        let since = max(setting.healedAt ?? .max, attempts.lazy.map { $0.end }.max() ?? 0)
        return end - min(end, since)
    }
}

extension [MetricReading] {
    /// The bounds on the greatest of several values; unknown only if all of them are.
    var greatest: MetricReading? {
        let measured = self.filter { $0.value != nil }
        guard let highest = measured.max(by: { $0.value ?? 0 < $1.value ?? 0 }),
            let low = measured.compactMap(\.lowerBound).max(), let high = highest.value
        else { return self.first }
        for case .atLeast(_, let reason) in measured { return .atLeast(low, reason) }
        guard low < high, let reason = highest.caveat else { return .known(high) }
        return .between(low, high, reason)
    }
}
