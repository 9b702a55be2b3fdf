public import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import LabKit
import Primitives
import RunReports
import Topology

/// Measures and judges the faults that a user injected into a running cluster.
public struct ManualFaultMeasurement {
    private let expectations: [String]
    private let version: String

    public init(expectations: [String], version: String) {
        (self.expectations, self.version) = (expectations, version)
    }

    /// Writes the report of the period since a wall time to a new directory.
    public func measure(cluster name: String?, since start: UInt64, periodText text: String)
        throws(ClusterError) -> RunDirectory
    {
        let (cluster, reported, routing, since, now) = try MainLoop.run {
            loop throws(ClusterError) in
            let (wall, uptime) = (LocalTimeFormat.now, loop.now)
            let since = uptime - min(uptime, wall - min(wall, start))
            let cluster = try await TestClusterHandle.attach(toCluster: name, on: loop)
            let routing = await cluster.globalEndpointSettings()
            return (cluster, await cluster.fetchLagAndCapacity(), routing, since, loop.now)
        }
        let plan = try self.makePlanForRunningCluster(for: cluster.state, period: text)
        var settings = ExperimentRunEvents()
        settings.topology = plan.topology
        let measures = try RealClusterRun.computeMetricsFromHistory(
            files: cluster.records,
            events: settings,
            since: since,
            now: now
        )
        var events = Self.makeRunEvents(from: measures)
        events.recordClusterSettings(topology: plan.topology, reported: reported)
        events.globalEndpoint = routing
        let directory = try RunDirectory.createNext(plan.name)
        let identity = RunMetadata(
            atoll: self.version,
            startedAt: RunMetadata.isoTime(
                LocalTimeFormat.now - (now - min(now, measures.span.from))
            ),
            repeatCommands: []
        )
        var report = RunRecord(plan: plan, events: events, measures: measures).makeReport(identity)
        report.withdrawVerdict(after: cluster.state.unplannedExits.filter { $0.at >= since })
        try ReportFiles.write(report, to: directory)
        return directory
    }

    private func makePlanForRunningCluster(
        for cluster: ClusterState,
        period: String
    ) throws(ClusterError) -> ExperimentPlan {
        let directory = ClusterDirectory(path: cluster.directory)
        let topology: Topology
        do throws(TopologyError) {
            topology = try Topology.load(
                nameOrPath: directory.topologyFile,
                defaultName: cluster.name
            )
        } catch {
            throw ClusterError(error.description, hint: "")
        }
        var plan = ExperimentPlan(
            name: "by-hand",
            title: "\(cluster.name), \(period)",
            directory: Files.currentDirectory,
            topology: topology,
            topologyText: []
        )
        let reader = ExpectationParser(regions: cluster.regions.map(\.name))
        do throws(ExperimentSyntaxError) {
            plan.expectations = try reader.parseAll(self.expectations)
        } catch {
            throw ClusterError(error.message, hint: "For example: --expect 'lost = 0'")
        }
        return plan
    }

    /// Converts manually injected faults to the steps of an experiment.
    private static func makeRunEvents(from measures: RunMeasurements) -> ExperimentRunEvents {
        var events = ExperimentRunEvents()
        events.firstRequest = measures.span.from
        events.steps = measures.outages.map { outage in
            let from = max(outage.from, measures.span.from)
            let step = ExperimentPlan.Step(
                at: from - measures.span.from,
                text: outage.text,
                action: .fault(nil)
            )
            return StepResult(step: step, begunAt: outage.from, fault: outage.name)
        }
        return events
    }
}
