import DynamoAPI
import EventLoop
import HTTP
import JSON
import NodeCore
import NodeHost
import Primitives
import TestSupport
import Testing

/// A node's port, whose control requests a test answers when it likes.
private final class World {
    let loop: EventLoop
    let front: NodeHTTPServer
    let taken: Taken

    /// What the front passed on.
    final class Taken {
        var requests: [NodeHTTPServer.ControlRequest] = []
        /// With the turn in which each came.
        var operations: [(id: RequestID, isScan: Bool, turn: UInt64)] = []
        /// Each operation reads so many bytes of items.
        var bytesEach: UInt64 = 0
        var pressure = WritePressure()
        var itemBytes: Int?
    }

    init(_ limits: NodeServerLimits = NodeServerLimits()) throws {
        let taken = Taken()
        self.taken = taken
        let loop = try EventLoop()
        self.loop = loop
        self.front = NodeHTTPServer(
            loop: self.loop,
            seed: 1,
            endpoint: ServiceEndpoint(region: "us-east-1"),
            limits: limits,
            bytesRead: { taken.bytesEach * UInt64(taken.operations.count) },
            reachability: { .byAll },
            pressure: { taken.pressure },
            itemBytes: { _ in taken.itemBytes },
            onOperation: { [unowned loop] operation, id in
                let isScan = if case .scan = operation { true } else { false }
                taken.operations.append((id, isScan, loop.turn))
            },
            onControl: { taken.requests.append($0) }
        )
        try self.front.listen(port: 0)
    }

    var requests: [NodeHTTPServer.ControlRequest] { self.taken.requests }
    var operations: Int { self.taken.operations.count }

    func client() -> FakeClient { FakeClient(port: self.front.port ?? 0, on: self.loop) }

    func wait(_ condition: @escaping () -> Bool) -> Bool { self.loop.run(until: condition) }

    func respond(_ index: Int, _ text: String) {
        self.front.respond(
            to: self.requests[index].id,
            status: 200,
            contentType: .json,
            body: Array(text.utf8)
        )
    }

    func respond(operation index: Int, bytes: Int = 2) {
        let body = [UInt8](repeating: 0x20, count: bytes)
        self.front.respond(
            to: self.taken.operations[index].id,
            with: .relayed(status: 200, fields: [], body: body)
        )
    }

    /// So many connections, each with this request, which the front has read.
    func crowd(_ count: Int, _ request: [UInt8]) -> [FakeClient] {
        let clients = (0..<count).map { _ in self.client() }
        #expect(self.wait { clients.allSatisfy { $0.tcp != nil } })
        self.checkHealth()
        for client in clients { client.send(request) }
        self.checkHealth()
        return clients
    }

    /// It is answered whatever waits; what was sent before it has been read by then.
    func checkHealth() {
        let check = self.client()
        check.send(Self.get("/"))
        #expect(self.wait { check.responses.count == 1 })
    }

    static let scan = World.operation("Scan")
    static let getItem = World.operation("GetItem", #","Key":{"pk":{"S":"a"}}"#)

    static func operation(_ name: String, _ members: String = "") -> [UInt8] {
        HTTPRequestBuilder.dynamoDB(name, host: "h")
            .serialize(body: Array((#"{"TableName":"music""# + members + "}").utf8))
    }

    static func get(_ path: String) -> [UInt8] {
        HTTPRequestBuilder(method: "GET", target: path, host: "h").serialize()
    }
}

@Suite("A node's own port") struct ClientFrontTests {
    @Test("a request that was sent ahead begins when the one before is answered")
    func order() throws {
        let world = try World()
        let client = world.client()
        for index in 0..<5 { client.send(World.get("/_atoll/\(index)")) }
        for index in 0..<5 {
            #expect(world.wait { world.requests.count > index })
            #expect(world.requests.count == index + 1)
            world.respond(index, "\(index)")
        }
        #expect(world.wait { client.responses.count == 5 })
        #expect(client.responses.map(\.body) == ["0", "1", "2", "3", "4"])
    }

    @Test("a client that does not read is given no more answers, and all of them once it does")
    func backlog() throws {
        let world = try World()
        let client = world.crowd(1, World.getItem + World.getItem)[0]
        client.tcp?.pauseReading()
        world.respond(operation: 0, bytes: 16 << 20)
        world.checkHealth()
        #expect(world.operations == 1)
        client.tcp?.resumeReading()
        #expect(world.wait { world.operations == 2 })
        world.respond(operation: 1)
        #expect(world.wait { client.responses.count == 2 })
    }

    @Test("the oldest connection is closed when unread responses exceed the total limit")
    func unread() throws {
        var limits = NodeServerLimits()
        limits.unreadBytesMax = 17 << 20
        limits.unreadTimeout = 0
        limits.timeouts.sweepInterval = 1_000_000
        let world = try World(limits)
        let clients = (0..<2).map { _ in world.crowd(1, World.getItem)[0] }
        for (index, client) in clients.enumerated() {
            client.tcp?.pauseReading()
            world.respond(operation: index, bytes: 16 << 20)
            world.checkHealth()
        }
        let turn = world.loop.turn
        #expect(world.wait { world.loop.turn > turn + 10 })
        for client in clients { client.tcp?.resumeReading() }
        #expect(world.wait { clients[0].isClosed && clients[1].responses.count == 1 })
        #expect(clients[0].responses.isEmpty)
    }

    @Test("an oversized response is replaced by an error that suggests fewer items")
    func tooLong() throws {
        var limits = NodeServerLimits()
        #expect(
            limits.responseBytesMax + limits.backlogBytesMax < TCPConnection.outboundBytesMaxDefault
        )
        limits.responseBytesMax = 1_000
        let world = try World(limits)
        let client = world.crowd(1, World.getItem)[0]
        world.respond(operation: 0, bytes: 1_001)
        #expect(world.wait { client.responses.count == 1 })
        #expect(
            client.responses[0].status == 400 && client.responses[0].body.contains("fewer items")
        )
    }

    @Test("a turn takes in a slice of what is ready, however much that is")
    func slices() throws {
        let world = try World()
        world.taken.bytesEach = 1 << 20
        _ = world.crowd(40, World.getItem)
        #expect(world.wait { world.operations == 40 })
        let turns = Dictionary(grouping: world.taken.operations, by: \.turn)
        #expect(turns.values.allSatisfy { $0.count <= 2 })
    }

    @Test("concurrent scans and large requests are limited without blocking other requests")
    func inFlight() throws {
        let padding = String(repeating: "x", count: 2_000)
        let put = World.operation("PutItem", #","Item":{"pk":{"S":"\#(padding)"}}"#)
        let select = World.operation("ExecuteStatement", #","Statement":"SELECT * FROM music""#)
        for request in [World.scan, put, select] {
            var limits = NodeServerLimits()
            limits.scansMax = 2
            limits.smallBodyBytesMax = 1_000
            limits.largeBytesMax = 3_000
            let world = try World(limits)
            let crowd = world.crowd(5, request)
            #expect(world.wait { world.operations >= 2 })
            let other = world.crowd(1, World.getItem)[0]
            #expect(world.wait { world.operations >= 3 })
            try #require(world.operations == 3 && !world.taken.operations[2].isScan)
            world.respond(operation: 2)
            #expect(world.wait { other.responses.count == 1 })
            for index in [0, 1, 3, 4, 5] {
                try #require(world.wait { world.operations > index })
                world.respond(operation: index)
            }
            #expect(world.wait { crowd.allSatisfy { $0.responses.count == 1 } })
        }
    }

    @Test("statements that write do not wait for each other, or for those that read")
    func writingStatements() throws {
        var limits = NodeServerLimits()
        limits.scansMax = 1
        let world = try World(limits)
        let texts = ["SELECT * FROM music", "DELETE FROM music WHERE pk = 'a'"]
        for text in texts {
            _ = world.crowd(3, World.operation("ExecuteStatement", #","Statement":"\#(text)""#))
        }
        #expect(world.wait { world.operations == 4 })
    }

    @Test("a request that is queued too long is throttled and not executed")
    func late() throws {
        var limits = NodeServerLimits()
        limits.scansMax = 1
        limits.lanes.timeout = 1_000_000
        let world = try World(limits)
        let crowd = world.crowd(3, World.scan)
        #expect(world.wait { crowd.flatMap(\.responses).count == 2 })
        #expect(crowd.flatMap(\.responses).allSatisfy { $0.body.contains("ThrottlingException") })
        #expect(world.operations == 1)
    }

    @Test("in debt, large updates are throttled and not executed, while other requests pass")
    func debt() throws {
        var limits = NodeServerLimits()
        limits.lanes.timeout = 1_000_000
        let world = try World(limits)
        world.taken.pressure.debt = 2
        // The first update uses up the rate of an hour.
        world.taken.pressure.largeItemBytes = ["music": 1 << 30]
        let crowd = world.crowd(3, World.operation("UpdateItem", #","Key":{"pk":{"S":"a"}}"#))
        #expect(world.wait { crowd.flatMap(\.responses).count == 2 })
        #expect(crowd.flatMap(\.responses).allSatisfy { $0.body.contains("ThrottlingException") })
        #expect(world.operations == 1)
        _ = world.crowd(1, World.getItem)
        _ = world.crowd(1, World.operation("PutItem", #","Item":{"pk":{"S":"a"}}"#))
        #expect(world.wait { world.operations == 3 })
    }

    @Test("updates of a small item are not held back by their table's large items")
    func smallAmongLarge() throws {
        let world = try World()
        world.taken.pressure.diskDebt = 2
        world.taken.pressure.largeItemBytes = ["music": 1 << 30]
        world.taken.itemBytes = 100
        _ = world.crowd(3, World.operation("UpdateItem", #","Key":{"pk":{"S":"a"}}"#))
        #expect(world.wait { world.operations == 3 })
    }

    @Test("a read with a large body does not wait behind large writes")
    func largeRead() throws {
        var limits = NodeServerLimits()
        (limits.smallBodyBytesMax, limits.largeBytesMax) = (10, 10)
        let world = try World(limits)
        _ = world.crowd(3, World.operation("PutItem", #","Item":{"pk":{"S":"a"}}"#))
        _ = world.crowd(1, World.scan)
        #expect(world.wait { world.taken.operations.map(\.isScan) == [false, true] })
    }

    @Test("a queued request is not executed if its client has disconnected")
    func gone() throws {
        var limits = NodeServerLimits()
        limits.scansMax = 1
        let world = try World(limits)
        let clients = (0..<3).map { _ in world.crowd(1, World.scan)[0] }
        clients[1].tcp?.abort()
        world.checkHealth()
        world.respond(operation: 0)
        try #require(world.wait { world.operations == 2 })
        world.respond(operation: 1)
        #expect(world.wait { clients[2].responses.count == 1 })
    }

    @Test("a request with Connection: close gets its response, and later ones are not executed")
    func behindTheLast() throws {
        let world = try World()
        let client = world.client()
        let operation = HTTPRequestBuilder.dynamoDB("ListTables", host: "h").serialize(
            body: Array("{}".utf8)
        )
        let last = "GET /_atoll/last HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"
        client.send(Array(last.utf8) + operation)
        #expect(world.wait { world.requests.count == 1 })
        client.send(operation)
        world.loop.startTimer(afterNanoseconds: 5_000_000) { world.respond(0, "done") }
        #expect(world.wait { client.isClosed })
        #expect(client.responses.map(\.body) == ["done"])
        #expect(world.operations == 0)
    }

    @Test("malformed HTTP gets one 400, after the earlier responses")
    func malformed() throws {
        let world = try World()
        let client = world.client()
        client.send(World.get("/_atoll/slow") + Array("nonsense\r\n".utf8))
        #expect(world.wait { world.requests.count == 1 })
        client.send(Array("more\r\n".utf8))
        world.loop.startTimer(afterNanoseconds: 5_000_000) { world.respond(0, "slow") }
        #expect(world.wait { client.isClosed })
        #expect(client.responses.map(\.status) == [200, 400])
    }

    @Test("a request that does not become whole ends its connection, a silent one stays")
    func unfinished() throws {
        var limits = NodeServerLimits()
        limits.timeouts.request = 30_000_000
        limits.timeouts.sweepInterval = 5_000_000
        let world = try World(limits)
        let silent = world.client()
        let waiting = world.client()
        let half = world.client()
        waiting.send(World.get("/_atoll/slow"))
        half.send(World.get("/") + Array("POST / HTTP/1.1\r\nHost: h\r\n".utf8))
        #expect(world.wait { half.isClosed })
        #expect(half.responses.map(\.status) == [200])
        #expect(!silent.isClosed && !waiting.isClosed)
        silent.send(World.get("/"))
        world.respond(0, "slow")
        #expect(world.wait { silent.responses.count == 1 && waiting.responses.count == 1 })
    }

    @Test("when all places are taken, the quietest connection makes room")
    func makesRoom() throws {
        var limits = NodeServerLimits()
        limits.connectionsMax = 3
        limits.timeouts.idle = 0
        let world = try World(limits)
        let waiting = world.client()
        waiting.send(World.get("/_atoll/slow"))
        #expect(world.wait { world.requests.count == 1 })
        let silent = [world.client(), world.client()]
        #expect(world.wait { silent.allSatisfy { $0.tcp != nil } })
        let check = world.client()
        check.send(World.get("/"))
        #expect(world.wait { check.responses.count == 1 })
        #expect(world.wait { silent.contains { $0.isClosed } })
        #expect(silent.count { $0.isClosed } == 1 && !waiting.isClosed)
        world.respond(0, "slow")
        #expect(world.wait { waiting.responses.count == 1 })
    }
}
