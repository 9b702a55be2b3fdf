import DataModel
import DaxCore
import DynamoAPI
import EventLoop
import Glibc
import HTTP
import HTTPClient
import Primitives

/// A node of a cache as a process of its own: serves until it is told to stop.
public enum CacheProcess {
    public static func run(file: String, place: Int, diesWithParent: Bool) throws(CacheHostError) {
        let configuration = try CacheConfiguration(path: file, place: place)
        raiseFileDescriptorLimit()
        do throws(LoopError) {
            let loop = try EventLoop()
            loop.acceptsOwnUserOnly = configuration.isClosedInside
            if configuration.isClosedInside { Dialling.keepToOwnUser() }
            if diesWithParent { try loop.dieWithParent { loop.stop() } }
            try loop.onSignal(SIGTERM) { loop.stop() }
            try loop.onSignal(SIGINT) { loop.stop() }
            let server = CacheServer(configuration, file: file, on: loop)
            try server.start()
            withExtendedLifetime(server) { loop.run() }
        } catch {
            throw CacheHostError(message: error.description)
        }
    }
}

/// Gives a ``CacheNode`` what happens on its sockets, and carries out what it wants.
final class CacheServer {
    let loop: EventLoop
    let startedAt: Instant
    private let file: String
    private(set) var configuration: CacheConfiguration
    @exclusivity(unchecked) private(set) var node: CacheNode
    let database: Upstream
    let lists: AttributeListFile
    private(set) lazy var schemas = SchemaShelf(self)
    private(set) lazy var clients = Clients(self)
    private lazy var peers = Peers(self.loop)
    var writer: ResponseWriter

    @exclusivity(unchecked) private var effects: [CacheEffect] = []
    @exclusivity(unchecked) private var isPerforming = false
    @exclusivity(unchecked) private var waiting: [UInt64: (CacheReply) -> Void] = [:]
    @exclusivity(unchecked) private var nextRequest: UInt64 = 0

    init(_ configuration: CacheConfiguration, file: String, on loop: EventLoop) {
        self.loop = loop
        self.file = file
        self.configuration = configuration
        self.startedAt = Instant(nanoseconds: loop.now)
        self.node = CacheNode(
            place: configuration.own.place,
            members: configuration.nodes.map(\.place),
            settings: configuration.settings,
            now: self.startedAt
        )
        self.database = Upstream(port: configuration.database, loop)
        self.lists = AttributeListFile(path: configuration.lists)
        self.writer = ResponseWriter(seed: loop.now)
    }

    var now: Instant { Instant(nanoseconds: self.loop.now) }

    /// This node and those that it hears.
    var living: [(node: CacheConfiguration.Node, isPrimary: Bool)] {
        self.node.living.compactMap { place in
            self.configuration.node(at: place).map { ($0, place == self.node.primary) }
        }
    }

    func start() throws(LoopError) {
        _ = try self.loop.listen(port: self.configuration.own.port) { self.clients.accept($0) }
        // The kernel deals out the connections among the nodes that live, as DNS does on AWS.
        _ = try self.loop.listen(port: self.configuration.port, isShared: true) {
            self.clients.accept($0)
        }
        self.peers.follow(self.configuration)
        self.loop.timer(afterNanoseconds: 0, everyNanoseconds: CacheLimits.tick) { self.tick() }
    }

    /// Reads the file again: other members, lifetimes or size.
    func reload() throws(CacheHostError) {
        self.configuration = try CacheConfiguration(
            path: self.file,
            place: self.configuration.own.place
        )
        self.peers.follow(self.configuration)
        self.step(.settings(self.configuration.settings))
        self.step(.members(self.configuration.nodes.map(\.place)))
    }

    /// `done` is called once; for a hit mostly before this returns.
    func serve(
        _ operation: Operation,
        _ schemas: [String: KeySchema],
        isForwarded: Bool = false,
        done: @escaping (CacheReply) -> Void
    ) {
        let id = self.nextRequest
        self.nextRequest += 1
        self.waiting[id] = done
        self.step(.request(id, CacheRequest(operation, schemas: schemas, isForwarded: isForwarded)))
    }

    func step(_ event: CacheEvent) {
        self.node.step(event, now: self.now, into: &self.effects)
        // An answer lets its client go on; what follows from that must not overtake what is here.
        guard !self.isPerforming else { return }
        self.isPerforming = true
        var next = 0
        while next < self.effects.count {
            let effect = self.effects[next]
            next += 1
            self.perform(effect)
        }
        self.effects.removeAll(keepingCapacity: self.effects.count < 1_024)
        self.isPerforming = false
    }

    private func perform(_ effect: CacheEffect) {
        switch effect {
        case .answer(let id, let reply): self.waiting.removeValue(forKey: id)!(reply)
        case .send(let message, let place): self.peers.send(message, to: place)
        case .ask(let id, let operation, let place):
            let upstream = place.map { self.peers.upstream(at: $0) } ?? self.database
            guard let upstream else { return self.step(.unreached(id)) }
            upstream.ask(CacheHeaders.request(operation, isForwarded: place != nil)) { outcome in
                switch outcome {
                case .answered(let response):
                    let reply = CacheHeaders.reply(response.message, response.bytes, to: operation)
                    self.step(.answered(id, reply))
                case .unreached: self.step(.unreached(id))
                case .lost where operation.isRead: self.step(.unreached(id))
                case .lost: self.step(.answered(id, CacheReply(.failure(.internalServer))))
                }
            }
        }
    }

    private func tick() {
        self.writer.setTime(WallTime(nanoseconds: readClock(CLOCK_REALTIME)))
        self.peers.tick()
        self.database.giveUpOverdue()
        self.clients.sweep()
        self.schemas.prepare(self.node.store.tables.keys)
        self.step(.tick)
    }
}
