public import CommandKit
public import ControlAPI
import ControlServer
public import Dashboard
import EventLoop
import HTTPClient
import JSON
import Telemetry

/// Films a cluster while it runs: looks every second, keeps the last hour, and shows it to whoever
/// watches.
///
/// Who watches closely gets a moment more often; what is kept has one a second.
@MainLoop public final class Camera {
    public private(set) var film: Film
    private(set) var cast: Cast
    private var maker: MomentMaker
    let viewers = Viewers()
    private let loop: EventLoop
    private let http: HTTPClient
    private let sleeper: Sleeper
    private var gatewayResponses = ResponseCache(GatewayAPI.status)
    private let changes: ChangeWatch
    private let conflicts: ConflictWatch
    private var triggers: TriggerWatch
    private let caches: CacheWatch
    private(set) var sample: SampleItem
    private let gatewayPort: UInt16
    private let standing: (Film, Cast) -> MomentMaker.Standing
    /// Nil without a global endpoint.
    private let route: @MainLoop () async -> RouteFigures?
    private var clock: FilmClock
    private var keptAt: UInt64 = 0
    /// The time of the last sample that viewers received, on the timeline.
    private var shownAt: UInt64 = 0
    /// Something was broken or mended: people want to see it at once.
    private var isHurried = false
    private var stage = ExperimentStage()

    static let intervalMin: UInt64 = 250
    /// Nobody makes it look more seldom than it does for itself.
    private static let intervalMax = ListeningPace.interval

    init(
        _ film: Film,
        _ cast: Cast,
        _ changes: ChangeWatch,
        _ conflicts: ConflictArchive,
        _ sample: SampleItem,
        _ caches: CacheWatch,
        gatewayPort: UInt16,
        startedAt: UInt64,
        on loop: EventLoop,
        route: @escaping @MainLoop () async -> RouteFigures?,
        standing: @escaping (Film, Cast) -> MomentMaker.Standing
    ) {
        self.film = film
        // A replay aligns the timeline with a report by this reading of the monotonic clock.
        self.film.details = [.init("startedAtNs", .integer(startedAt))]
        self.cast = cast
        self.maker = MomentMaker(film, ids: cast.nodes)
        self.changes = changes
        self.conflicts = ConflictWatch(conflicts, film, on: loop)
        self.triggers = TriggerWatch(film)
        self.sample = sample
        self.caches = caches
        self.gatewayPort = gatewayPort
        self.clock = FilmClock(startedAt: startedAt)
        self.loop = loop
        self.http = HTTPClient(loop, keepsConnections: true)
        self.sleeper = Sleeper(loop)
        self.standing = standing
        self.route = route
    }

    /// A time on the loop's clock as one of the film.
    public func time(_ at: UInt64) -> UInt64 { self.clock.time(at) }

    // MARK: Filming

    /// Goes on with a film of other nodes, and with another sample if the regions are others, too.
    ///
    /// Moments and faults name nodes by their places, so those of the past are not taken over.
    func recast(_ film: Film, _ cast: Cast, _ sample: SampleItem?) {
        let former = self.film
        (self.film, self.cast) = (film, cast)
        self.film.experiment = former.experiment
        self.film.details = former.details
        // Conflicts name regions by their places.
        for event in former.events where sample == nil || event.kind != .conflict {
            self.film.add(event)
        }
        self.maker = MomentMaker(film, ids: cast.nodes)
        if let sample {
            self.sample = sample
            self.conflicts.regions = film.regions.map(\.name)
            self.triggers = TriggerWatch(film)
        }
        self.viewers.send("film", self.film.bytes())
        self.showSample()
        self.isHurried = true
    }

    /// Goes on until the cluster ends.
    public func run(until isOver: @escaping @MainLoop () -> Bool) {
        MainLoop.start {
            while !isOver() {
                let begun = self.loop.now
                let answering = await self.look() / 1_000_000
                await self.pause(ListeningPace.pause(after: answering), since: begun)
            }
        }
    }

    /// Waits for the next look; somebody who begins to watch closely does not wait with it.
    private func pause(_ pace: UInt64, since begun: UInt64) async {
        let elapsed = { (self.loop.now - begun) / 1_000_000 }
        // With many tables even a look a second would be too much.
        let wanted = {
            max(pace > ListeningPace.interval ? pace : 0, self.viewers.interval ?? pace)
        }
        while !self.isHurried || self.viewers.isEmpty {
            let (whole, passed) = (wanted(), elapsed())
            guard passed < whole else { break }
            // Only viewers need it to notice a fault early, and a new viewer wakes it.
            let limit = self.viewers.isEmpty ? whole : Self.intervalMin
            await self.sleeper.sleep(milliseconds: min(whole - passed, limit))
        }
        self.isHurried = false
    }

    /// Asks everybody, and gives how long the slowest took.
    private func look() async -> UInt64 {
        async let status = self.gatewayStatus()
        async let routeStatus = self.route()
        let answering = await self.changes.look()
        let (gateway, route) = await (status, routeStatus)
        let now = self.loop.now
        self.clock.look(now: now)
        var moment = self.maker.moment(
            at: self.time(now),
            self.changes.census,
            gateway,
            self.standing(self.film, self.cast),
            now: now
        )
        moment.conflicts = self.listConflicts(until: moment.at)
        let triggers = self.triggers.look(self.changes.census, now: now)
        moment.triggers = triggers.figures
        moment.caches = self.caches.figures(self.film.regions.map(\.name))
        moment.route = route?.figures(self.film.regions.map(\.name))
        self.show(moment, now: now)
        for event in triggers.events { self.add(event, at: moment.at) }
        self.conflicts.look(self.changes.census.conflictsCounted)
        if self.stage.isForsaken(now: now) { self.put(experiment: self.stage.forsaken) }
        await self.lookAtSample()
        return answering
    }

    private func lookAtSample() async {
        let census = self.changes.census
        let tables = self.film.regions.map { census.tableNames(in: $0.name) }
        guard !self.viewers.isEmpty else { return self.sample.makeWay(for: tables) }
        if await self.sample.look(tables) { self.showSample() }
    }

    private func showSample() {
        self.viewers.send("sample", JSONValue(encoding: self.sample.report))
    }

    /// Begins to make the sample where nobody has a table; viewers see how it comes to be.
    public func makeSample() async -> SupervisorAPI.Sample {
        await self.changes.look()
        await self.lookAtSample()
        guard self.sample.begin() else { return self.sample.report }
        MainLoop.start {
            do throws(ClusterError) {
                try await self.sample.make()
            } catch {
                self.add(.table, "could not create the sample item: \(error.message)")
            }
            self.showSample()
        }
        self.showSample()
        return self.sample.report
    }

    private func gatewayStatus() async -> GatewayVoice? {
        let request = GatewayAPI.status.request(port: self.gatewayPort, timeoutMilliseconds: 1_000)
        let result = await self.http.send(request)
        let status = self.gatewayResponses.response(result, port: self.gatewayPort)
        return status.map { GatewayVoice(status: $0, heardAt: self.loop.now) }
    }

    private func show(_ moment: Moment, now: UInt64) {
        self.shownAt = moment.at
        // The clock of the loop may be late by some milliseconds.
        let isKept = now >= self.keptAt + ListeningPace.interval * 950_000
        if isKept {
            self.keptAt = now
            self.viewers.send("moment", self.film.append(moment))
        } else {
            self.viewers.send("moment", moment.json)
        }
    }

    func add(_ event: FilmEvent) {
        self.film.add(event)
        self.viewers.send("event", event.json)
    }

    /// Adds what happens now.
    public func add(_ kind: FilmEvent.Kind, _ text: String) {
        self.add(FilmEvent(at: self.time(self.loop.now), kind, text))
    }

    private func add(_ event: FilmEvent, at time: UInt64) {
        var event = event
        event.at = time
        self.add(event)
    }

    /// Adds the new conflict events, and returns the total for the sample at `time`.
    ///
    /// No event is placed before the previous sample, so every sample's total matches the events up
    /// to it. Conflicts from before the cluster started are counted but not listed.
    private func listConflicts(until time: UInt64) -> UInt64? {
        let (events, total) = self.conflicts.take()
        for (event, ago) in events where ago < time {
            self.add(event, at: min(time, max(time - ago, self.shownAt + 1)))
        }
        return total
    }

    func put(_ fault: FaultBand) {
        guard self.film.put(fault) else { return }
        self.viewers.send("fault", fault.json)
        self.isHurried = true
    }

    /// Shows how an experiment stands; false while that of another run does.
    public func take(experiment: SupervisorAPI.ExperimentProgress) -> Bool {
        guard self.stage.take(experiment, now: self.loop.now) else { return false }
        self.put(experiment: experiment)
        return true
    }

    private func put(experiment: SupervisorAPI.ExperimentProgress) {
        var json = JSONValue(encoding: experiment)
        json["faultAt"] = JSONValue(encoding: experiment.faultAtNs.map(self.time))
        self.film.experiment = json
        self.viewers.send("experiment", json)
    }

    // MARK: Showing

    /// The last so many seconds, as JSON.
    func film(lastSeconds seconds: UInt64) -> [UInt8] {
        self.film.bytes(last: seconds * 1_000_000)
    }

    /// Shows a stream what was until now, and then all that happens.
    func show(to stream: EventStream, interval: UInt64, film: [UInt8]) {
        guard stream.send("film", film),
            stream.send("sample", JSONValue(encoding: self.sample.report).serialized())
        else { return }
        self.viewers.add(stream, interval: min(max(interval, Self.intervalMin), Self.intervalMax))
        self.sleeper.wake()
    }
}
