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
import JSON
import Primitives
import Telemetry
import Topology

/// Records the cluster's samples, events and faults, and serves them to the dashboard.
@MainLoop public final class Timeline {
    private let faults: FaultController
    /// Lazy, because it reads the cluster's directory, which the start must prepare first.
    public private(set) lazy var camera = self.makeCamera()

    public init(_ faults: FaultController) {
        self.faults = faults
        faults.observer = { [unowned self] in self.show($0, of: $1) }
        self.telemetry.onCacheEvent = { [unowned self] in self.camera.add($0, $1) }
        self.cluster.log.observer = { [unowned self] event in
            let (time, text) = (self.camera.time(event.at), TextStyle.plainText(event.text))
            self.camera.add(FilmEvent(at: time, event.kind, text, fault: event.fault))
        }
    }

    private var telemetry: Telemetry { self.faults.telemetry }
    private var processes: Processes { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }

    private func makeCamera() -> Camera {
        let now = self.cluster.loop.now
        let ago = (now - min(now, self.cluster.startedAt)) / 1_000_000
        let cast = Cast(self.cluster.topology)
        return Camera(
            self.makeFilm(of: cast, beganAt: TimeText.now / 1_000_000 - ago),
            cast,
            self.telemetry.changes,
            self.telemetry.conflicts,
            self.makeSampleItem(),
            self.telemetry.caches,
            gatewayPort: self.cluster.ports.gateway,
            startedAt: self.cluster.startedAt,
            on: self.cluster.loop
        ) { [unowned self] in
            guard let policy = self.cluster.topology.routing?.policy else { return nil }
            let status = await self.processes.routes.routing(withinMilliseconds: 1_000)
            return RouteFigures(policy: policy, status: status)
        } standing: { [unowned self] film, cast in
            MomentMaker.Standing(
                states: cast.nodes.map { self.processes.nodes[$0].state(report: nil) },
                outages: cast.regions.map { region in
                    let endpoint = self.processes.plan.endpoint(of: region)
                    return endpoint.outage
                        ?? (endpoint.latency > 0 ? OutageWords.answersLate : nil)
                },
                links: self.processes.plan.links(film, cast),
                clocks: self.processes.hosts?.clocks(of: film, self.processes.nodes)
            )
        }
    }

    /// Updates the timeline to the current nodes and regions.
    public func recastFilm() {
        let (camera, cast) = (self.camera, Cast(self.cluster.topology))
        guard cast != camera.cast else { return }
        let film = self.makeFilm(of: cast, beganAt: camera.film.beganAtMilliseconds)
        camera.recast(film, cast, cast.regions == camera.cast.regions ? nil : self.makeSampleItem())
        for active in self.faults.scheduler.faults { self.show(active.occurrence, of: active) }
    }

    private func makeFilm(of cast: Cast, beganAt: UInt64?) -> Film {
        Film(
            .cluster,
            title: self.cluster.options.cluster,
            beganAtMilliseconds: beganAt,
            regions: cast.regions.map {
                Film.Region(
                    self.cluster.topology.regions[$0].name,
                    port: self.cluster.ports.regions[$0]
                )
            },
            nodes: cast.nodes.map { self.cluster.topology.nodes[$0] }.map { node in
                let region = cast.regions.firstIndex(of: Int(node.region.rank))!
                return Film.Node(node.name, region: region, zone: node.zone, host: node.host)
            }
        )
    }

    private func makeSampleItem() -> SampleItem {
        SampleItem(
            self.cluster.regionNames,
            TableClient(self.processes.state, on: self.cluster.loop),
            on: self.cluster.loop
        ) {
            [unowned self] region in
            self.processes.nodes.first { $0.region == region && $0.answers }?.port
        }
    }

    // MARK: Faults

    private func show(_ occurrence: Occurrence, of active: ActiveFault) {
        if occurrence.liftedAt == nil, self.processes.plan.holds(fault: active.id) {
            occurrence.reach = self.processes.plan.reach(of: active.id, in: self.cluster.topology)
        }
        let isFirst = occurrence === active.first
        var band = FaultBand(
            id: occurrence.name,
            kind: active.fault.spec.kind.rawValue,
            title: active.fault.title,
            from: self.camera.time(occurrence.startedAt),
            state: isFirst && active.proof == nil ? .measuring : .inForce
        )
        if occurrence.recovered.isOpen {
            band.state = .healed
            band.to = occurrence.endedAt.map(self.camera.time)
        } else if occurrence.liftedAt == nil {
            band.until = occurrence.plannedEnd.map(self.camera.time)
        } else if active.fault.lasts {
            band.state = .healing
        }
        (band.nodes, band.regions) = self.camera.cast.places(of: occurrence.reach)
        if isFirst { band.proof = (active.proof ?? []).map(JSONValue.init(encoding:)) }
        if occurrence === active.occurrence {
            band.healProof = active.healProof.map(JSONValue.init(encoding:))
        }
        self.camera.put(band)
    }

    // MARK: Dashboard

    /// Serves the dashboard's page, assets, recordings and live stream; nil for other requests.
    public func page(_ request: ControlRequest, token: String) -> ServerAnswer? {
        guard request.method == .get || request.method == .head else { return nil }
        let seconds = request.value("last").flatMap { UInt64($0) } ?? Self.shownSeconds
        let film = { self.camera.film(lastSeconds: min(seconds, 86_400)) }
        switch request.path {
        case "/":
            let page = PageFiles.live(token: token)
            return .file(page.html, .html, fields: page.headerLines)
        case "/v1/film": return .file(film(), .json)
        case "/v1/film/live":
            let interval = request.value("every").flatMap { UInt64($0) } ?? 1_000
            return .events { self.camera.show(to: $0, interval: interval, film: film()) }
        case "/v1/moment":
            let name = "\(self.cluster.options.cluster)-\(TimeText.fileName(TimeText.now)).html"
            // The saved page opens at the time that the user was viewing.
            let opening = request.value("at").flatMap { UInt64($0) }
            let moment = opening.map { Array("{\"opensAt\":\($0),".utf8) + film().dropFirst() }
            return .file(
                PageFiles.saved(moment ?? film()),
                .html,
                fields: "\r\nContent-Disposition: attachment; filename=\"\(name)\""
            )
        default:
            return PageFiles.file(at: request.path).map {
                .file($0.bytes, $0.type, fields: "\r\nCache-Control: no-cache")
            }
        }
    }

    /// The default length of the recording that the dashboard loads.
    private static let shownSeconds: UInt64 = 600

    // MARK: Sample item

    public func writeSample(_ request: SupervisorAPI.SampleWrite) async throws(APIError)
        -> SupervisorAPI.SampleWritten
    {
        do throws(ClusterError) {
            let took = try await self.camera.sample.write(request.value, in: request.region)
            return SupervisorAPI.SampleWritten { $0.tookUs = took / 1_000 }
        } catch {
            throw APIError(503, error.message, hint: error.hint)
        }
    }
}
