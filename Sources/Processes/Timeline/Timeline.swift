import ClusterFiles
import ClusterProcesses
public import CommandKit
public import ControlAPI
public import ControlServer
import DNSFailover
import Dashboard
import EventLoop
import FaultModel
public import Faults
import HTTP
import History
import JSON
import Primitives
import Telemetry
import Topology

/// Records the cluster's samples, events and faults, and serves them to the dashboard.
@MainLoop public final class Timeline {
    private let faults: FaultController
    /// Lazy, because it reads the cluster's directory, which the start must prepare first.
    public private(set) lazy var sampler = self.makeSampler()
    /// Returns the state of the generated traffic.
    public var loadStatus: (@MainLoop () -> SupervisorAPI.LoadGeneratorStatus)?

    public init(_ faults: FaultController) {
        self.faults = faults
        faults.observers.append { [unowned self] in
            self.telemetry.recordConfiguredLag()
            self.publishFault($0, of: $1)
        }
        self.telemetry.onCacheEvent = { [unowned self] in self.sampler.addEvent($0, $1) }
        self.cluster.log.observer = { [unowned self] event in
            let (time, text) = (
                self.sampler.timelineTime(event.at), TextStyle.plainText(event.text)
            )
            self.sampler.addEvent(TimelineEvent(at: time, event.kind, text, fault: event.fault))
        }
    }

    private var telemetry: Telemetry { self.faults.telemetry }
    private var processes: ClusterProcessManager { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }

    private func makeSampler() -> TimelineSampler {
        let now = self.cluster.loop.now
        let ago = (now - min(now, self.cluster.startedAt)) / 1_000_000
        let members = TimelineNodesAndRegions(self.cluster.topology)
        return TimelineSampler(
            self.makeClusterTimeline(of: members, beganAt: LocalTimeFormat.now / 1_000_000 - ago),
            members,
            self.telemetry,
            self.makeDemoItem(),
            gatewayPort: self.cluster.ports.gateway,
            startedAt: self.cluster.startedAt,
            on: self.cluster.loop
        ) { [unowned self] in
            guard let policy = self.cluster.topology.routing?.policy else { return nil }
            let status = await self.processes.routes.fetchRouting(withinMilliseconds: 1_000)
            return RoutingStatusSample(policy: policy, status: status)
        } localState: { [unowned self] recording, members in
            self.telemetry.recordConfiguredLag()
            return TimelineSampleBuilder.SupervisorState(
                states: members.nodes.map { self.processes.nodes[$0].makeNodeState(report: nil) },
                failures: members.regions.map {
                    self.processes.plan.failure(of: $0, in: self.cluster.topology)
                },
                links: self.processes.plan.linkStates(for: recording, members: members),
                clocks: self.processes.hosts?.sampleClockOffsets(
                    for: recording,
                    nodes: self.processes.nodes
                ),
                application: self.processes.application.status,
                load: self.loadStatus?(),
                configuredLag: {
                    self.telemetry.configuredLag(from: $0, to: $1, seconds: 1, maxUs: $2).bounds
                }
            )
        }
    }

    /// Updates the timeline to the current nodes and regions.
    public func updateMembers() {
        let (sampler, members) = (self.sampler, TimelineNodesAndRegions(self.cluster.topology))
        guard members != sampler.members else { return }
        sampler.changeMembers(
            to: members,
            regions: self.describeRegions(of: members),
            nodes: self.describeNodes(of: members),
            demoItem: members.regions == sampler.members.regions ? nil : self.makeDemoItem()
        )
        for active in self.faults.scheduler.faults {
            self.publishFault(active.occurrence, of: active)
        }
    }

    private func makeClusterTimeline(of members: TimelineNodesAndRegions, beganAt: UInt64?)
        -> ClusterTimeline
    {
        ClusterTimeline(
            .cluster,
            title: self.cluster.options.cluster,
            beganAtMilliseconds: beganAt,
            regions: self.describeRegions(of: members),
            nodes: self.describeNodes(of: members)
        )
    }

    private func describeRegions(of members: TimelineNodesAndRegions) -> [ClusterTimeline.Region] {
        members.regions.map {
            .init(self.cluster.topology.regions[$0].name, port: self.cluster.ports.regions[$0])
        }
    }

    private func describeNodes(of members: TimelineNodesAndRegions) -> [ClusterTimeline.Node] {
        members.nodes.map { self.cluster.topology.nodes[$0] }.map { node in
            let region = members.regions.firstIndex(of: Int(node.region.rank))!
            return .init(node.name, region: region, zone: node.zone, host: node.host)
        }
    }

    private func makeDemoItem() -> DashboardDemoItem {
        DashboardDemoItem(
            self.cluster.regionNames,
            TableClient(self.processes.state, on: self.cluster.loop),
            on: self.cluster.loop
        ) {
            [unowned self] region in
            self.processes.nodes.first { $0.region == region && $0.shouldRespond }?.port
        }
    }

    // MARK: Faults

    private func publishFault(_ occurrence: FaultOccurrence, of active: ActiveFault) {
        if occurrence.liftedAt == nil, self.processes.plan.contains(fault: active.id) {
            occurrence.affected = self.processes.plan.affectedTargets(
                of: active.id,
                in: self.cluster.topology
            )
        }
        let isFirst = occurrence === active.first
        var band = TimelineFault(
            id: occurrence.name,
            kind: active.fault.spec.kind.rawValue,
            title: active.fault.title,
            from: self.sampler.timelineTime(occurrence.startedAt),
            state: isFirst && active.startMeasurements == nil ? .measuring : .inForce
        )
        if occurrence.recovered.isOpen {
            band.state = .healed
            band.to = occurrence.endedAt.map(self.sampler.timelineTime)
        } else if occurrence.liftedAt == nil {
            band.until = occurrence.plannedEnd.map(self.sampler.timelineTime)
        } else if active.fault.hasDuration {
            band.state = .healing
        }
        (band.nodes, band.regions) = self.sampler.members.timelineIndexes(of: occurrence.affected)
        let recorded = active.fault.recorded
        band.shape = recorded.shape?.rawValue
        band.processes = recorded.copies + recorded.cacheNodes
        if isFirst { band.proof = (active.startMeasurements ?? []).map(JSONValue.init(encoding:)) }
        if occurrence === active.occurrence {
            band.healProof = active.healMeasurements.map(JSONValue.init(encoding:))
        }
        self.sampler.publishFault(band)
    }

    // MARK: Dashboard

    /// Serves the dashboard's page, assets, recordings and live stream; nil for other requests.
    public func serveDashboard(_ request: ControlRequest, token: String) -> ServerResponse? {
        guard request.method == .get || request.method == .head else { return nil }
        let seconds =
            request.queryValue("last").flatMap { UInt64($0) } ?? TimelineSampler.shownSeconds
        let recording = { self.sampler.encodeRecording(lastSeconds: min(seconds, 86_400)) }
        switch request.path {
        case "/":
            let page = DashboardAssets.makeLivePage(token: token)
            return .file(page.html, .html, fields: page.headerLines)
        case "/v1/film": return .file(recording(), .json)
        case "/v1/film/live":
            let interval = request.queryValue("every").flatMap { UInt64($0) } ?? 1_000
            return .events {
                self.sampler.addViewer($0, interval: interval, recording: recording())
            }
        case "/v1/moment":
            let name =
                "\(self.cluster.options.cluster)-"
                + "\(LocalTimeFormat.fileNameTimestamp(LocalTimeFormat.now)).html"
            // The saved page opens at the time that the user was viewing.
            let opening = request.queryValue("at").flatMap { UInt64($0) }
            let positioned = opening.map {
                Array("{\"opensAt\":\($0),".utf8) + recording().dropFirst()
            }
            return .file(
                DashboardAssets.makeStandalonePage(positioned ?? recording()),
                .html,
                fields: "\r\nContent-Disposition: attachment; filename=\"\(name)\""
            )
        default:
            return DashboardAssets.file(at: request.path).map {
                .file($0.bytes, $0.type, fields: "\r\nCache-Control: no-cache")
            }
        }
    }

    // MARK: Sample item

    public func writeDemoItem(_ request: SupervisorAPI.DemoItemWriteRequest)
        async throws(APIError)
        -> SupervisorAPI.DemoItemWriteResult
    {
        do throws(ClusterError) {
            let took = try await self.sampler.demoItem.writeValue(request.value, in: request.region)
            return SupervisorAPI.DemoItemWriteResult { $0.tookUs = took / 1_000 }
        } catch {
            throw APIError(503, error.message, hint: error.hint)
        }
    }
}
