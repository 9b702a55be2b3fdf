import Primitives

/// Who is the primary, as one node sees it.
///
/// When nobody has one, the lowest living place takes the next term. No majority is asked for: two
/// primaries at once cost a cache some entries, never a write, and a single survivor shall serve.
/// Of two the later term wins, and within a term the lower place.
struct Election: Sendable {
    private struct Peer {
        var heardAt: Instant
        var hasPrimary: Bool
    }

    let place: Int
    var members: [Int] {
        didSet {
            for other in self.peers.indices where !self.members.contains(other) { self.lose(other) }
        }
    }
    private(set) var term: UInt64 = 0
    private(set) var primary: Int?
    /// By place; nil for those that are not heard.
    private var peers = [Peer?](repeating: nil, count: CacheLimits.nodesMax)
    /// Until then it waits to hear of all others: one of them may be the primary.
    private var listensUntil: Instant?
    private var tickedAt: Instant

    init(place: Int, members: [Int], now: Instant) {
        precondition(
            members.contains(place) && members.allSatisfy((0..<CacheLimits.nodesMax).contains)
        )
        self.place = place
        self.members = members
        self.listensUntil = now + CacheLimits.silence
        self.tickedAt = now
    }

    var isPrimary: Bool { self.primary == self.place }

    /// This node and those that it hears.
    var living: [Int] { self.members.filter { $0 == self.place || self.peers[$0] != nil } }

    mutating func hear(_ message: CacheMessage, from sender: Int, now: Instant) {
        self.peers[sender] = Peer(heardAt: now, hasPrimary: message.primary != nil)
        if message.term > self.term { (self.term, self.primary) = (message.term, nil) }
        if message.primary != sender {
            // It has stepped down, or was started again.
            if self.primary == sender { self.primary = nil }
        } else if message.term == self.term, sender < self.primary ?? .max {
            self.primary = sender
        }
    }

    mutating func lose(_ other: Int) {
        self.peers[other] = nil
        if self.primary == other { self.primary = nil }
    }

    mutating func tick(now: Instant) {
        // While this node itself stood still, nobody was silent.
        let stood = now.since(self.tickedAt + CacheLimits.tick)
        self.tickedAt = now
        self.listensUntil = self.listensUntil.map { $0 + stood }
        for other in self.members {
            guard let heardAt = self.peers[other]?.heardAt else { continue }
            self.peers[other]?.heardAt = min(now, heardAt + stood)
            if now.since(heardAt + stood) >= CacheLimits.silence { self.lose(other) }
        }
        if let end = self.listensUntil, now >= end { self.listensUntil = nil }
    }

    /// Takes the next term if it is this node's turn.
    mutating func stand() {
        guard self.primary == nil else { return self.listensUntil = nil }
        let living = self.living
        if living.count == self.members.count { self.listensUntil = nil }
        guard self.listensUntil == nil, living.min() == self.place,
            !living.contains(where: { self.peers[$0]?.hasPrimary == true })
        else { return }
        (self.term, self.primary) = (self.term + 1, self.place)
    }
}
