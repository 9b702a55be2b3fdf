public import Primitives
public import RaftGroups

/// Drives a node through the turns of its host's event loop.
///
/// In each turn, the host calls ``submitEvent(_:now:wall:)`` for every ready event, calls
/// ``endTurn(now:wall:)``, commits the store, calls ``commitSucceeded(now:into:)``, and performs
/// the effects in order. If the commit fails, it calls ``commitFailed()``. The turn then stalls: no
/// request enters and no effect leaves until a later commit succeeds. See ``NodeSideEffect``.
public struct NodeEventLoop: ~Copyable {
    public var node: Node
    /// The turn's effects, in order.
    private var effects: [NodeSideEffect] = []
    /// Whether a turn is waiting for its failed commit to be retried.
    public private(set) var isStalled = false
    /// Events that arrived during a stall and will not be repeated.
    ///
    /// They include each peer's latest connection change, the results of invocations and archive
    /// writes, and new layouts and settings.
    private var deferredEvents: [NodeEvent] = []

    public init(_ node: consuming Node) { self.node = node }

    /// Borrows the node in place.
    ///
    /// A class that holds the loop would copy the whole node on each access to `loop.node`.
    @inline(never)
    public borrowing func withNode<Value>(_ query: (borrowing Node) -> Value) -> Value {
        query(self.node)
    }

    /// Passes one event to the node.
    ///
    /// - Returns: False if the turn is stalled and the event was dropped. The host must fail a
    ///   dropped client request; other events are retried by their senders.
    public mutating func submitEvent(_ event: NodeEvent, now: Instant, wall: WallTime) -> Bool {
        if self.isStalled {
            switch event {
            // These events need no disk access and will not be repeated.
            case .pauseReplication, .pauseTables, .deny, .keys, .exactClock, .duplicateDeliveries:
                break
            case .pauseFeeds:
                self.deferredEvents.removeAll { if case .pauseFeeds = $0 { true } else { false } }
                self.deferredEvents.append(event)
                return true
            case .connected(let node), .disconnected(let node):
                self.deferredEvents.removeAll { $0.connectionPeer == node }
                self.deferredEvents.append(event)
                return true
            case .inboundConnected(let node):
                self.deferredEvents.removeAll { $0.isInboundConnection(from: node) }
                self.deferredEvents.append(event)
                return true
            case .functionReturned, .layout, .settings, .archive(.written):
                self.deferredEvents.append(event)
                return true
            default: return false
            }
        } else if !self.deferredEvents.isEmpty {
            for event in self.deferredEvents {
                self.node.step(event, now: now, wall: wall, into: &self.effects)
            }
            self.deferredEvents.removeAll()
        }
        self.node.step(event, now: now, wall: wall, into: &self.effects)
        return true
    }

    /// Appends an effect of the host's own to the turn.
    public mutating func addSideEffect(_ effect: NodeSideEffect) { self.effects.append(effect) }

    /// Ends the turn; the host commits the store's pending batch next, unless the turn is stalled.
    public mutating func endTurn(now: Instant, wall: WallTime) {
        guard !self.isStalled else { return }
        self.node.endEventLoopTurn(now: now, wall: wall, into: &self.effects)
    }

    /// Releases the turn's effects after a successful commit.
    ///
    /// Read `now` after the commit, which may have outlasted leases. `performed` must be empty; its
    /// capacity is reused for the next turn.
    public mutating func commitSucceeded(now: Instant, into performed: inout [NodeSideEffect]) {
        precondition(performed.isEmpty, "the host has performed the previous turn's effects")
        self.isStalled = false
        self.node.storeDidCommit()
        if self.node.strong.hasFencedReads {
            self.node.serveReadsAwaitingCommit(now: now, into: &self.effects)
        }
        if self.node.triggers.hasCalls { self.cancelTriggersWithoutLease(now: now) }
        swap(&self.effects, &performed)
        self.effects.clearKeepingCapacity()
    }

    /// Returns when the host must offer the next ``NodeEvent/tick``, which may be in the past.
    ///
    /// Hosts call this after they have performed a turn's effects. Between two ticks the deadline
    /// only moves earlier. A host may instead offer a tick every ``FailoverTiming/tick``.
    public mutating func nextTickDeadline(now: Instant) -> Instant {
        self.node.scheduleNextTick(now: now, hasEffects: !self.effects.isEmpty)
    }

    /// Measures the replicas for the host's backpressure; `mutating` avoids a copy of the node.
    public mutating func measureWriteLoad(now: Instant) -> WriteLoad {
        let liveness = self.node.context.turn.peers.liveness
        return WriteLoad(self.node.context.groups, liveness: liveness, now: now)
    }

    /// Returns the local progress of an archive, or nil if its table is unknown.
    public func archiveReport(for id: UInt64) -> ArchiveReport? {
        ArchiveController.makeArchiveReport(
            on: id,
            self.node.context.catalog,
            self.node.context.groups
        )
    }

    /// Returns whether a function invocation may start.
    ///
    /// It may not if the partition could have a new leader, which may have delivered newer changes.
    public func mayStartInvocation(_ call: UInt64, now: Instant) -> Bool {
        self.node.triggers.mayStartInvocation(
            call,
            self.node.context.groups,
            self.node.context.turn.peers,
            now: now
        )
    }

    private mutating func cancelTriggersWithoutLease(now: Instant) {
        let bug = self.node.context.settings.bug
        guard bug != .callWithoutLease, bug != .callAfterStall else { return }
        for index in self.effects.indices.reversed() {
            guard case .invokeFunction(let call) = self.effects[index],
                !self.mayStartInvocation(call.id, now: now)
            else { continue }
            self.node.triggers.cancelInvocation(call.id)
            self.effects.remove(at: index)
        }
    }

    /// Stalls the turn after a failed commit, keeping it for a retry.
    ///
    /// - Returns: The clients whose responses were dropped; the host sends them an error.
    public mutating func commitFailed() -> [RequestID] {
        self.isStalled = true
        var rejected: [RequestID] = []
        self.effects.removeAll { effect in
            guard case .respond(.client(let id), _) = effect else { return false }
            rejected.append(id)
            return true
        }
        return rejected
    }

    /// Replaces the node, for example after it received a new incarnation.
    public mutating func replaceNode(with node: consuming Node) { self.node = node }
}

extension NodeEvent {
    fileprivate func isInboundConnection(from node: NodeID) -> Bool {
        if case .inboundConnected(node) = self { true } else { false }
    }

    /// The peer whose outbound connection opened or closed.
    fileprivate var connectionPeer: NodeID? {
        switch self {
        case .connected(let node), .disconnected(let node): node
        default: nil
        }
    }
}
