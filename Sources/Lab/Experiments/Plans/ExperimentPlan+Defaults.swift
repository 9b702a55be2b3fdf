import ControlAPI
import ExperimentMetrics
import Primitives
import Topology

extension ExperimentPlan {
    /// Returns a plan that has only the default cluster.
    static func defaultCluster(sources: any PlanSources) throws(TopologyError) -> ExperimentPlan {
        let source = try sources.defaultTopology()
        return ExperimentPlan(
            name: "",
            title: "",
            directory: sources.currentDirectory,
            topology: source.topology,
            topologyText: source.bytes
        )
    }

    /// The default experiment on this cluster: the region that the program uses most goes silent.
    var withDefaultOutage: ExperimentPlan {
        var plan = self
        (plan.name, plan.title) = ("silent-region", "The busiest region goes silent for 30 s")
        // Late enough to show the busiest region, and early enough for a small test suite.
        plan.steps = [Self.makeBusiestRegionOutageStep(seconds: 30)]
        plan.steps[0].request = 5
        plan.expectations = Self.defaultProgramExpectations
        // A test suite reports its result only when it exits.
        plan.waitsForProgram = true
        // A program that neither times out nor fails over would otherwise hang for all 30 s.
        plan.healsAtLimit = true
        return plan
    }

    /// The default experiment for a service with a probe, which runs until it is stopped.
    var withProbedOutage: ExperimentPlan {
        var plan = self
        (plan.name, plan.title) = ("probed-outage", "The busiest region goes silent for 15 s")
        plan.steps = [Self.makeBusiestRegionOutageStep(seconds: 15)]
        plan.steps[0].at = .seconds(3)
        plan.expectations = Self.defaultServiceExpectations
        return plan
    }

    private static func makeBusiestRegionOutageStep(seconds: UInt64) -> Step {
        var outage = FaultRequest(
            .regionDown(.init { ($0.region, $0.shape) = (self.busiest, "silent") })
        )
        outage.timing.forMs = seconds * 1_000
        return Step(
            at: 0,
            text: "region-down \(self.busiest) --shape silent --for \(seconds)s",
            action: .fault(outage),
            duration: .seconds(seconds)
        )
    }

    /// The default expectations of a run with a probe.
    static var defaultServiceExpectations: [Expectation] {
        [
            Expectation("lost = 0", MetricSelector(.lost), .equal, 0),
            Expectation("rto < 10s", MetricSelector(.rto), .below, .seconds(10)),
        ]
    }

    /// The default expectations for a program, which must fail over to pass during a longer outage.
    static var defaultProgramExpectations: [Expectation] {
        let overall = MetricSelector(.unavailable, isOverall: true)
        return [Expectation("unavailable overall < 10s", overall, .below, .seconds(10))]
            + self.defaultServiceExpectations
    }

    /// A placeholder for the region with the most requests when a step is due.
    static let busiest = "BUSIEST"

    /// Replaces the placeholder in a step's text with a region's name.
    static func substituteBusiestRegion(_ region: String, in text: String) -> String {
        text.split(separator: " ").map { $0 == self.busiest ? region : String($0) }
            .joined(separator: " ")
    }
}
