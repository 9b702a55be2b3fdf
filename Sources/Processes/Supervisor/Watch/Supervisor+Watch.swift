import CommandKit
import DNSFailover
import Dashboard
import EventLoop
import HTTP
import JSON
import Primitives
import Topology

/// The cluster as a film: who watches it, and what the live page asks for.
extension Supervisor {
    func makeCamera() -> Camera {
        let now = self.loop.now
        let ago = (now - min(now, self.startedAt)) / 1_000_000
        let cast = Cast(self.topology)
        self.changes.tell = { [unowned self] in self.note($0, .table) }
        return Camera(
            self.makeFilm(of: cast, beganAt: TimeText.now / 1_000_000 - ago),
            cast,
            self.changes,
            self.conflicts,
            self.makeSampleItem(),
            self.caches,
            gatewayPort: self.ports.gateway,
            startedAt: self.startedAt,
            on: self.loop
        ) { [unowned self] in
            guard let policy = self.topology.routing?.policy else { return nil }
            let status = await self.routes.status(withinMilliseconds: 1_000)
            return RouteFigures(policy: policy, status: status)
        } standing: { [unowned self] film, cast in
            MomentMaker.Standing(
                states: cast.nodes.map { self.nodes[$0] }.map { node in
                    var state = NodeState(phase: node.condition.rawValue, report: nil)
                    state.take(node)
                    return state
                },
                outages: cast.regions.map { region in
                    let endpoint = self.plan.endpoint(of: region)
                    return endpoint.outage
                        ?? (endpoint.latency > 0 ? OutageWords.answersLate : nil)
                },
                links: self.plan.links(film, cast),
                clocks: self.hosts?.clocks(of: film, self.nodes)
            )
        }
    }

    /// Lets the film show the nodes and regions that there are now.
    func recastFilm() {
        let (camera, cast) = (self.camera, Cast(self.topology))
        guard cast != camera.cast else { return }
        let film = self.makeFilm(of: cast, beganAt: camera.film.beganAtMilliseconds)
        camera.recast(film, cast, cast.regions == camera.cast.regions ? nil : self.makeSampleItem())
        for active in self.scheduler.faults { self.show(active.occurrence, of: active) }
    }

    private func makeFilm(of cast: Cast, beganAt: UInt64?) -> Film {
        Film(
            .cluster,
            title: self.options.cluster,
            beganAtMilliseconds: beganAt,
            regions: cast.regions.map {
                Film.Region(self.topology.regions[$0].name, port: self.ports.regions[$0])
            },
            nodes: cast.nodes.map { self.topology.nodes[$0] }.map { node in
                let region = cast.regions.firstIndex(of: Int(node.region.rank))!
                return Film.Node(node.name, region: region, zone: node.zone, host: node.host)
            }
        )
    }

    func makeCacheWatch() -> CacheWatch {
        CacheWatch(on: self.loop) { [unowned self] in
            await self.dax.report()
        } nodePorts: { [unowned self] region in
            self.nodes.filter { $0.region == region && $0.answers }.map(\.port)
        } tell: { [unowned self] kind, text in
            // Under load items are stale again and again: that is for the film, not for the log.
            guard kind != .node else { return self.note(text, kind) }
            self.camera.add(kind, text)
        }
    }

    private func makeSampleItem() -> SampleItem {
        SampleItem(self.regionNames, TableClient(self.state, on: self.loop), on: self.loop) {
            [unowned self] region in
            self.nodes.first { $0.region == region && $0.answers }?.port
        }
    }

    // MARK: Faults

    func show(_ occurrence: Occurrence, of active: ActiveFault) {
        if occurrence.liftedAt == nil, self.plan.holds(fault: active.id) {
            occurrence.reach = self.plan.reach(of: active.id, in: self.topology)
        }
        let isFirst = occurrence === active.first
        var band = FaultBand(
            id: occurrence.name,
            kind: type(of: active.fault).kind,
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
        if isFirst { band.proof = (active.proof ?? []).map(\.json) }
        if occurrence === active.occurrence { band.healProof = active.healProof.map(\.json) }
        self.camera.put(band)
    }

    // MARK: The page

    /// Answers that are no JSON: the page, its files, films and their streams.
    func page(_ request: ControlRequest) -> ServerAnswer? {
        guard request.method == .get || request.method == .head else { return nil }
        let seconds = request.value("last").flatMap { UInt64($0) } ?? Self.shownSeconds
        let film = { self.camera.film(lastSeconds: min(seconds, 86_400)) }
        switch request.path {
        case "/":
            let page = PageFiles.live(token: self.server?.pageGuard.token ?? "")
            return .file(page.html, .html, fields: page.headerLines)
        case "/v1/film": return .file(film(), .json)
        case "/v1/film/live":
            let interval = request.value("every").flatMap { UInt64($0) } ?? 1_000
            return .events { self.camera.show(to: $0, interval: interval, film: film()) }
        case "/v1/moment":
            let name = "\(self.options.cluster)-\(TimeText.fileName(TimeText.now)).html"
            // Whoever looks at the past means that moment.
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

    /// Ten minutes: what a page plays again.
    private static let shownSeconds: UInt64 = 600

    // MARK: The sample

    func writeSample(_ body: JSONValue) async -> ControlAnswer {
        guard let region = body["region"]?.string, let value = body["value"]?.string else {
            return .error(400, "the body must be {\"region\", \"value\"}")
        }
        do throws(ClusterError) {
            let took = try await self.camera.sample.write(value, in: region)
            return ControlAnswer(200, ["status": 200, "tookUs": .integer(took / 1_000)])
        } catch {
            return .error(503, error.message, hint: error.hint)
        }
    }
}
