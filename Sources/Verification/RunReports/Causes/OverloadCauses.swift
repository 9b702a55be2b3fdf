import ExperimentMetrics
import Overload

/// Tells an undersized fleet, a retry storm and a table that scaled too late apart.
struct OverloadCauses {
    private let load: RunReport.Load
    private let metric: ExperimentMetric
    private let failures: FailureEvidence?
    /// Whether overload can have caused the check's failure, and not only a part of the harm.
    private let isFromOverload: Bool

    /// The metrics that a long queue can break.
    private static let metrics: [ExperimentMetric] =
        [.rto, .availability, .unavailable, .degraded, .errorWindow, .failover, .latency]
        + ExperimentMetric.loadMetrics

    init?(_ run: RunEvidence, check: RunReport.Check, evidence: RunReport.Evidence.UnmetCheck) {
        guard let load = run.report.load, let metric = check.metric, Self.metrics.contains(metric)
        else { return nil }
        (self.load, self.metric, self.failures) = (load, metric, evidence.failures)
        self.isFromOverload = load.overload.map { Self.explains(metric, $0) } ?? false
    }

    private static func explains(_ metric: ExperimentMetric, _ overload: OverloadFinding) -> Bool {
        if metric == .latency || overload.storm != nil { return true }
        // A service of its own limit rejects calls with any error, so all failures may be its.
        let harmed = overload.isMeasured ? overload.failedCalls : overload.harmedCalls
        return harmed > 0 && 3 * harmed >= overload.failedCalls
    }

    func explain() -> FailureCause? {
        let isThrottling = self.failures?.factor?.kind == .throttling
        let table = self.load.tables.first {
            $0.throttledRequests > 0 && $0.table == self.failures?.factor?.table ?? $0.table
        }
        if let table, isThrottling { return self.explain(table) }
        // A service that waits for something else looks busy too.
        let hasOtherFactor = self.failures.map { ObservedCauses(evidence: $0, noun: "").isSpecific }
        if let overload = self.load.overload, self.isFromOverload,
            !overload.isMeasured || hasOtherFactor != true
        {
            return overload.storm.map { self.explain($0, after: overload) }
                ?? self.explain(overload)
        }
        // An SDK's retries turn throttling into slow calls, whose own requests may all succeed.
        return self.metric == .latency ? table.map(self.explain) : nil
    }

    // MARK: Fleets

    private func describeDemand(of overload: OverloadFinding) -> String {
        let name = LoadText.name(service: overload.service, region: overload.region)
        let (demand, capacity) = (LoadText.rate(overload.demand), LoadText.rate(overload.capacity))
        let limit = overload.isMeasured ? "its capacity of about" : "its capacity of"
        return switch overload.trigger {
        case .usualLoad: "the usual load on \(name) is \(demand), above \(limit) \(capacity)"
        case .failover:
            "the failover raised the load on \(name) to \(demand), above \(limit) \(capacity)"
        case .surge: "the surge raised the load on \(name) to \(demand), above \(limit) \(capacity)"
        case .retries: "retries took the \(demand) on \(name) above \(limit) \(capacity)"
        }
    }

    private func suggestCapacity(for overload: OverloadFinding) -> String {
        LoadText.rate(LoadText.roundUp(overload.sufficientCapacity))
    }

    private func explain(_ overload: OverloadFinding) -> FailureCause {
        let name = LoadText.name(service: overload.service, region: overload.region)
        let wait = CauseText.duration(overload.longestWaitSeconds)
        let effects = [
            overload.isMeasured ? "calls took up to \(wait)" : "its queue grew to \(wait)",
            overload.lateCalls == 0
                ? nil
                : "it worked on \(CauseText.count(overload.lateCalls, of: "call")) whose "
                    + "customers had left",
            overload.shedCalls == 0
                ? nil : "it shed \(CauseText.count(overload.shedCalls, of: "call"))",
        ]
        let purpose = overload.trigger == .surge ? "the surge" : "all its customers"
        return FailureCause(
            kind: .undersized,
            subject: [name],
            sentence: self.describeDemand(of: overload) + "; "
                + CauseText.list(effects.compactMap { $0 }),
            remedy: "Provision \(name) for \(purpose) and their retries: a capacity of "
                + "\(self.suggestCapacity(for: overload))."
        )
    }

    private func explain(_ storm: OverloadFinding.Storm, after overload: OverloadFinding)
        -> FailureCause
    {
        let name = LoadText.name(service: overload.service, region: storm.region)
        let missing = [
            self.load.hasRetryBudget
                ? "lower the retry budget" : "give the customers a retry budget",
            overload.sheds ? "shed calls before their timeout" : "shed calls that would wait long",
        ].joined(separator: ", or ")
        return FailureCause(
            kind: .retryStorm,
            subject: [overload.service ?? ""],
            sentence: "a retry storm kept \(name) down after the heal: first attempts were "
                + "\(LoadText.rate(storm.firstAttempts)), but retries raised them to "
                + "\(LoadText.rate(storm.attempts)); before that, "
                + self.describeDemand(of: overload),
            remedy: "To end such a storm, \(missing). A capacity of "
                + "\(self.suggestCapacity(for: overload)) would have prevented it."
        )
    }

    // MARK: Tables

    private func explain(_ table: RunReport.Load.TableDemand) -> FailureCause {
        let kind = table.isRead ? "read" : "write"
        let hasScaled = table.finalLimit > table.limit
        let shortage =
            "\(table.name) in \(table.region) needed \(LoadText.number(table.needed)) \(kind) "
            + "units a second and had \(LoadText.number(table.limit)), so it throttled "
            + CauseText.count(table.throttledRequests, of: "request")
        let scaling = " before auto scaling reached \(LoadText.number(table.finalLimit))"
        let units = LoadText.number(LoadText.roundUp(table.needed * OverloadFinding.reserve))
        let setting =
            !table.isProvisioned
            ? "warm throughput and any maximum" : hasScaled ? "minimum capacity" : "capacity"
        return FailureCause(
            kind: hasScaled ? .lateScaling : .throttling,
            subject: [table.name],
            sentence: shortage + (hasScaled ? scaling : ""),
            remedy: "Raise the \(setting) of \(table.name) in \(table.region) to \(units) \(kind) "
                + "units."
        )
    }
}
