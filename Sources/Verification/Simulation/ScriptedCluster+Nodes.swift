public import NodeCore
public import Primitives

/// Direct control of nodes and streams, which unlike a ``Fault`` is idempotent and never rejected.
extension ScriptedCluster {
    public var machines: [SimulatedMachine] { self.world.machines }

    /// Delivers an event to a node, as its host would.
    public func deliverEvent(_ event: NodeEvent, to node: Int) {
        self.world.enqueue(event, to: self.world.machines[node])
    }

    /// Passes every function call to the handler, which may respond with ``deliverEvent(_:to:)``.
    public func interceptFunctionCalls(
        _ handler: @escaping (_ call: LambdaInvocation, _ node: Int) -> Void
    ) {
        self.world.functionCallHandler = { [unowned self] call, node in
            self.schedule(after: .zero) { handler(call, node) }
        }
    }

    // MARK: Processes

    /// The process dies; its disk keeps what was committed.
    public func crashNode(_ node: Int) {
        self.world.killProcess(on: self.world.machines[node])
        self.resumeNode(node)
    }

    /// The process dies and its disk is gone.
    public func loseDisk(_ node: Int) {
        self.crashNode(node)
        self.world.loseDisk(self.world.machines[node])
    }

    public func startNode(_ node: Int) {
        let machine = self.world.machines[node]
        if !machine.isAlive { self.world.startProcess(on: machine) }
    }

    public func pauseNode(_ node: Int) {
        let machine = self.world.machines[node]
        if machine.isAlive, !machine.isPaused { self.world.pauseProcess(on: machine) }
    }

    public func resumeNode(_ node: Int) {
        let machine = self.world.machines[node]
        if machine.isPaused { self.world.resumeProcess(on: machine) }
    }

    // MARK: Nodes that come and go

    public func changeMembership(_ change: NodeMembershipChange) {
        self.world.membership.beginChange(change)
    }

    /// Cancels a node removal.
    public func cancelNodeRemoval(_ change: NodeMembershipChange) {
        self.world.membership.cancelRemoval(change)
    }

    /// The first deviation from the latest layout, if any.
    public var ringViolation: String? { self.world.findPlacementViolation(noTablesDeleted: true) }

    // MARK: Streams

    /// Drops all messages from one node to another until the link is healed.
    public func cutLink(from: Int, to: Int) {
        let path = self.world.pathIndex(from: from, to: to)
        if !self.world.paths[path].isCut { self.world.cutLink(path) }
    }

    public func healLink(from: Int, to: Int) {
        let path = self.world.pathIndex(from: from, to: to)
        if self.world.paths[path].isCut { self.world.healLink(path) }
    }

    /// Closes the connection from one node to another, losing the messages in flight.
    public func breakConnection(from: Int, to: Int) {
        self.world.breakConnection(self.world.pathIndex(from: from, to: to), discardingFrames: true)
    }

    /// Holds back the messages from one node to another, including those in flight.
    public func stallLink(from: Int, to: Int, for span: Nanoseconds) {
        self.world.stallLink(self.world.pathIndex(from: from, to: to), until: self.now + span)
    }

    /// Sets the latency from one node to another, or restores the planned one if nil.
    public func setLatency(from: Int, to: Int, _ latency: Nanoseconds?) {
        let path = self.world.pathIndex(from: from, to: to)
        var settings = self.world.paths[path].base
        settings.latency = latency ?? settings.latency
        self.world.setLinkSettings(at: path, to: settings)
    }
}

extension ScriptedCluster {
    /// Passes the effects that confirm stale reads and deliveries to the handler.
    public func observeFaultEffects(_ handler: @escaping (NodeSideEffect) -> Void) {
        self.world.onFaultEffect = handler
    }
}
