import Dashboard
import JSON

/// A cluster of equal regions that is well, but for what a test changes.
struct SampleTimeline {
    var regions = ["us-east-1", "eu-west-1", "ap-northeast-1"]
    /// What differs, by the names of a moment's columns; `age` grows with the seconds.
    var changes: [(column: String, place: Int, value: JSONValue)] = []
    /// The second from which on it differs.
    var changedAt = 139
    var faults: [JSONValue] = []
    var events: [JSONValue] = []
    var conflicts: JSONValue = 0
    var triggers: [JSONValue] = []
    var caches: [JSONValue] = []
    var unshared: [JSONValue] = []
    /// Further members of every sample.
    var members: [String: JSONValue] = [:]

    static let length = 180
    /// A little after the last moment.
    static let end: UInt64 = 180_400_000
    private static let zones = ["a", "b", "c"]

    private var ways: [(Int, Int)] {
        self.regions.indices.flatMap { from in
            self.regions.indices.filter { $0 != from }.map { (from, $0) }
        }
    }

    var json: JSONValue {
        let nodes = self.regions.enumerated().flatMap { index, region in
            Self.zones.map { zone -> JSONValue in
                [
                    "name": .string("\(region)-\(zone)"), "region": .integer(index),
                    "zone": .string(zone),
                ]
            }
        }
        return [
            "format": 1, "kind": "cluster", "title": "three-regions",
            "beganAtMs": 1_797_908_400_000, "end": .integer(Self.length * 1_000_000),
            "regions": .array(self.regions.map { ["name": .string($0), "port": 8001] }),
            "nodes": .array(nodes),
            "ways": .array(self.ways.map { .array([.integer($0.0), .integer($0.1)]) }),
            "moments": .array((1...Self.length).map { self.moment($0) }),
            "faults": .array(self.faults), "events": .array(self.events), "experiment": .null,
        ]
    }

    var film: DashboardViewerTimeline {
        DashboardViewerTimeline(self.json) ?? DashboardViewerTimeline()
    }

    func moment(_ second: Int) -> JSONValue {
        func column(_ count: Int, _ value: (Int) -> JSONValue) -> JSONValue {
            .array((0..<count).map(value))
        }
        let (regions, ways) = (self.regions.count, self.ways.count)
        let nodes = regions * Self.zones.count
        let lags = [38_500, 81_200, 38_900, 107_300, 80_800, 107_900]
        var moment: JSONValue = [
            "at": .integer(second * 1_000_000),
            "reads": column(regions) { .integer([1_204, 310, 95][$0 % 3]) },
            "writes": column(regions) { .integer([203, 51, 8][$0 % 3]) },
            "errors": column(regions) { _ in 0 }, "waiting": column(regions) { _ in 0 },
            "outages": column(regions) { _ in .null }, "states": column(nodes) { _ in "ready" },
            "leads": column(nodes) { .integer([4, 3, 4][$0 % 3]) },
            "links": column(ways) { _ in "open" },
            "lag": column(ways) { .integer(lags[$0 % 6]) }, "arrived": column(ways) { _ in 51 },
            "behind": column(ways) { _ in 0 }, "oldest": column(ways) { _ in 0 },
            "conflicts": self.conflicts,
        ]
        if !self.triggers.isEmpty { moment["triggers"] = .array(self.triggers) }
        if !self.caches.isEmpty { moment["caches"] = .array(self.caches) }
        if !self.unshared.isEmpty { moment["unshared"] = .array(self.unshared) }
        for (name, value) in self.members { moment[name] = value }
        for (name, place, value) in self.changes where second >= self.changedAt {
            guard case .array(var values)? = moment[name] else { continue }
            values[place] =
                value == "age" ? .integer((second - self.changedAt) * 1_000_000) : value
            moment[name] = .array(values)
        }
        return moment
    }

    /// us-east-1 and eu-west-1 have lost each other 41 s ago.
    static var cut: SampleTimeline {
        var film = SampleTimeline()
        for (way, behind) in [(0, 1_204), (2, 51)] {
            film.changes += [
                ("links", way, "cut"), ("lag", way, .null), ("behind", way, .integer(behind)),
                ("oldest", way, "age"),
            ]
        }
        let ends = ["us-east-1-a", "eu-west-1-a"]
        let proof = [ends, ends.reversed()].map { ends -> JSONValue in
            [
                "what": .string(ends.joined(separator: " → ")), "before": "round trip 69.9 ms",
                "after": "nothing arrives (5 lost)", "ok": true, "unproved": .null,
            ]
        }
        film.faults = [
            Self.fault("f1", "partition", "us-east-1 ⇄ eu-west-1", regions: [0, 1], proof: proof)
        ]
        film.conflicts = 1
        film.events = [
            Self.event(2, "note", "ready after 1.1 s"),
            Self.event(60, "conflict", "us-east-1 lost a write of notes id=1 to eu-west-1"),
            Self.event(139, "fault", "fault f1: partition us-east-1 ⇄ eu-west-1"),
        ]
        return film
    }

    /// Ten regions, and several faults.
    static var ten: SampleTimeline {
        var film = SampleTimeline(regions: [
            "us-east-1", "us-west-2", "ca-central-1", "sa-east-1", "eu-west-1", "eu-central-1",
            "ap-south-1", "ap-southeast-1", "ap-southeast-2", "ap-northeast-1",
        ])
        film.changes = [
            ("states", 3, "dead"), ("outages", 2, "never answers"), ("waiting", 2, 12),
            ("errors", 2, 3),
            ("links", 39, "slow"),
        ]
        film.faults = [
            Self.fault("f2", "kill", "us-west-2-a", regions: [1], nodes: [3]),
            Self.fault("f3", "endpoint", "ca-central-1 silent", regions: [2]),
            Self.fault("f4", "slow", "eu-west-1 → ap-northeast-1 latency 200ms", regions: [4, 9]),
        ]
        return film
    }

    static func fault(
        _ id: String,
        _ kind: String,
        _ title: String,
        regions: [Int],
        nodes: [Int] = [],
        proof: [JSONValue] = []
    ) -> JSONValue {
        [
            "id": .string(id), "kind": .string(kind), "title": .string("\(kind) \(title)"),
            "from": 139_000_000, "to": .null, "until": .null, "state": "in force",
            "regions": .array(regions.map { .integer($0) }),
            "nodes": .array(nodes.map { .integer($0) }), "proof": .array(proof),
        ]
    }

    static func event(_ second: Int, _ kind: String, _ text: String) -> JSONValue {
        ["at": .integer(second * 1_000_000), "kind": .string(kind), "text": .string(text)]
    }
}
