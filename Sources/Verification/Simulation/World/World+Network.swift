import NodeCore
import Primitives

/// The network between the machines, with the rules of `PeerNetwork`: each directed pair has a
/// stream of its own, and a stream delivers in order or breaks.
extension World {
    static let redial: Nanoseconds = .milliseconds(50)
    /// The minimum latency between two connected sockets.
    static let loopback: Nanoseconds = .microseconds(20)
    /// Frames that may wait on one path; beyond that the stream breaks, as a full buffer makes it.
    static let framesMax = 20_000
    /// Frames that one read of a socket brings at most while its sender catches up.
    static let pieceMax = 16

    func send(_ content: consuming FrameContent, from: Int, to: Int) {
        let pathIndex = self.pathIndex(from, to)
        let path = self.paths[pathIndex]
        guard path.isOpen else { return }
        self.sampler?.messages.recordSend(content, pathIndex, from: from, to: to, at: self.now)
        if path.dropsFrame() { return }
        if self.filter != nil || self.messageTriggers != nil, !self.passesFilters(content, from: from, to: to) { return }
        if path.wire != nil { return self.writeFrame(content, pathIndex) }
        self.enqueueFrame(content, on: path, pathIndex, sentAt: self.now, size: 0)
    }

    @inline(never)
    private func passesFilters(_ content: FrameContent, from: Int, to: Int) -> Bool {
        guard let message = content.message else { return true }
        return self.filter?(message, from, to) ?? true
            && self.messageTriggers?.allowsSending(message, from: from) ?? true
    }

    /// Queues a complete frame at its receiver for the link's delay.
    @inline(__always)
    func enqueueFrame(
        _ content: consuming FrameContent,
        on path: NetworkPath,
        _ pathIndex: Int,
        sentAt: Instant,
        size: Int
    ) {
        guard path.waiting < Self.framesMax else {
            return self.breakStream(pathIndex, voidsFrames: true)
        }
        guard let delivery = path.link.deliveryTime(sentAt: sentAt, size: size) else {
            path.hasDropped = true
            return
        }
        let at = max(delivery, self.now + Self.loopback)
        path.frames.append(
            Frame(at: at, sentAt: sentAt, size: size, epoch: path.epoch, content: content)
        )
        self.counts.frames += 1
        if !path.isPlanned { self.scheduleFrames(path, pathIndex, at: at) }
    }

    /// Delivers the due frames of a path in one turn, as one read of a socket does.
    func deliverDueFrames(_ pathIndex: Int) {
        let path = self.paths[pathIndex]
        path.isPlanned = false
        if path.stalledUntil > self.now { return self.scheduleFrames(path, pathIndex) }
        // `release` resumes the delivery.
        guard !path.isHeld else { return }
        let machine = self.machines[Int(path.receiver.index)]
        var budget = path.waiting
        if path.isCatchingUp { budget = 1 + self.networkRandom.number(below: Self.pieceMax) }
        while budget > 0, path.waiting > 0, path.frames[0].at <= self.now {
            budget -= 1
            self.deliver(path.frames.removeFirst(), on: path, pathIndex, machine)
        }
        if path.waiting > 0 {
            self.scheduleFrames(path, pathIndex)
        } else {
            path.isCatchingUp = false
            if path.frames.capacity > 64 { path.frames = Deque() }
        }
        if !machine.inbox.isEmpty { self.wake(machine) }
    }

    private func scheduleFrames(_ path: NetworkPath, _ pathIndex: Int) {
        guard !path.isPlanned, path.waiting > 0 else { return }
        // A frame that was held back may be long overdue.
        let earliest = path.isCatchingUp ? self.now + Self.loopback : self.now
        self.scheduleFrames(path, pathIndex, at: max(path.frames[0].at, earliest))
    }

    private func scheduleFrames(_ path: NetworkPath, _ pathIndex: Int, at: Instant) {
        path.isPlanned = true
        self.eventQueue.schedule(.frame, pathIndex, at: max(at, path.stalledUntil))
    }

    @inline(__always)
    private func deliver(_ frame: consuming Frame, on path: NetworkPath, _ pathIndex: Int, _ machine: Machine)
    {
        guard machine.isAlive, frame.epoch >= path.minimumEpoch else { return }
        let sender = path.sender
        if case .hello = frame.content {
            guard frame.epoch == path.epoch, !machine.isSuspended else { return }
            self.trace.record(at: self.now, node: machine.index, .connected, detail: UInt64(pathIndex))
            machine.inbox.append(.inboundConnected(sender))
            return
        }
        if path.dropsFrame() { return }
        self.sampler?.messages.recordArrival(pathIndex, sentAt: frame.sentAt, at: self.now)
        switch frame.content {
        case .hello: break
        case .message(let message): machine.inbox.append(.message(message, from: sender))
        case .operation(let operation, let call):
            machine.inbox.append(.operation(operation, .peer(sender, call: call)))
        case .response(let response, let call):
            let message = Message.operationResponse(call: call, self.wireResponse(for: response))
            machine.inbox.append(.message(message, from: sender))
        case .bytes(let bytes): self.deliver(bytes, pathIndex, machine)
        }
    }

    /// Converts a response to the form that the forwarding node receives.
    func wireResponse(for response: OperationOutcome) -> ForwardedResponse {
        if case .notLeader(let hint) = response { return .notLeader(hint: hint) }
        return .http(status: 200, fields: [], body: self.relays.ticket(for: response))
    }

    // MARK: Connections

    func scheduleDial(_ pathIndex: Int, after wait: Nanoseconds) {
        let processEpoch = self.machines[self.sender(of: pathIndex)].processEpoch
        let at = self.now + wait + self.networkRandom.below(.milliseconds(1))
        self.eventQueue.schedule(.dial, pathIndex, processEpoch, at: at)
    }

    func dialAll(from machine: Machine) {
        for to in self.machines.indices where to != machine.index {
            self.scheduleDial(self.pathIndex(machine.index, to), after: .zero)
        }
    }

    func dial(_ pathIndex: Int, processEpoch: UInt32) {
        let sender = self.machines[self.sender(of: pathIndex)]
        let receiver = self.machines[self.receiver(of: pathIndex)]
        guard sender.processEpoch == processEpoch, sender.isAlive, !sender.isSuspended,
            !self.paths[pathIndex].isOpen
        else { return }
        guard self.membership.isListed(receiver.index) else { return }
        guard self.membership.knows(sender.index, of: receiver.index),
            self.membership.knows(receiver.index, of: sender.index)
        else { return self.scheduleDial(pathIndex, after: Self.redial) }
        // The kernel accepts for a paused process; a paused process does not dial.
        guard receiver.isAlive, !sender.isPaused else { return self.scheduleDial(pathIndex, after: Self.redial) }
        self.trace.record(at: self.now, node: sender.index, .dialled, detail: UInt64(receiver.index))
        guard !receiver.isSuspended else {
            // Accepted and closed at once.
            self.enqueue(.connected(receiver.id), to: sender)
            self.enqueue(.disconnected(receiver.id), to: sender)
            return self.scheduleDial(pathIndex, after: Self.redial)
        }
        self.paths[pathIndex].isOpen = true
        self.paths[pathIndex].epoch += 1
        self.paths[pathIndex].hasDropped = false
        if let wire = self.paths[pathIndex].wire {
            wire.outbound = self.helloFrame(of: sender.index)
            wire.reader = FrameReader(ownHello: self.helloFrame(of: receiver.index))
            self.flushStream(pathIndex)
        } else {
            self.enqueueHello(pathIndex, at: self.now + Self.loopback)
        }
        // The stream is open by now, so the sender's reaction to this event can use it.
        self.enqueue(.connected(receiver.id), to: sender)
    }

    /// Queues the handshake ahead of all frames, without the link's delay.
    func enqueueHello(_ pathIndex: Int, at: Instant) {
        let path = self.paths[pathIndex]
        let wasEmpty = path.waiting == 0
        path.frames.prepend(.hello(at: at, epoch: path.epoch))
        if wasEmpty { self.counts.frames += 1 }
        if !wasEmpty || !path.isPlanned { self.scheduleFrames(path, pathIndex, at: at) }
    }

    func helloFrame(of node: Int) -> [UInt8] {
        FrameFormat.hello(from: NodeID(UInt16(node)), clusterKey: 0xA7011)
    }

    /// Closes a connection and notifies its sender, which redials.
    ///
    /// Set `voidsFrames` if the receiver closed it, which also discards undelivered frames.
    func breakStream(_ pathIndex: Int, voidsFrames: Bool) {
        guard self.paths[pathIndex].isOpen else { return }
        self.paths[pathIndex].isOpen = false
        if voidsFrames { self.paths[pathIndex].discardFrames() }
        self.paths[pathIndex].wire?.outbound = []
        self.paths[pathIndex].wire?.dropChunks()
        let sender = self.machines[self.sender(of: pathIndex)]
        guard sender.isAlive else { return }
        let receiver = NodeID(UInt16(self.receiver(of: pathIndex)))
        self.trace.record(at: self.now, node: sender.index, .broken, detail: UInt64(receiver.index))
        self.enqueue(.disconnected(receiver), to: sender)
        self.scheduleDial(pathIndex, after: Self.redial)
    }

    /// Closes all of a machine's streams until its disk accepts writes again.
    func suspendStreams(of machine: Machine) {
        for other in self.machines.indices where other != machine.index {
            self.breakStream(self.pathIndex(machine.index, other), voidsFrames: false)
            self.breakStream(self.pathIndex(other, machine.index), voidsFrames: true)
        }
    }

    // MARK: Faults

    func cut(_ pathIndex: Int) { self.paths[pathIndex].cuts += 1 }

    /// Heals a cut, and resets the stream if the cut dropped a frame.
    func heal(_ pathIndex: Int) {
        precondition(self.paths[pathIndex].isCut, "only what is cut is healed")
        self.paths[pathIndex].cuts -= 1
        guard !self.paths[pathIndex].isCut, self.paths[pathIndex].hasDropped else { return }
        self.paths[pathIndex].hasDropped = false
        self.breakStream(pathIndex, voidsFrames: true)
    }

    /// Resets the connection, which may lose the last frames in flight.
    func reset(_ pathIndex: Int) {
        let waiting = self.paths[pathIndex].waiting
        if waiting > 0, self.paths[pathIndex].isOpen {
            let lost = self.networkRandom.number(below: waiting + 1)
            self.paths[pathIndex].frames.removeLast(lost)
        }
        self.breakStream(pathIndex, voidsFrames: false)
    }

    func stall(_ pathIndex: Int, until instant: Instant) {
        self.paths[pathIndex].stalledUntil = max(self.paths[pathIndex].stalledUntil, instant)
    }

    /// Holds back all frames while the stream stays open.
    func hold(_ pathIndex: Int) { self.paths[pathIndex].holds += 1 }

    /// Delivers the held frames in batches.
    func release(_ pathIndex: Int) {
        precondition(self.paths[pathIndex].isHeld, "only what is held is let go")
        self.paths[pathIndex].holds -= 1
        guard !self.paths[pathIndex].isHeld else { return }
        self.paths[pathIndex].isCatchingUp = self.paths[pathIndex].waiting > 0
        self.scheduleFrames(self.paths[pathIndex], pathIndex)
        if let wire = self.paths[pathIndex].wire { self.scheduleChunks(pathIndex, wire) }
    }

    /// Changes a link, and recomputes the arrival of frames in flight with the new settings.
    func setLink(_ pathIndex: Int, _ settings: LinkSettings) {
        let path = self.paths[pathIndex]
        guard settings != path.link.settings else { return }
        path.link.change(to: settings, now: self.now)
        for index in 0..<path.waiting {
            let frame = path.frames[index]
            // A stream's first bytes pass at once.
            if case .hello = frame.content { continue }
            let at = path.link.deliveryTime(sentAt: frame.sentAt, size: frame.size)
            path.frames[index].at = max(at ?? frame.at, self.now + Self.loopback)
        }
        path.isPlanned = false
        self.scheduleFrames(path, pathIndex)
    }
}
