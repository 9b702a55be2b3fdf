public import Dashboard
import History
import JSON
import Primitives
public import Simulation

/// Makes a film of a simulated run: what its camera saw, what its clients met, and what broke.
public struct SimulatedFilm {
    private let scenario: Scenario
    private let report: Report
    private let history: History
    private let footage: Footage
    /// Of the experiment that it was: when each began, and what it says.
    var steps: [(at: Instant, text: String)] = []

    /// Of a run that was filmed and kept its history.
    public init(_ scenario: Scenario, _ report: Report) {
        guard let history = report.history, let footage = report.footage else {
            preconditionFailure("the run was not filmed")
        }
        self.scenario = scenario
        self.report = report
        self.history = history
        self.footage = footage
    }

    /// - Parameters:
    ///   - title: of the film.
    ///   - messagesMax: of more messages those around the failure, or the first fault, are shown.
    /// - Returns: the film, which begins with the cluster's first start.
    public func film(title: String, messagesMax: Int = 200_000) -> Film {
        let plan = self.scenario.plan
        let names = plan.nodeNames
        var film = Film(
            .simulation,
            title: title,
            beganAtMilliseconds: nil,
            regions: plan.regions.map { Film.Region($0.name) },
            nodes: zip(names, plan.regionOfNode).map { name, region in
                let zone = name.dropFirst(plan.regions[region].name.count + 1)
                return Film.Node(name, region: region, zone: String(zone))
            },
            limits: .none
        )
        var traffic = FilmedTraffic(self.history)
        let conflicts = FilmedConflicts.events(self.history)
        var (uncounted, total) = (conflicts[...], UInt64(0))
        for sight in self.footage.moments {
            var moment = Self.moment(sight, &traffic)
            while let event = uncounted.first, event.at <= moment.at {
                total += uncounted.removeFirst().count
            }
            moment.conflicts = total
            film.append(moment)
        }
        let bands = FilmedFaults(self.footage, steps: self.steps).bands
        for band in bands { film.put(band) }
        let failure = self.report.failures.first
        let verdict = failure.map { failure in
            VerdictPath(failure, self.history, self.footage, plan)
        }
        let events = FilmedEvents(
            report: self.report,
            conflicts: conflicts,
            footage: self.footage,
            names: names
        )
        for event in events.all(bands, verdict) { film.add(event) }
        let focus = verdict?.opensAt ?? self.footage.faults.first?.from.nanoseconds
        let opensAt = focus ?? self.report.clientsBegan.nanoseconds
        let details = FilmedDetails(
            self.footage,
            self.history,
            focus: opensAt,
            messagesMax: messagesMax
        )
        film.details =
            details.members + [
                .init("verdict", verdict?.json ?? .null), .init("opensAt", FilmTime.json(opensAt)),
            ]
        return film
    }

    // MARK: Moments

    private static func moment(_ sight: Sight, _ traffic: inout FilmedTraffic) -> Moment {
        let time = sight.at.nanoseconds
        var moment = Moment(at: FilmTime.microseconds(time))
        for (region, outage) in sight.outages.enumerated() {
            var figures = traffic.region(region, at: time)
            figures.outage = outage
            moment.regions.append(figures)
        }
        moment.nodes = zip(sight.states, sight.leads).map { state, leads in
            Moment.Node(state: state.rawValue, leads: leads)
        }
        moment.ways = sight.ways.map { seen in
            let (arrived, lag) = traffic.way(seen.from, seen.to, at: time)
            var way = Moment.Way()
            way.link = Self.link(seen.link)
            way.lag = lag.map { $0 / 1_000 }
            way.arrived = arrived
            way.behind = Self.figure(seen.behind, isPartial: seen.isPartial)
            way.oldest = Self.figure(seen.oldest.map { $0 / 1_000 }, isPartial: seen.isPartial)
            return way
        }
        return moment
    }

    private static func figure(_ count: UInt64?, isPartial: Bool) -> JSONValue {
        guard let count else { return .null }
        return isPartial ? .string("≥\(count)") : .integer(count)
    }

    private static func link(_ link: Sight.LinkState) -> Moment.Link {
        switch link {
        case .open: .open
        case .slow: .slow
        case .lossy: .lossy
        case .partlyCut: .partlyCut
        case .cut: .cut
        case .paused: .paused
        }
    }
}
