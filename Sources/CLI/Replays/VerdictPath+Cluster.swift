import CommandKit
import History
import Primitives
import Simulation

/// What happened to the cluster on the way: faults, deaths, new leaders, and what never healed.
extension VerdictPath {
    private static let faultsMax = 8
    private static let incidentsMax = 6

    mutating func addFaults(since time: UInt64) {
        let spans = self.footage.faults.filter { span in
            span.from.nanoseconds <= self.at && (span.to?.nanoseconds ?? .max) >= time
                && self.touches(span)
        }
        for span in spans.suffix(Self.faultsMax) {
            var text = "fault: \(span.text)"
            let to = span.to ?? Instant(nanoseconds: .max)
            if to.nanoseconds > self.at {
                text += ", still active"
            } else if to > span.from {
                text += ", for \(Figures.duration(to.since(span.from)))"
            }
            let node = span.nodes.count == 1 ? span.nodes[0] : nil
            self.add(span.from.nanoseconds, text, node: node)
        }
    }

    /// Whether a fault touches what the failure names; all do when it names no place.
    private func touches(_ span: Footage.FaultSpan) -> Bool {
        if !self.clues.nodes.isEmpty {
            return span.nodes.contains(where: self.clues.nodes.contains)
        }
        return self.clues.regions.isEmpty
            || span.regions.contains(where: self.clues.regions.contains)
    }

    /// Who led the groups that the failure names, which of its nodes died, and what the run did.
    mutating func addIncidents(since time: UInt64) {
        guard self.failure.source != .checker else { return }
        let found = self.footage.incidents.filter { incident in
            guard incident.at.nanoseconds <= self.at else { return false }
            let isRecent = incident.at.nanoseconds >= time
            switch incident.what {
            case .leads(let group, _):
                return self.clues.groups.contains(group) && self.isNear(incident.node)
            case .starts, .dies:
                let isNamed = incident.node.map(self.clues.nodes.contains) ?? false
                return isRecent && (isNamed || self.clues.nodes.isEmpty)
            case .note: return isRecent
            }
        }
        for incident in found.suffix(Self.incidentsMax) {
            let node = incident.node.map { self.names[$0] } ?? ""
            self.add(
                incident.at.nanoseconds,
                incident.what.text(of: node),
                node: incident.node
            )
        }
    }

    /// What was not as it should be when the run gave up waiting.
    mutating func addLacks() {
        guard self.failure.source == .liveness || self.failure.source == .convergence,
            let sight = self.footage.moments.last
        else { return }
        for (node, state) in sight.states.enumerated() where state != .ready {
            self.add(self.at, "\(self.names[node]) is still \(state.rawValue)", node: node)
        }
        let regions = self.history.names.regions
        for way in sight.ways where way.behind ?? 0 > 0 {
            let count = Figures.count(Int(way.behind ?? 0), "change")
            self.add(
                self.at,
                "\(regions[way.to]) is still missing \(count) from \(regions[way.from])"
            )
        }
    }

    /// In a region of which the failure speaks: groups have the same numbers in all.
    private func isNear(_ node: Int?) -> Bool {
        guard let node, let one = self.clues.nodes.first else { return true }
        return self.regionOfNode[node] == self.regionOfNode[one]
    }
}

extension Footage.Incident.What {
    func text(of node: String) -> String {
        switch self {
        case .starts: "\(node) starts"
        case .dies: "\(node) crashes"
        case .leads(0, let term): "\(node) leads the catalog, term \(term)"
        case .leads(let group, let term): "\(node) leads partition \(group), term \(term)"
        case .note(let text): text
        }
    }
}
