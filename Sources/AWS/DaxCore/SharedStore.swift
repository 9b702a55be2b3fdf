import Primitives

/// One node's copy of the entries that a cluster shares.
///
/// Only the primary stores, and its replicas follow in its order. What anybody else has to say of
/// an item can only drop it. A replica that has missed something empties itself, since it cannot
/// know what.
struct SharedStore: Sendable {
    private typealias Position = CacheMessage.Position

    var store: CacheStore
    var watch = KeyWatch()
    var figures = CacheFigures()
    private(set) var election: Election
    private var position = Position()
    /// Where this node stood when it last became the primary.
    private var origin = Position()

    init(_ election: Election, _ settings: CacheSettings) {
        self.election = election
        self.store = CacheStore(settings)
    }

    /// Changes the entries of all nodes.
    mutating func publish(_ change: CacheMessage.Change, into effects: inout [CacheEffect]) {
        let change = self.election.isPrimary ? change : Self.weakened(change)
        self.apply(change)
        self.tell(change, into: &effects)
    }

    /// Changes those of the others only.
    mutating func tell(_ change: CacheMessage.Change?, into effects: inout [CacheEffect]) {
        let message = CacheMessage(
            term: self.election.term,
            primary: self.election.primary,
            sequence: self.position.sequence,
            origin: self.election.isPrimary && self.position.sequence == 0 ? self.origin : nil,
            change: change
        )
        if change != nil, self.election.isPrimary { self.position.sequence += 1 }
        for place in self.election.members where place != self.election.place {
            effects.append(.send(message, to: place))
        }
    }

    mutating func receive(
        _ message: CacheMessage,
        from sender: Int,
        now: Instant,
        into effects: inout [CacheEffect]
    ) {
        guard sender != self.election.place, self.election.members.contains(sender) else { return }
        self.elect(into: &effects) { $0.hear(message, from: sender, now: now) }
        let isFollowed = self.election.primary == sender && self.election.term == message.term
        if isFollowed {
            let next = Position(term: message.term, primary: sender, sequence: message.sequence)
            self.move(to: next, from: message.origin)
        }
        guard let change = message.change else { return }
        if isFollowed {
            self.position.sequence += 1
            return self.apply(change)
        }
        let weak = Self.weakened(change)
        if case .drop(let keys) = weak { for key in keys { self.watch.disturb(key) } }
        self.apply(weak)
        // An entry that it has sent before may reach a replica after the other's word.
        if self.election.isPrimary { self.tell(weak, into: &effects) }
    }

    /// Lets the election know something, and follows its outcome.
    mutating func elect(into effects: inout [CacheEffect], _ news: (inout Election) -> Void) {
        let before = (self.election.term, self.election.primary)
        news(&self.election)
        self.election.stand()
        guard before != (self.election.term, self.election.primary) else { return }
        self.watch.disturbAll()
        if self.election.isPrimary {
            self.origin = self.position
            let next = Position(term: self.election.term, primary: self.election.place)
            self.move(to: next, from: self.origin)
        }
        self.tell(nil, into: &effects)
    }

    /// Entries outlast a primary only where just as much was heard of it as by its successor.
    private mutating func move(to next: Position, from origin: Position?) {
        let beginsNextTerm = next.term == self.position.term + 1 && origin == self.position
        defer { self.position = next }
        guard next != self.position, !beginsNextTerm, self.store.bytes > 0,
            self.store.settings.bug != .cacheMissesGap
        else { return }
        self.store.flush(nil)
        self.figures.emptied += 1
    }

    private mutating func apply(_ change: CacheMessage.Change) {
        switch change {
        case .store(let key, let entry): self.store.store(entry, at: key)
        case .drop(let keys): for key in keys { self.store.drop(key) }
        case .flush(let table):
            self.store.flush(table)
            self.watch.disturbAll()
        }
    }

    private static func weakened(_ change: CacheMessage.Change) -> CacheMessage.Change {
        if case .store(let key, _) = change { .drop([key]) } else { change }
    }
}
