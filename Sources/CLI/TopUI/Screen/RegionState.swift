import CommandKit
import Dashboard

/// How a region is; the live page says the same of it.
enum RegionState: Equatable {
    case unknown, starting, up
    /// So many of its nodes are ready, and these are a majority.
    case partly(Int, of: Int)
    /// As many, and too few.
    case minority(Int, of: Int)
    /// Too few nodes are ready, but some partitions still have their leaders.
    case partlyDown
    case down
    /// Its endpoint fails clients, so: `never answers`.
    case failing(String)

    init(of region: Int, in film: FilmCopy) {
        guard let moment = film.last else {
            self = .unknown
            return
        }
        let states = film.nodes(of: region).map { moment.nodes[$0].state }
        let ready = states.filter { $0 == "ready" }.count
        let running = film.nodes(of: region).map { moment.nodes[$0] }.filter {
            ["ready", "leaderless"].contains($0.state)
        }
        if ready == states.count {
            self = .up
        } else if states.allSatisfy({ $0 == "starting" }) {
            self = .starting
        } else if ready * 2 <= states.count, running.count > 1,
            running.contains(where: { $0.leads ?? 0 > 0 })
        {
            self = .partlyDown
        } else if ready == 0 {
            self = .down
        } else {
            let isMajority = ready * 2 > states.count
            self =
                isMajority ? .partly(ready, of: states.count) : .minority(ready, of: states.count)
        }
        guard let outage = moment.regions[region].outage else { return }
        // A lesser fault of the endpoint does not hide that the nodes serve nobody.
        if self.isServed || !Self.failing(outage).isServed { self = .failing(outage) }
    }

    /// Clients get what they ask for, if late or not always.
    var isServed: Bool {
        switch self {
        case .up, .partly: true
        case .failing(let outage):
            outage == OutageWords.answersLate || outage == OutageWords.failsSome
        case .unknown, .starting, .minority, .partlyDown, .down: false
        }
    }

    /// In six columns.
    var word: String {
        switch self {
        case .unknown: "–"
        case .starting: "starts"
        case .partlyDown: "partly"
        case .up: "up"
        case .partly(let ready, let count), .minority(let ready, let count): "\(ready) of \(count)"
        case .down: "down"
        case .failing("never answers"): "silent"
        case .failing(OutageWords.answersLate): "slow"
        case .failing(OutageWords.failsSome): "partly"
        case .failing(let outage): outage.hasPrefix("refuse") ? "refuse" : "errors"
        }
    }

    /// As a sentence goes on behind the region's name.
    var saying: String {
        switch self {
        case .unknown: "unknown"
        case .starting: "starting"
        case .up: "up"
        case .partly(let ready, let count): "with \(ready) of \(count) nodes"
        case .partlyDown: "partly down"
        case .minority: "without a majority"
        case .down: "down"
        // The values of `outage` are stable JSON; the screen uses the names of `--shape`.
        case .failing("never answers"): "silent"
        case .failing(OutageWords.answersLate): "slow"
        case .failing(let outage): outage.replacing("answers ", with: "returns error ")
        }
    }

    var look: Look {
        switch self {
        case .unknown: .dim
        case .up: .good
        case .starting, .partly: .warning
        case .minority, .partlyDown, .down: .bad
        case .failing: self.isServed ? .warning : .bad
        }
    }
}

extension Moment.Link {
    /// Changes cannot pass.
    var isClosed: Bool { self == .cut || self == .paused }

    var look: Look {
        switch self {
        case .open, .unused: .dim
        case .slow, .lossy, .partlyCut: .warning
        case .cut, .paused: .bad
        }
    }
}
