import DaxCore
import DynamoAPI
import NodeCore
import Primitives

/// The nodes of one cache under virtual time: their host, the streams between them, and their
/// ways to each other and to the region's gateway.
final class CacheCluster {
    /// One life of a node.
    private final class Process {
        let place: Int
        var node: CacheNode
        /// What has come while it is frozen.
        var inbox: [CacheEvent] = []
        var waiting: [UInt64: (CacheReply) -> Void] = [:]
        /// Those that have not ended; the witness has a ticket for each that went to the database.
        var asks: [UInt64: CacheWitness.Ticket?] = [:]

        init(_ place: Int, _ node: CacheNode) {
            self.place = place
            self.node = node
        }
    }

    /// From one node to another: in order and complete, or broken.
    private struct Stream {
        /// Each with the number of changes that were sent until then.
        var parcels: [(due: Instant, event: CacheEvent, changes: Int)] = []
        /// Those that were lost, too.
        var changes = 0
        var isCut = false
    }

    /// After so long an ask is given up, as by the real host.
    private static let patience: Nanoseconds = .seconds(15)
    /// Entries of a replica that are compared with its primary's at a heartbeat.
    private static let compared = 128

    let plan: CachePlan.Cluster
    private(set) var witness: CacheWitness
    private let wayMax: Nanoseconds
    private var settings = CacheSettings()
    private let clients: Clients
    private let errands: Errands
    private let fail: (String) -> Void
    private var processes: [Process?]
    /// By sender, then receiver.
    private var streams: [[Stream]]
    private var troubles: [[CacheTrouble]]
    private var requests: UInt64 = 0

    init(
        _ plan: CachePlan.Cluster,
        wayMax: Nanoseconds,
        bug: Bug?,
        _ clients: Clients,
        _ errands: Errands,
        fail: @escaping (String) -> Void
    ) {
        self.plan = plan
        self.witness = CacheWitness(plan, clients)
        self.wayMax = wayMax
        self.clients = clients
        self.errands = errands
        self.fail = fail
        self.processes = Array(repeating: nil, count: plan.nodes)
        self.streams = self.processes.map { _ in Array(repeating: Stream(), count: plan.nodes) }
        self.troubles = self.processes.map { _ in [] }
        self.settings.itemLifetime = plan.itemLifetime
        self.settings.pageLifetime = plan.pageLifetime
        self.settings.bytesMax = plan.bytesMax
        self.settings.bug = bug
    }

    static func name(_ region: String, _ place: Int) -> String {
        "\(region)-dax-\(Unicode.Scalar(UInt8(ascii: "a") + UInt8(place)))"
    }

    private var world: World { self.errands.world }
    private var places: Range<Int> { self.processes.indices }
    var living: [Int] { self.places.filter { self.processes[$0] != nil } }

    private func name(_ place: Int) -> String {
        Self.name(self.world.plan.regions[self.plan.region].name, place)
    }

    /// How long something takes that a node sends now.
    private func way(from place: Int) -> Nanoseconds {
        var time = self.errands.random.below(self.wayMax + 1)
        for case .slow(let delay) in self.troubles[place] { time += delay }
        return time
    }

    // MARK: Faults

    func obey(_ faults: [Fault]) {
        self.troubles = self.places.map { place in
            faults.compactMap { fault -> CacheTrouble? in
                switch fault {
                case .cache(self.plan.region, place, let trouble): trouble
                case .regionCrash(self.plan.region), .reboot: .crash
                default: nil
                }
            }
        }
        for place in self.places {
            let isDown = self.troubles[place].contains(.crash)
            if isDown, let process = self.processes[place] { self.kill(process) }
            if !isDown, self.processes[place] == nil { self.boot(place) }
        }
        for from in self.places {
            for to in self.places where to != from {
                let isCut = self.troubles[from].contains(.cut(to: to))
                if isCut, !self.streams[from][to].isCut { self.close(from, to) }
                self.streams[from][to].isCut = isCut
                self.deliver(from, to)
            }
            if let process = self.processes[from] { self.wake(process) }
        }
    }

    private func boot(_ place: Int) {
        let (members, now) = (Array(self.places), self.world.now)
        let node = CacheNode(place: place, members: members, settings: self.settings, now: now)
        let process = Process(place, node)
        self.processes[place] = process
        self.tick(process, after: self.errands.random.below(CacheLimits.tick))
    }

    private func kill(_ process: Process) {
        self.processes[process.place] = nil
        self.witness.died(process.place)
        for other in self.places where other != process.place {
            self.streams[other][process.place].parcels = []
            self.close(process.place, other)
        }
        for (_, done) in process.waiting.sorted(by: { $0.key < $1.key }) {
            done(CacheReply(.failure(.internalServer)))
        }
    }

    private func tick(_ process: Process, after span: Nanoseconds) {
        self.errands.after(span) { [unowned self] in
            guard self.processes[process.place] === process else { return }
            self.tick(process, after: CacheLimits.tick)
            // A frozen process has one when it goes on, before or after what has come.
            guard !process.inbox.contains(where: { if case .tick = $0 { true } else { false } })
            else { return }
            self.put(.tick, to: process)
        }
    }

    // MARK: Steps

    /// Has a living node serve a request; `done` hears the answer once.
    func serve(_ request: CacheRequest, at place: Int, _ done: @escaping (CacheReply) -> Void) {
        let process = self.processes[place]!
        self.requests += 1
        process.waiting[self.requests] = done
        self.put(.request(self.requests, request), to: process)
    }

    private func put(_ event: CacheEvent, to process: Process) {
        guard self.processes[process.place] === process else { return }
        process.inbox.append(event)
        self.wake(process)
    }

    private func wake(_ process: Process) {
        guard !self.troubles[process.place].contains(.freeze) else { return }
        let events = process.inbox
        process.inbox = []
        for event in events { self.step(event, process) }
    }

    private func step(_ event: CacheEvent, _ process: Process) {
        let (place, now) = (process.place, self.world.now)
        var ticket: CacheWitness.Ticket?
        var reply: CacheReply?
        switch event {
        case .request(let id, let request): self.witness.took(id, request, at: place, now: now)
        case .answered(let ask, _), .unreached(let ask):
            guard let known = process.asks.removeValue(forKey: ask) else { return }
            ticket = known
            if case .answered(_, let answer) = event { reply = answer }
            if known == nil { self.witness.disturb(place) }
        case .message(let message, _): if message.change != nil { self.witness.disturb(place) }
        case .disconnected, .tick, .flush, .members, .settings: break
        }
        let before = (process.node.term, process.node.primary)
        let evicted = process.node.store.evicted
        var effects: [CacheEffect] = []
        process.node.step(event, now: now, into: &effects)
        self.world.trace.note(
            now,
            self.world.machines.count,
            .turn,
            UInt64(effects.count),
            text: "\(self.name(place)) \(event.summary)"
        )
        if before != (process.node.term, process.node.primary) { self.witness.elected(at: place) }
        if let ticket {
            let hasRoom = process.node.store.evicted == evicted
            self.complain(self.witness.end(ticket, reply, process.node, hasRoom, now: now), place)
        }
        if process.node.store.bytes > self.plan.bytesMax {
            self.complain("exceeds its memory limit", place)
        }
        for effect in effects { self.perform(effect, of: process) }
    }

    private func complain(_ text: String?, _ place: Int) {
        if let text { self.fail("\(self.name(place)) \(text)") }
    }

    private func perform(_ effect: CacheEffect, of process: Process) {
        switch effect {
        case .answer(let id, let reply):
            guard let done = process.waiting.removeValue(forKey: id) else {
                return self.complain("responds to a request twice", process.place)
            }
            self.complain(self.witness.answered(id, reply), process.place)
            done(reply)
        case .ask(let number, let operation, let other):
            self.ask(number, operation, of: other, by: process)
        case .send(let message, let other): self.send(message, process.place, other)
        }
    }

    // MARK: Asks

    private func ask(_ number: UInt64, _ operation: Operation, of other: Int?, by process: Process)
    {
        let place = process.place
        let ticket =
            other == nil ? self.witness.begin(operation, at: place, now: self.world.now) : nil
        process.asks.updateValue(ticket, forKey: number)
        self.errands.after(Self.patience) { [unowned self] in
            self.put(.answered(number, CacheReply(.failure(.internalServer))), to: process)
        }
        let done = { [unowned self] (reply: CacheReply?) in
            self.errands.after(self.way(from: other ?? place)) { [unowned self] in
                self.put(reply.map { .answered(number, $0) } ?? .unreached(number), to: process)
            }
        }
        // It arrives also when its sender has died meanwhile.
        self.errands.after(self.way(from: place)) { [unowned self] in
            guard let other else { return self.askGateway(operation, done) }
            guard self.processes[other] != nil else { return done(nil) }
            let schemas = [RequestForms.table: self.clients.plan.table.schema]
            self.serve(
                CacheRequest(operation, schemas: schemas, isForwarded: true),
                at: other,
                done
            )
        }
    }

    /// As a client does; `done` hears nil when nobody has taken the request.
    private func askGateway(_ operation: Operation, _ done: @escaping (CacheReply?) -> Void) {
        let unavailable = CacheReply(.failure(ServiceError(.serviceUnavailable, "No node answers")))
        let passOn = { [unowned self] in
            guard let machine = self.world.nextMachine(of: self.plan.region) else {
                return done(unavailable)
            }
            self.clients.administer(operation, at: machine) { answer in
                switch answer {
                case .success(let response, let note):
                    done(CacheReply(.success(response), note: note))
                case .failure(let error): done(CacheReply(.failure(error)))
                case .relayed, .notLeader: done(CacheReply(.failure(.internalServer)))
                }
            }
        }
        switch self.clients.endpoints[self.plan.region] {
        case nil: passOn()
        case .slow(let latency): self.errands.after(latency, passOn)
        case .refuse: done(nil)
        case .errors: done(unavailable)
        case .silent: break
        case .holding:
            self.clients.hold(operation, as: self.clients.takeNumber(), in: self.plan.region)
        }
    }

    // MARK: Streams

    /// As bytes, and back.
    private func send(_ message: CacheMessage, _ from: Int, _ to: Int) {
        if message.change != nil { self.streams[from][to].changes += 1 }
        guard !self.streams[from][to].isCut else { return }
        let bytes = message.encoded
        guard let read = try? CacheMessage(decoding: bytes, in: bytes.indices), read == message
        else { return self.complain("sends a message that decodes differently", from) }
        self.post(.message(read, from: from), from, to)
    }

    /// The stream ends, and its last messages with it.
    private func close(_ from: Int, _ to: Int) {
        guard !self.streams[from][to].isCut else { return }
        let count = self.streams[from][to].parcels.count
        self.streams[from][to].parcels.removeLast(self.errands.random.number(below: count + 1))
        self.post(.disconnected(from), from, to)
    }

    private func post(_ event: CacheEvent, _ from: Int, _ to: Int) {
        guard self.processes[to] != nil else { return }
        let way = self.way(from: from)
        let changes = self.streams[from][to].changes
        self.streams[from][to].parcels.append((self.world.now + way, event, changes))
        self.errands.after(way) { [unowned self] in self.deliver(from, to) }
    }

    private func deliver(_ from: Int, _ to: Int) {
        guard !self.troubles[from].contains(.stall(to: to)), let process = self.processes[to]
        else { return }
        while let parcel = self.streams[from][to].parcels.first, parcel.due <= self.world.now {
            self.streams[from][to].parcels.removeFirst()
            self.put(parcel.event, to: process)
            // The replica has heard all that its primary has said, or knows that it has not.
            guard case .message(let message, _) = parcel.event, message.change == nil,
                message.primary == from, parcel.changes == self.streams[from][to].changes,
                process.inbox.isEmpty, process.node.primary == from,
                let primary = self.processes[from], primary.node.isPrimary,
                primary.node.term == message.term, process.node.term == message.term
            else { continue }
            self.complain(self.difference(process, from: primary, Self.compared), to)
        }
    }

    // MARK: What must hold

    private func difference(_ replica: Process, from primary: Process, _ count: Int) -> String? {
        let now = self.world.now
        for held in replica.node.store.recent(count, now: now) {
            guard let entry = primary.node.store.entry(held.key, now: now),
                entry.content != held.entry.content
            else { continue }
            let key = held.key.isPage ? nil : self.clients.forms.historyKey(of: held.key.attributes)
            return "differs from its primary: "
                + (key.map { String(decoding: $0, as: UTF8.self) } ?? "a page")
        }
        return nil
    }

    /// What is not as it must be when nothing is broken and nobody asks.
    var unrest: String? {
        let processes = self.processes.compactMap { $0 }
        let primary = processes.first { $0.node.isPrimary }
        for process in processes {
            let (node, name) = (process.node, self.name(process.place))
            guard let primary, node.primary == primary.place, node.term == primary.node.term else {
                return "\(name) disagrees with the other nodes about the primary"
            }
            guard process.waiting.isEmpty, process.asks.isEmpty, node.asksUnderWay == 0 else {
                return "\(name) never becomes idle"
            }
            let fault =
                node.checkInvariants().first ?? self.difference(process, from: primary, .max)
            if let fault { return "\(name) \(fault)" }
        }
        return nil
    }
}

extension CacheEvent {
    /// For the trace.
    fileprivate var summary: String {
        switch self {
        case .request(let id, let request): "request \(id) \(request.operation)"
        case .answered(let ask, let reply): "ask \(ask) \(reply.outcome)"
        case .message(let message, let sender): "from \(sender) \(message)"
        case .unreached, .disconnected, .tick, .flush, .members, .settings: "\(self)"
        }
    }
}
