import NodeCore
import Primitives

/// The network between the machines, with the rules of `PeerNetwork`: each directed pair has a
/// stream of its own, and a stream delivers in order or breaks.
extension SimulatedCluster {
    static let redial: Nanoseconds = .milliseconds(50)
    /// The minimum latency between two connected sockets.
    static let loopback: Nanoseconds = .microseconds(20)
    /// Frames that may wait on one path; beyond that the stream breaks, as a full buffer makes it.
    static let framesMax = 20_000
    /// Frames that one read of a socket brings at most while its sender catches up.
    static let pieceMax = 16

    func sendFrame(_ content: consuming FrameContent, from: Int, to: Int) {
        let pathIndex = self.pathIndex(from: from, to: to)
        let path = self.paths[pathIndex]
        guard path.isOpen else { return }
        self.sampler?.messages.recordSend(
            content,
            path: pathIndex,
            from: from,
            to: to,
            at: self.now
        )
        if path.dropFrameIfCut() {
            if self.onSend != nil { self.reportSend(content, on: path, arrivingAt: nil) }
            return
        }
        if self.filter != nil || self.messageTriggers != nil,
            !self.passesMessageFilters(content, from: from, to: to)
        {
            return
        }
        if path.wire != nil { return self.writeFrame(content, toPath: pathIndex) }
        self.enqueueFrame(content, on: path, pathIndex, sentAt: self.now, size: 0)
    }

    @inline(never)
    private func passesMessageFilters(_ content: FrameContent, from: Int, to: Int) -> Bool {
        guard let message = content.message else { return true }
        return self.filter?(message, from, to) ?? true
            && self.messageTriggers?.allowsSending(message, from: from) ?? true
    }

    @inline(never)
    private func reportSend(_ content: FrameContent, on path: NetworkPath, arrivingAt: Instant?) {
        guard let message = LinkMessage(content, on: path, sentAt: self.now, dueAt: arrivingAt)
        else { return }
        self.onSend?(message)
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
            return self.breakConnection(pathIndex, discardingFrames: true)
        }
        let start =
            size == 0 ? sentAt : self.reserveBandwidth(bytes: size, on: path, earliest: sentAt)
        guard let delivery = path.link.deliveryTime(sentAt: start, size: size) else {
            path.hasDropped = true
            return
        }
        let at = max(delivery, self.now + Self.loopback)
        if self.onSend != nil { self.reportSend(content, on: path, arrivingAt: at) }
        path.frames.append(
            InFlightFrame(
                at: at,
                sentAt: sentAt,
                size: size,
                startsAt: start,
                epoch: path.epoch,
                content: content
            )
        )
        self.counts.frames += 1
        if !path.isPlanned { self.scheduleFrameDelivery(on: path, index: pathIndex, at: at) }
    }

    /// Delivers the due frames of a path in one turn, as one read of a socket does.
    func deliverDueFrames(_ pathIndex: Int) {
        let path = self.paths[pathIndex]
        path.isPlanned = false
        if path.stalledUntil > self.now {
            return self.scheduleFrameDelivery(on: path, index: pathIndex)
        }
        // `releaseFrames` resumes the delivery.
        guard !path.isHeld else { return }
        let machine = self.machines[Int(path.receiver.index)]
        var budget = path.waiting
        if path.isCatchingUp { budget = 1 + self.networkRandom.nextInt(below: Self.pieceMax) }
        while budget > 0, path.waiting > 0, path.frames[0].at <= self.now {
            budget -= 1
            self.deliverFrame(path.frames.removeFirst(), on: path, index: pathIndex, to: machine)
        }
        if path.waiting > 0 {
            self.scheduleFrameDelivery(on: path, index: pathIndex)
        } else {
            path.isCatchingUp = false
            if path.frames.capacity > 64 { path.frames = Deque() }
        }
        if !machine.inbox.isEmpty { self.wakeEventLoop(of: machine) }
    }

    private func scheduleFrameDelivery(on path: NetworkPath, index pathIndex: Int) {
        guard !path.isPlanned, path.waiting > 0 else { return }
        // A frame that was held back may be long overdue.
        let earliest = path.isCatchingUp ? self.now + Self.loopback : self.now
        self.scheduleFrameDelivery(on: path, index: pathIndex, at: max(path.frames[0].at, earliest))
    }

    private func scheduleFrameDelivery(on path: NetworkPath, index pathIndex: Int, at: Instant) {
        path.isPlanned = true
        self.eventQueue.schedule(.frame, pathIndex, at: max(at, path.stalledUntil))
    }

    @inline(__always)
    private func deliverFrame(
        _ frame: consuming InFlightFrame,
        on path: NetworkPath,
        index pathIndex: Int,
        to machine: SimulatedMachine
    ) {
        guard machine.isAlive, frame.epoch >= path.minimumEpoch else { return }
        let sender = path.sender
        if case .hello = frame.content {
            guard frame.epoch == path.epoch, !machine.isSuspended else { return }
            self.trace.recordEvent(
                at: self.now,
                node: machine.index,
                .connected,
                detail: UInt64(pathIndex)
            )
            machine.inbox.append(.inboundConnected(sender))
            return
        }
        if path.dropFrameIfCut() { return }
        self.sampler?.messages.recordArrival(pathIndex, sentAt: frame.sentAt, at: self.now)
        switch frame.content {
        case .hello: break
        case .message(let message): machine.inbox.append(.message(message, from: sender))
        case .operation(let operation, let call):
            machine.inbox.append(.operation(operation, .peer(sender, call: call)))
        case .response(let response, let call):
            let message = Message.operationResponse(
                call: call,
                self.makeForwardedResponse(for: response)
            )
            machine.inbox.append(.message(message, from: sender))
        case .bytes(let bytes): self.decodeAndDeliver(bytes, path: pathIndex, to: machine)
        }
    }

    /// Converts a response to the form that the forwarding node receives.
    func makeForwardedResponse(for response: OperationOutcome) -> ForwardedResponse {
        if case .notLeader(let hint) = response { return .notLeader(hint: hint) }
        return .http(status: 200, fields: [], body: self.relays.storeResponse(response))
    }

    // MARK: Connections

    func scheduleConnectionAttempt(_ pathIndex: Int, after wait: Nanoseconds) {
        let processEpoch = self.machines[self.sender(ofPath: pathIndex)].processEpoch
        let at = self.now + wait + self.networkRandom.next(below: .milliseconds(1))
        self.eventQueue.schedule(.dial, pathIndex, epoch: processEpoch, at: at)
    }

    func connectToAllPeers(from machine: SimulatedMachine) {
        for to in self.machines.indices where to != machine.index {
            self.scheduleConnectionAttempt(
                self.pathIndex(from: machine.index, to: to),
                after: .zero
            )
        }
    }

    func openConnection(_ pathIndex: Int, processEpoch: UInt32) {
        let sender = self.machines[self.sender(ofPath: pathIndex)]
        let receiver = self.machines[self.receiver(ofPath: pathIndex)]
        guard sender.processEpoch == processEpoch, sender.isAlive, !sender.isSuspended,
            !self.paths[pathIndex].isOpen
        else { return }
        guard self.membership.isMember(receiver.index) else { return }
        guard self.membership.isPeerKnown(onNode: sender.index, peer: receiver.index),
            self.membership.isPeerKnown(onNode: receiver.index, peer: sender.index)
        else { return self.scheduleConnectionAttempt(pathIndex, after: Self.redial) }
        // The kernel accepts for a paused process; a paused process does not dial.
        guard receiver.isAlive, !sender.isPaused else {
            return self.scheduleConnectionAttempt(pathIndex, after: Self.redial)
        }
        self.trace.recordEvent(
            at: self.now,
            node: sender.index,
            .dialled,
            detail: UInt64(receiver.index)
        )
        guard !receiver.isSuspended else {
            // Accepted and closed at once.
            self.enqueue(.connected(receiver.id), to: sender)
            self.enqueue(.disconnected(receiver.id), to: sender)
            return self.scheduleConnectionAttempt(pathIndex, after: Self.redial)
        }
        self.paths[pathIndex].isOpen = true
        self.paths[pathIndex].epoch += 1
        self.paths[pathIndex].hasDropped = false
        if let wire = self.paths[pathIndex].wire {
            wire.outbound = self.handshakeFrame(of: sender.index)
            wire.reader = FrameReader(ownHello: self.handshakeFrame(of: receiver.index))
            self.flushStream(pathIndex)
        } else {
            self.enqueueHandshake(pathIndex, at: self.now + Self.loopback)
        }
        // The stream is open by now, so the sender's reaction to this event can use it.
        self.enqueue(.connected(receiver.id), to: sender)
    }

    /// Queues the handshake ahead of all frames, without the link's delay.
    func enqueueHandshake(_ pathIndex: Int, at: Instant) {
        let path = self.paths[pathIndex]
        let wasEmpty = path.waiting == 0
        path.frames.prepend(.makeHandshake(at: at, epoch: path.epoch))
        if wasEmpty { self.counts.frames += 1 }
        if !wasEmpty || !path.isPlanned {
            self.scheduleFrameDelivery(on: path, index: pathIndex, at: at)
        }
    }

    func handshakeFrame(of node: Int) -> [UInt8] {
        FrameFormat.encodeHello(from: NodeID(UInt16(node)), clusterKey: 0xA7011)
    }

    /// Closes a connection and notifies its sender, which redials.
    ///
    /// Set `discardingFrames` if the receiver closed it, which also discards undelivered frames.
    func breakConnection(_ pathIndex: Int, discardingFrames: Bool) {
        guard self.paths[pathIndex].isOpen else { return }
        self.paths[pathIndex].isOpen = false
        if discardingFrames { self.paths[pathIndex].discardInFlightFrames() }
        self.paths[pathIndex].wire?.outbound = []
        self.paths[pathIndex].wire?.dropChunks()
        let sender = self.machines[self.sender(ofPath: pathIndex)]
        guard sender.isAlive else { return }
        let receiver = NodeID(UInt16(self.receiver(ofPath: pathIndex)))
        self.trace.recordEvent(
            at: self.now,
            node: sender.index,
            .broken,
            detail: UInt64(receiver.index)
        )
        self.enqueue(.disconnected(receiver), to: sender)
        self.scheduleConnectionAttempt(pathIndex, after: Self.redial)
    }

    /// Closes all of a machine's streams until its disk accepts writes again.
    func suspendStreams(of machine: SimulatedMachine) {
        for other in self.machines.indices where other != machine.index {
            self.breakConnection(
                self.pathIndex(from: machine.index, to: other),
                discardingFrames: false
            )
            self.breakConnection(
                self.pathIndex(from: other, to: machine.index),
                discardingFrames: true
            )
        }
    }

    // MARK: Faults

    func cutLink(_ pathIndex: Int) { self.paths[pathIndex].cuts += 1 }

    /// Heals a cut, and resets the stream if the cut dropped a frame.
    func healLink(_ pathIndex: Int) {
        precondition(self.paths[pathIndex].isCut, "only a cut path is healed")
        self.paths[pathIndex].cuts -= 1
        guard !self.paths[pathIndex].isCut, self.paths[pathIndex].hasDropped else { return }
        self.paths[pathIndex].hasDropped = false
        self.breakConnection(pathIndex, discardingFrames: true)
    }

    /// Resets the connection, which may lose the last frames in flight.
    func resetConnection(_ pathIndex: Int) {
        let waiting = self.paths[pathIndex].waiting
        if waiting > 0, self.paths[pathIndex].isOpen {
            let lost = self.networkRandom.nextInt(below: waiting + 1)
            self.paths[pathIndex].frames.removeLast(lost)
        }
        self.breakConnection(pathIndex, discardingFrames: false)
    }

    func stallLink(_ pathIndex: Int, until instant: Instant) {
        self.paths[pathIndex].stalledUntil = max(self.paths[pathIndex].stalledUntil, instant)
    }

    /// Holds back all frames while the stream stays open.
    func holdFrames(_ pathIndex: Int) { self.paths[pathIndex].holds += 1 }

    /// Delivers the held frames in batches.
    func releaseFrames(_ pathIndex: Int) {
        precondition(self.paths[pathIndex].isHeld, "only a held path is released")
        self.paths[pathIndex].holds -= 1
        guard !self.paths[pathIndex].isHeld else { return }
        self.paths[pathIndex].isCatchingUp = self.paths[pathIndex].waiting > 0
        self.scheduleFrameDelivery(on: self.paths[pathIndex], index: pathIndex)
        if let wire = self.paths[pathIndex].wire {
            self.scheduleChunkDelivery(path: pathIndex, stream: wire)
        }
    }

    /// Changes a link, and recomputes the arrival of frames in flight with the new settings.
    func setLinkSettings(at pathIndex: Int, to settings: LinkSettings) {
        let path = self.paths[pathIndex]
        guard settings != path.link.settings else { return }
        let keepsQueue = settings.bandwidth == path.link.settings.bandwidth
        let staysLimited = settings.bandwidth != nil && path.link.settings.bandwidth != nil
        if !keepsQueue { path.reservedUntil = .zero }
        path.link.updateSettings(settings, now: self.now)
        for index in 0..<path.waiting {
            let frame = path.frames[index]
            // A stream's first bytes pass at once.
            if case .hello = frame.content { continue }
            let earliest = staysLimited ? self.now : frame.sentAt
            let start =
                keepsQueue
                ? frame.startsAt
                : self.reserveBandwidth(bytes: frame.size, on: path, earliest: earliest)
            path.frames[index].startsAt = start
            let at = path.link.deliveryTime(sentAt: start, size: frame.size)
            path.frames[index].at = max(at ?? frame.at, self.now + Self.loopback)
        }
        path.isPlanned = false
        self.scheduleFrameDelivery(on: path, index: pathIndex)
    }
}
