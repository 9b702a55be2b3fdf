public import Primitives
import RaftGroups

/// A node and the turn of its host's loop: the one shape that every host gives its loop.
///
/// A turn is: ``take(_:now:wall:)`` for every event that is ready, ``endTurn(now:wall:)``, one
/// commit of the store by the host, then ``committed(now:into:)`` and the effects, in order. When
/// the commit fails the host calls ``commitFailed()``: the turn is stalled, nothing is taken in and
/// nothing leaves until a later commit succeeds. See ``Effect`` for why.
public struct NodeLoop: ~Copyable {
    public var node: Node
    /// What the turn wants done, in order.
    private var effects: [Effect] = []
    /// A turn waits for its commit.
    public private(set) var isStalled = false
    /// What happened during the stall and comes no second time: streams that opened or broke, the
    /// last of each node, how calls and writes of blocks ended, and later layouts and settings.
    private var missed: [Event] = []

    public init(_ node: consuming Node) { self.node = node }

    /// Asks the node where it lies.
    ///
    /// A class that holds the loop would copy the whole node for each call of `loop.node`.
    @inline(never)
    public borrowing func ask<Value>(_ question: (borrowing Node) -> Value) -> Value {
        question(self.node)
    }

    /// Passes one event to the node.
    ///
    /// - Returns: false when a stalled turn keeps events out: nothing can be promised. Clients are
    ///   to be told so; everything else comes again by itself.
    public mutating func offer(_ event: Event, now: Instant, wall: WallTime) -> Bool {
        if self.isStalled {
            switch event {
            // These take nothing from the disk, and do not come again.
            case .pauseReplication, .pauseTables, .deny, .keys, .exactClock, .duplicateDeliveries:
                break
            case .pauseFeeds:
                self.missed.removeAll { if case .pauseFeeds = $0 { true } else { false } }
                self.missed.append(event)
                return true
            case .connected(let node), .disconnected(let node):
                self.missed.removeAll { $0.streamEnd == node }
                self.missed.append(event)
                return true
            case .heard(let node):
                self.missed.removeAll { $0.isHeard(node) }
                self.missed.append(event)
                return true
            case .answered, .layout, .settings, .archive(.written):
                self.missed.append(event)
                return true
            default: return false
            }
        } else if !self.missed.isEmpty {
            for event in self.missed {
                self.node.step(event, now: now, wall: wall, into: &self.effects)
            }
            self.missed.removeAll()
        }
        self.node.step(event, now: now, wall: wall, into: &self.effects)
        return true
    }

    /// Adds what the host itself has to say in this turn, behind what is there.
    public mutating func add(_ effect: Effect) { self.effects.append(effect) }

    /// Ends the turn; the host commits the store's pending batch next, unless the turn is stalled.
    public mutating func endTurn(now: Instant, wall: WallTime) {
        guard !self.isStalled else { return }
        self.node.endTurn(now: now, wall: wall, into: &self.effects)
    }

    /// The turn's batch is as durable as it will be: hands over what is to be done now.
    ///
    /// - Parameters:
    ///   - now: after the commit, which may have outlasted leases.
    ///   - performed: empty; what it held room for is used for the next turn.
    public mutating func committed(now: Instant, into performed: inout [Effect]) {
        self.isStalled = false
        self.node.turnCommitted()
        if self.node.strong.hasFencedReads { self.node.readFenced(now: now, into: &self.effects) }
        if self.node.triggers.hasCalls { self.withdrawCalls(now: now) }
        swap(&self.effects, &performed)
        self.effects.clear()
    }

    /// Returns when the host must offer the next ``Event/tick``, which may be in the past.
    ///
    /// Hosts call this after they have performed a turn's effects. Between two ticks the deadline
    /// only moves earlier. A host may instead offer a tick every ``NodeTiming/tick``.
    public mutating func nextTick(now: Instant) -> Instant {
        self.node.planTick(now: now, hasEffects: !self.effects.isEmpty)
    }

    /// How far the replicas here are with an archive; nil when it is of no table known here.
    public func report(onArchive id: UInt64) -> ArchiveReport? {
        ArchiveDesk.report(on: id, self.node.catalog, self.node.groups)
    }

    /// Whether a call may begin now: its partition has no other leader, who would have told newer
    /// changes meanwhile.
    public func mayBegin(call: UInt64, now: Instant) -> Bool {
        self.node.triggers.mayBegin(call, self.node.groups, self.node.turn.peers, now: now)
    }

    private mutating func withdrawCalls(now: Instant) {
        let bug = self.node.settings.bug
        guard bug != .callWithoutLease, bug != .callAfterStall else { return }
        for place in self.effects.indices.reversed() {
            guard case .call(let call) = self.effects[place],
                !self.mayBegin(call: call.id, now: now)
            else { continue }
            self.node.triggers.withdraw(call.id)
            self.effects.remove(at: place)
        }
    }

    /// The disk did not take the turn, which is kept to be committed later.
    ///
    /// - Returns: the clients that were about to be answered; they are told of an error now.
    public mutating func commitFailed() -> [RequestID] {
        self.isStalled = true
        var refused: [RequestID] = []
        self.effects.removeAll { effect in
            guard case .answer(.client(let id), _) = effect else { return false }
            refused.append(id)
            return true
        }
        return refused
    }

    /// Goes on with another node, as one that was given a new incarnation does.
    public mutating func replace(_ node: consuming Node) { self.node = node }
}

extension Event {
    fileprivate func isHeard(_ node: NodeID) -> Bool {
        if case .heard(node) = self { true } else { false }
    }

    /// The node to which a stream opened or broke.
    fileprivate var streamEnd: NodeID? {
        switch self {
        case .connected(let node), .disconnected(let node): node
        default: nil
        }
    }
}
