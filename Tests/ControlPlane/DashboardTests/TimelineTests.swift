import ControlAPI
import Dashboard
import JSON
import Testing

@Suite("A film") struct TimelineTests {
    private func film(_ limits: TimelineLimits = TimelineLimits()) -> ClusterTimeline {
        ClusterTimeline(
            .cluster,
            title: "two",
            beganAtMilliseconds: 1_700_000_000_000,
            regions: [.init("us-east-1", port: 8001), .init("eu-west-1", port: 8002)],
            nodes: [.init("us-east-1-a", region: 0, zone: "a")],
            limits: limits
        )
    }

    private func json(_ film: ClusterTimeline, last: UInt64 = .max) throws -> JSONValue {
        try JSONValue(parsing: film.serialized(last: last))
    }

    private func list(
        _ name: String,
        _ film: ClusterTimeline,
        last: UInt64 = .max
    ) throws -> [JSONValue] { try #require(try self.json(film, last: last)[name]?.array) }

    @Test("an empty timeline encodes as complete JSON")
    func empty() throws {
        let json = try self.json(self.film())
        #expect(json["kind"] == "cluster" && json["moments"] == [] && json["experiment"] == .null)
        #expect(json["ways"] == [[0, 1], [1, 0]])
    }

    @Test(
        "the phrases of earlier releases become failures",
        arguments: [
            ("refuses connections", RegionFailure(.reject)), ("never answers", .init(.silent)),
            ("answers 503", .init(.errors, error: "503")), ("answers late", .init(.slow)),
            ("fails some requests", .init(.errors, isPartial: true)),
        ]
    )
    func releasedPhrases(phrase: String, failure: RegionFailure) throws {
        let sample = TimelineSample.upgrade(["outages": [.null, .string(phrase)]])
        #expect(try sample["failures"]?.decoded(as: [RegionFailure?].self) == [nil, failure])
        #expect(failure.releasedPhrase == phrase)
    }

    @Test("a sample that has failures keeps them")
    func currentFailures() {
        var sample = TimelineSample(at: 0)
        sample.regions = [.init()]
        sample.regions[0].failure = RegionFailure(.dead)
        sample.regions[0].releasedOutage = "refuses connections"
        #expect(
            TimelineSample.upgrade(sample.json)["failures"] == [
                ["shape": "dead", "isPartial": false]
            ]
        )
    }

    @Test("unknown values encode as null, and bounds stay bounds")
    func unknown() throws {
        var film = self.film()
        var moment = TimelineSample(at: 1_000_000)
        var way = TimelineSample.RegionLink()
        way.behind = "≥12"
        (moment.regions, moment.links) = ([.init(), .init()], [way, .init()])
        film.appendSample(moment)
        let told = try #require(try self.list("moments", film).first)
        #expect(told["writes"] == [.null, .null] && told["behind"] == ["≥12", .null])
        #expect(told["conflicts"] == .null)
    }

    @Test("a timeline's tail has its samples, its events and every overlapping fault")
    func lastPart() throws {
        var film = self.film()
        for second in 1...60 { film.appendSample(TimelineSample(at: UInt64(second) * 1_000_000)) }
        for (id, to) in [("f1", 20_000_000), ("f2", 55_000_000), ("f3", nil)] as [(String, UInt64?)]
        {
            var fault = TimelineFault(id: id, kind: "kill", title: id, from: 1, state: .inForce)
            fault.to = to
            film.upsertFault(fault)
        }
        film.addEvent(TimelineEvent(at: 52_000_000, .note, "late"))
        film.addEvent(TimelineEvent(at: 3_000_000, .note, "early"))
        let last: UInt64 = 10_000_000
        #expect(try self.list("moments", film, last: last).count == 11)
        #expect(try self.list("faults", film, last: last).map { $0["id"]?.string } == ["f2", "f3"])
        #expect(try self.list("events", film, last: last).map { $0["text"]?.string } == ["late"])
        #expect(film.events.map(\.text) == ["early", "late"])
    }

    @Test("a timeline stays within its limits and keeps every active fault")
    func limits() throws {
        var limits = TimelineLimits()
        (limits.samplesMax, limits.eventsMax, limits.faultsMax) = (100, 10, 5)
        var film = self.film(limits)
        film.upsertFault(TimelineFault(id: "f0", kind: "kill", title: "", from: 0, state: .inForce))
        for second in 1...1_000 {
            film.appendSample(TimelineSample(at: UInt64(second)))
            film.addEvent(TimelineEvent(at: UInt64(second), .note, "\(second)"))
            var fault = TimelineFault(
                id: "f\(second)",
                kind: "kill",
                title: "",
                from: UInt64(second),
                state: .healed
            )
            fault.to = UInt64(second)
            film.upsertFault(fault)
            #expect(film.events.count <= 10 && film.faults.count <= 5)
        }
        #expect(film.faults.first?.id == "f0")
        #expect((85...100).contains(try self.list("moments", film).count))
    }

    @Test("details are kept unchanged, and count toward the memory until they are dropped")
    func memory() {
        var limits = TimelineLimits()
        limits.eventsMax = 3
        var film = self.film(limits)
        let details: JSONValue = ["key": .string("\"é\n" + String(repeating: "x", count: 10_000))]
        var event = TimelineEvent(at: 1, .conflict, "")
        event.conflict = details
        for _ in 1...20 { film.addEvent(event) }
        var fault = TimelineFault(id: "f1", kind: "kill", title: "", from: 0, state: .inForce)
        fault.proof = [details]
        film.upsertFault(fault)
        #expect(film.events.map(\.conflict) == [details, details, details])
        #expect(film.faults.map(\.proof) == [[details]] && film.faults[0].healProof.isEmpty)
        #expect((40_000..<55_000).contains(film.memoryBytes))
    }

    @Test("conflicts do not push out what caused them")
    func conflicts() {
        var limits = TimelineLimits()
        limits.eventsMax = 10
        var film = self.film(limits)
        film.addEvent(TimelineEvent(at: 1, .fault, "cut"))
        for time in 2...100 { film.addEvent(TimelineEvent(at: UInt64(time), .conflict, "\(time)")) }
        film.addEvent(TimelineEvent(at: 101, .heal, "healed"))
        #expect(film.events.map(\.at) == [1] + (93...101))
        #expect(film.events.filter { $0.kind == .conflict }.map(\.count).reduce(0, +) == 99)
    }

    @Test("updating a fault with identical data reports no change")
    func news() {
        var film = self.film()
        var fault = TimelineFault(id: "f1", kind: "kill", title: "", from: 0, state: .measuring)
        let first = [film.upsertFault(fault), film.upsertFault(fault)]
        fault.state = .inForce
        let second = [film.upsertFault(fault), film.upsertFault(fault)]
        #expect(first == [true, false] && second == [true, false])
        #expect(film.faults == [fault])
    }
}
