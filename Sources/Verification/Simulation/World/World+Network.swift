import NodeCore
import Primitives

/// The network between the machines, with the rules of `PeerNetwork`: each directed pair has a
/// stream of its own, and a stream delivers in order or breaks.
extension World {
    static let redial: Nanoseconds = .milliseconds(50)
    /// From a socket to the one it is connected with.
    static let loopback: Nanoseconds = .microseconds(20)
    /// Frames that may wait on one path; beyond that the stream breaks, as a full buffer makes it.
    static let framesMax = 20_000
    /// Frames that one read of a socket brings at most while its sender catches up.
    static let pieceMax = 16

    func send(_ content: consuming FrameContent, _ from: Int, _ to: Int) {
        let place = self.place(from, to)
        let path = self.paths[place]
        guard path.isOpen else { return }
        self.camera?.messages.sent(content, place, from: from, to: to, at: self.now)
        if path.swallows() { return }
        if self.filter != nil || self.ambush != nil, !self.passes(content, from, to) { return }
        if path.wire != nil { return self.write(content, place) }
        self.arrived(content, on: path, place, sentAt: self.now, size: 0)
    }

    @inline(never)
    private func passes(_ content: FrameContent, _ from: Int, _ to: Int) -> Bool {
        guard let message = content.message else { return true }
        return self.filter?(message, from, to) ?? true
            && self.ambush?.passes(message, from: from) ?? true
    }

    /// Queues a complete frame at its receiver for the link's delay.
    @inline(__always)
    func arrived(
        _ content: consuming FrameContent,
        on path: Path,
        _ place: Int,
        sentAt: Instant,
        size: Int
    ) {
        guard path.waiting < Self.framesMax else {
            return self.breakStream(place, voidsFrames: true)
        }
        guard let delivery = path.link.delivery(sentAt: sentAt, size: size) else {
            path.hasDropped = true
            return
        }
        let at = max(delivery, self.now + Self.loopback)
        path.frames.append(
            Frame(at: at, sentAt: sentAt, size: size, epoch: path.epoch, content: content)
        )
        self.counts.frames += 1
        if !path.isPlanned { self.planFrames(path, place, at: at) }
    }

    /// Delivers the due frames of a path in one turn, as one read of a socket does.
    func framesDue(_ place: Int) {
        let path = self.paths[place]
        path.isPlanned = false
        if path.stalledUntil > self.now { return self.planFrames(path, place) }
        // `letGo` resumes the delivery.
        guard !path.isHeld else { return }
        let machine = self.machines[Int(path.receiver.index)]
        var budget = path.waiting
        if path.isCatchingUp { budget = 1 + self.networkRandom.number(below: Self.pieceMax) }
        while budget > 0, path.waiting > 0, path.frames[0].at <= self.now {
            budget -= 1
            self.deliver(path.frames.removeFirst(), on: path, place, machine)
        }
        if path.waiting > 0 {
            self.planFrames(path, place)
        } else {
            path.isCatchingUp = false
            if path.frames.capacity > 64 { path.frames = Deque() }
        }
        if !machine.inbox.isEmpty { self.wake(machine) }
    }

    private func planFrames(_ path: Path, _ place: Int) {
        guard !path.isPlanned, path.waiting > 0 else { return }
        // A frame that was held back may be long overdue.
        let earliest = path.isCatchingUp ? self.now + Self.loopback : self.now
        self.planFrames(path, place, at: max(path.frames[0].at, earliest))
    }

    private func planFrames(_ path: Path, _ place: Int, at: Instant) {
        path.isPlanned = true
        self.agenda.plan(.frame, place, at: max(at, path.stalledUntil))
    }

    @inline(__always)
    private func deliver(_ frame: consuming Frame, on path: Path, _ place: Int, _ machine: Machine)
    {
        guard machine.isAlive, frame.epoch >= path.floor else { return }
        let sender = path.sender
        if case .hello = frame.content {
            guard frame.epoch == path.epoch, !machine.isSuspended else { return }
            self.trace.note(self.now, machine.index, .connected, UInt64(place))
            machine.inbox.append(.heard(sender))
            return
        }
        if path.swallows() { return }
        self.camera?.messages.arrived(place, sentAt: frame.sentAt, at: self.now)
        switch frame.content {
        case .hello: break
        case .message(let message): machine.inbox.append(.message(message, from: sender))
        case .operation(let operation, let call):
            machine.inbox.append(.operation(operation, .peer(sender, call: call)))
        case .answer(let answer, let call):
            let message = Message.operationAnswer(call: call, self.shipped(answer))
            machine.inbox.append(.message(message, from: sender))
        case .bytes(let bytes): self.deliver(bytes, place, machine)
        }
    }

    /// What an answer looks like to the node that handed the operation over.
    func shipped(_ answer: Answer) -> OperationAnswer {
        if case .notLeader(let hint) = answer { return .notLeader(hint: hint) }
        return .answered(status: 200, fields: [], body: self.relays.ticket(for: answer))
    }

    // MARK: Connections

    func dialSoon(_ place: Int, _ wait: Nanoseconds) {
        let life = self.machines[self.sender(of: place)].life
        let at = self.now + wait + self.networkRandom.below(.milliseconds(1))
        self.agenda.plan(.dial, place, life, at: at)
    }

    func dialAll(from machine: Machine) {
        for to in self.machines.indices where to != machine.index {
            self.dialSoon(self.place(machine.index, to), .zero)
        }
    }

    func dial(_ place: Int, life: UInt32) {
        let sender = self.machines[self.sender(of: place)]
        let receiver = self.machines[self.receiver(of: place)]
        guard sender.life == life, sender.isAlive, !sender.isSuspended,
            !self.paths[place].isOpen
        else { return }
        guard self.census.isListed(receiver.index) else { return }
        guard self.census.knows(sender.index, of: receiver.index),
            self.census.knows(receiver.index, of: sender.index)
        else { return self.dialSoon(place, Self.redial) }
        // The kernel accepts for a paused process; a paused process does not dial.
        guard receiver.isAlive, !sender.isPaused else { return self.dialSoon(place, Self.redial) }
        self.trace.note(self.now, sender.index, .dialled, UInt64(receiver.index))
        guard !receiver.isSuspended else {
            // Accepted and closed at once.
            self.put(.connected(receiver.id), to: sender)
            self.put(.disconnected(receiver.id), to: sender)
            return self.dialSoon(place, Self.redial)
        }
        self.paths[place].isOpen = true
        self.paths[place].epoch += 1
        self.paths[place].hasDropped = false
        if let wire = self.paths[place].wire {
            wire.outbound = self.hello(of: sender.index)
            wire.reader = FrameReader(ownHello: self.hello(of: receiver.index))
            self.flushStream(place)
        } else {
            self.hello(place, self.now + Self.loopback)
        }
        // The stream is open by now: what the sender says to this leaves on it.
        self.put(.connected(receiver.id), to: sender)
    }

    /// The hello passes at once, whatever the link does to frames: it goes in front of them.
    func hello(_ place: Int, _ at: Instant) {
        let path = self.paths[place]
        let wasEmpty = path.waiting == 0
        path.frames.prepend(.hello(at: at, epoch: path.epoch))
        if wasEmpty { self.counts.frames += 1 }
        if !wasEmpty || !path.isPlanned { self.planFrames(path, place, at: at) }
    }

    func hello(of node: Int) -> [UInt8] {
        FrameFormat.hello(from: NodeID(UInt16(node)), clusterKey: 0xA7011)
    }

    /// A connection is gone; the sender hears of it and dials again.
    ///
    /// - Parameters:
    ///   - place: the path.
    ///   - voidsFrames: the receiver closed it, so that what it still holds is void too.
    func breakStream(_ place: Int, voidsFrames: Bool) {
        guard self.paths[place].isOpen else { return }
        self.paths[place].isOpen = false
        if voidsFrames { self.paths[place].voidFrames() }
        self.paths[place].wire?.outbound = []
        self.paths[place].wire?.dropChunks()
        let sender = self.machines[self.sender(of: place)]
        guard sender.isAlive else { return }
        let receiver = NodeID(UInt16(self.receiver(of: place)))
        self.trace.note(self.now, sender.index, .broken, UInt64(receiver.index))
        self.put(.disconnected(receiver), to: sender)
        self.dialSoon(place, Self.redial)
    }

    /// The disk refuses: every stream is closed, and none is made until it takes writes again.
    func suspendStreams(of machine: Machine) {
        for other in self.machines.indices where other != machine.index {
            self.breakStream(self.place(machine.index, other), voidsFrames: false)
            self.breakStream(self.place(other, machine.index), voidsFrames: true)
        }
    }

    // MARK: Faults

    func cut(_ place: Int) { self.paths[place].cuts += 1 }

    /// Healing a cut that swallowed something starts the stream anew.
    func heal(_ place: Int) {
        precondition(self.paths[place].isCut, "only what is cut is healed")
        self.paths[place].cuts -= 1
        guard !self.paths[place].isCut, self.paths[place].hasDropped else { return }
        self.paths[place].hasDropped = false
        self.breakStream(place, voidsFrames: true)
    }

    /// The connection is reset: the last of what was on its way may be lost.
    func reset(_ place: Int) {
        let waiting = self.paths[place].waiting
        if waiting > 0, self.paths[place].isOpen {
            let lost = self.networkRandom.number(below: waiting + 1)
            self.paths[place].frames.removeLast(lost)
        }
        self.breakStream(place, voidsFrames: false)
    }

    func stall(_ place: Int, until instant: Instant) {
        self.paths[place].stalledUntil = max(self.paths[place].stalledUntil, instant)
    }

    /// Nothing arrives any more, and the stream stands.
    func hold(_ place: Int) { self.paths[place].holds += 1 }

    /// What was held back arrives, piece by piece.
    func letGo(_ place: Int) {
        precondition(self.paths[place].isHeld, "only what is held is let go")
        self.paths[place].holds -= 1
        guard !self.paths[place].isHeld else { return }
        self.paths[place].isCatchingUp = self.paths[place].waiting > 0
        self.planFrames(self.paths[place], place)
        if let wire = self.paths[place].wire { self.planChunks(place, wire) }
    }

    /// What is on its way gets there as if the link had always been so.
    func setLink(_ place: Int, _ settings: LinkSettings) {
        let path = self.paths[place]
        guard settings != path.link.settings else { return }
        path.link.change(to: settings, now: self.now)
        for index in 0..<path.waiting {
            let frame = path.frames[index]
            // A stream's first bytes pass at once.
            if case .hello = frame.content { continue }
            let at = path.link.delivery(sentAt: frame.sentAt, size: frame.size)
            path.frames[index].at = max(at ?? frame.at, self.now + Self.loopback)
        }
        path.isPlanned = false
        self.planFrames(path, place)
    }
}
