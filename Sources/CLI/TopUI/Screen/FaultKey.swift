import Dashboard
import JSON

/// The faults that have a key, each for what it can be done to.
enum FaultKey: Character, CaseIterable {
    case cut = "c"
    case slow = "s"
    case kill = "k"
    case freeze = "f"
    case down = "d"
    case pause = "p"
    case skew = "t"

    var word: String {
        switch self {
        case .cut: "cut"
        case .slow: "slow"
        case .kill: "kill"
        case .freeze: "freeze"
        case .down: "down"
        case .pause: "pause"
        case .skew: "time"
        }
    }

    /// For the page that explains all keys.
    var explanation: String {
        switch self {
        case .cut: "partition two regions, or isolate one region or node"
        case .slow:
            "add \(Self.latencyAdded / 1_000) ms of latency to those links, in each direction"
        case .kill: "kill -9 a node, or all nodes of a region"
        case .freeze: "freeze processes (SIGSTOP)"
        case .down: "take a region down: network, clients and processes at once"
        case .pause: "pause replication; changes queue"
        case .skew:
            "set clocks \(Self.clockBehind / 1_000_000_000) s behind (clock skew)"
        }
    }

    /// In microseconds, and in nanoseconds.
    private static let latencyAdded = 200_000
    private static let clockBehind = 2_000_000_000

    /// The body of `POST /v1/faults`; nil where this cannot be done.
    func request(for selection: Selection, in film: FilmCopy) -> JSONValue? {
        switch selection {
        case .way(let way):
            let (from, to) = film.ways[way]
            return self.request(film.regions[from].name, film.regions[to].name, isRegion: false)
        case .region(let region):
            return self.request(film.regions[region].name, nil, isRegion: true)
        case .node(let node):
            return self.request(film.nodes[node].name, nil, isRegion: false)
        case .fault: return nil
        }
    }

    private func request(_ name: String, _ other: String?, isRegion: Bool) -> JSONValue? {
        let target = JSONValue.string(name)
        let rest = JSONValue.string(other ?? "rest")
        let isPair = other != nil
        switch self {
        case .cut: return ["kind": "partition", "a": target, "b": rest]
        case .slow:
            return [
                "kind": "slow", "a": target, "b": rest, "latencyUs": .integer(Self.latencyAdded),
            ]
        case .kill: return isPair ? nil : ["kind": "kill", "target": target]
        case .freeze: return isPair ? nil : ["kind": "freeze", "target": target]
        case .down: return isRegion ? ["kind": "region-down", "region": target] : nil
        case .pause:
            guard isPair || isRegion else { return nil }
            var json: JSONValue = ["kind": "pause-replication", "a": target]
            if isPair { json["b"] = rest }
            return json
        case .skew:
            return isPair
                ? nil
                : ["kind": "clock", "target": target, "offsetNs": .integer(-Self.clockBehind)]
        }
    }
}
