import CommandKit
import ExperimentMetrics
import Journeys
import Primitives
public import RunReports
import Services
import Topology
import UserText

/// What `atoll test` adds to a file, and what it cannot test with that file.
///
/// These members describe a plan that has been loaded without a scenario.
extension ExperimentPlan {
    /// The time for the last calls to time out, after the router has moved the customers.
    private static let failoverSlack: Nanoseconds = .seconds(10)
    /// Route 53's fastest checks, with a short TTL, move the customers in about this time.
    private static let longSwitchover: Nanoseconds = .seconds(30)
    private static let economyRate = "rate=1/s"
    private static let permanentLossScenario = "region-lost"

    /// Whether the file leaves the clock to Atoll, and the experiment can skip the waiting.
    public var prefersSkipping: Bool {
        var plan = self
        return self.clock == nil
            && (try? plan.selectClock("skip", usesRunningCluster: false)) != nil
    }

    /// The values of `--set` that make long outages affordable, where the file leaves them open.
    ///
    /// A skipped minute costs what its heartbeats and its calls cost. Standard scenarios fail whole
    /// regions, and one journey a second still measures a downtime of minutes to about 1%.
    private var economySettings: [String] {
        guard self.switchoverTime >= Self.longSwitchover else { return [] }
        // The rate of a run with `production` sets its scale.
        let isRateOpen =
            self.journey != nil && self.production.rate == nil && self.openSettings.contains("rate")
        return (self.openSettings.contains("nodes") ? ["nodes=1"] : [])
            + (isRateOpen ? [Self.economyRate] : [])
    }

    /// Returns the values of `--set` for a scenario.
    public func testSettings(for scenario: FailureScenario) -> [String] {
        // The short run without a fault keeps the whole cluster, with its stale reads.
        guard scenario.name != ScenarioCatalog.standardNames[0] else { return [] }
        // At a low rate, no write may be in flight when the region is lost.
        let isLossLimited =
            scenario.name == Self.permanentLossScenario && !self.isStrong
            && (!self.acceptsPermanentLoss || self.limitsRPO)
        return self.economySettings.filter { $0 != Self.economyRate || !isLossLimited }
    }

    private var limitsRPO: Bool { self.expectations.contains { $0.subject.metric == .rpo } }

    private var acceptsPermanentLoss: Bool {
        !self.permanentLossObjectives.isEmpty
            && !self.scenariosWithExpectations.contains(Self.permanentLossScenario)
    }

    /// Why `--all-orders` cannot run, if it cannot.
    public var trialObstacle: String? {
        guard self.journey != nil else { return "it needs services and a journey" }
        return self.trialRegions.count > 1 ? nil : "it needs a copy in a second region"
    }

    /// The limits that the file lacks: without one on downtime, no scenario tests a failover.
    private var assumedObjectives: [String] {
        let metrics = self.expectations.map(\.subject.metric)
        let limitsDowntime =
            self.downtimeLimit != nil || metrics.contains(.rto) || metrics.contains(.availability)
        let seconds = (self.switchoverTime + Self.failoverSlack) / .seconds(1)
        return (limitsDowntime ? [] : ["rto < \(seconds)s"]) + (metrics.isEmpty ? ["lost = 0"] : [])
    }

    /// The limits that accept the writes which had not replicated when their region was lost.
    ///
    /// No application can keep those on an MREC table, so only the file's own limit forbids that.
    private var permanentLossObjectives: [String] {
        let metrics = self.expectations.map(\.subject.metric)
        guard !self.isStrong, !metrics.contains(.lost) else { return [] }
        let isRechecked = self.journey?.hasRecheck == true && !metrics.contains(.missing)
        return ["lost >= 0"] + (isRechecked ? ["missing >= 0"] : [])
    }

    /// Returns the values of `--expect` for a scenario; empty if the file's own are all it needs.
    public func testExpectations(for scenario: FailureScenario) -> [String] {
        guard !self.scenariosWithExpectations.contains(scenario.name) else { return [] }
        var added = self.assumedObjectives
        if scenario.name == Self.permanentLossScenario, !self.permanentLossObjectives.isEmpty {
            added = added.filter { $0 != "lost = 0" } + self.permanentLossObjectives
        }
        return added.isEmpty ? [] : self.expectations.map(\.text) + added
    }

    /// Describes the customers, the added objectives and the gaps; the runs describe the rest.
    public var testScope: SignOff.Scope {
        var scope = SignOff.Scope()
        scope.facts = ["Regions: \(self.topology.regions.map(\.name).joined(separator: ", "))."]
        if let journey = self.journey {
            let others = journey.otherProfiles.map(\.name).joined(separator: ", ")
            scope.facts.append(
                "Journey: \(journey.stepNames.joined(separator: ", ")); \(journey.rate)/s."
                    + (others.isEmpty ? "" : " Others: \(others).")
            )
        }
        if !self.economySettings.isEmpty {
            let settings = self.economySettings.joined(separator: " and ")
            scope.facts.append("To save time, the long scenarios used \(settings).")
        }
        scope.facts.append("Started at \(RunMetadata.isoTime(LocalTimeFormat.now)).")
        scope.assumedObjectives =
            self.assumedObjectives + (self.acceptsPermanentLoss ? self.permanentLossObjectives : [])
        if self.acceptsPermanentLoss, !self.limitsRPO {
            let text =
                "A limit on the data that is lost with a region that never returns. An MREC table "
                + "loses the writes that had not replicated."
            scope.gaps.append(.init(text, advice: "expect: [rpo < 5s]"))
        }
        scope.gaps += self.gapsOfCustomers + self.gapsOfLoad
        return scope
    }

    private var gapsOfCustomers: [SignOff.Gap] {
        guard let journey = self.journey else {
            let advice =
                "customers: {journey: [\"POST /orders/{n}\", "
                + "{call: \"GET /orders/{n}\", recheck: true}]}"
            return [
                .init("Whether the responses are right, in every order of calls.", advice: advice)
            ]
        }
        let gaps: [(isOpen: Bool, text: String, advice: String)] = [
            (
                self.trialRegions.count < 2, "Calls in a second region.",
                "regions: [us-east-1, eu-west-1]"
            ),
            (
                !journey.isContested, "Customers who compete for one name, seat or code.",
                "a call with {shared}, such as \"POST /seats/{shared}\""
            ),
            (
                !journey.hasOthers, "Other parties that change a customer's data.",
                "customers: {others: {warehouse: [\"POST /orders/{id}/ship\"]}}"
            ),
            (
                !journey.outline.contains(where: \.hasRetries), "Calls that a client repeats.",
                "retries: 1 on those steps"
            ),
            (
                self.outside.isEmpty, "Repeated calls to payment, mail and other providers.",
                "outside: {bank: {once: $.order}}"
            ),
        ]
        return gaps.filter(\.isOpen).map { .init($0.text, advice: $0.advice) }
    }

    private var gapsOfLoad: [SignOff.Gap] {
        guard self.production.rate != nil else {
            return [
                .init("Production's load, surges and retry storms.", advice: "production: 1200/s")
            ]
        }
        return self.routedServices.filter { $0.capacity == nil }.map {
            .init("The load on \($0.name).", advice: "capacity: 1000/s on that service")
        }
    }
}
