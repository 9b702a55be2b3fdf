public import NodeCore
public import Primitives

/// Direct control of nodes and streams, which unlike a ``Fault`` is idempotent and never rejected.
extension ScriptedCluster {
    public var machines: [Machine] { self.world.machines }

    /// Delivers an event to a node, as its host would.
    public func deliver(_ event: Event, to node: Int) {
        self.world.enqueue(event, to: self.world.machines[node])
    }

    /// Passes every function call to the handler, which may respond with ``deliver(_:to:)``.
    public func interceptFunctionCalls(_ handler: @escaping (_ call: FunctionCall, _ node: Int) -> Void) {
        self.world.functionCallHandler = { [unowned self] call, node in self.after(.zero) { handler(call, node) } }
    }

    // MARK: Processes

    /// The process dies; its disk keeps what was committed.
    public func crash(_ node: Int) {
        self.world.kill(self.world.machines[node])
        self.resume(node)
    }

    /// The process dies and its disk is gone.
    public func loseDisk(_ node: Int) {
        self.crash(node)
        self.world.loseDisk(self.world.machines[node])
    }

    public func start(_ node: Int) {
        let machine = self.world.machines[node]
        if !machine.isAlive { self.world.boot(machine) }
    }

    public func pause(_ node: Int) {
        let machine = self.world.machines[node]
        if machine.isAlive, !machine.isPaused { self.world.pause(machine) }
    }

    public func resume(_ node: Int) {
        let machine = self.world.machines[node]
        if machine.isPaused { self.world.resume(machine) }
    }

    // MARK: Nodes that come and go

    public func changeNodes(_ change: NodeChange) { self.world.membership.begin(change) }

    /// Cancels a node removal.
    public func cancel(_ change: NodeChange) { self.world.membership.cancel(change) }

    /// The first deviation from the latest layout, if any.
    public var ringViolation: String? { self.world.ringViolation(tablesStay: true) }

    // MARK: Streams

    /// Drops all messages from one node to another until the link is healed.
    public func cut(from: Int, to: Int) {
        let path = self.world.pathIndex(from, to)
        if !self.world.paths[path].isCut { self.world.cut(path) }
    }

    public func heal(from: Int, to: Int) {
        let path = self.world.pathIndex(from, to)
        if self.world.paths[path].isCut { self.world.heal(path) }
    }

    /// Closes the connection from one node to another, losing the messages in flight.
    public func breakStream(_ from: Int, _ to: Int) {
        self.world.breakStream(self.world.pathIndex(from, to), voidsFrames: true)
    }

    /// Sets the latency from one node to another, or restores the planned one if nil.
    public func setLatency(from: Int, to: Int, _ latency: Nanoseconds?) {
        let path = self.world.pathIndex(from, to)
        var settings = self.world.paths[path].base
        settings.latency = latency ?? settings.latency
        self.world.setLink(path, settings)
    }
}

extension ScriptedCluster {
    /// Passes the effects that confirm stale reads and deliveries to the handler.
    public func observeFaultEffects(_ handler: @escaping (Effect) -> Void) {
        self.world.onFaultEffect = handler
    }
}
