import DataModel
import DynamoAPI
import EventLoop
import Gateway
import HTTP
import NodeCore
import NodeHost
import Primitives
import TestSupport
import Testing

/// A gateway in front of real client ports, whose operations a test answers.
private final class Cluster {
    let loop: EventLoop
    private(set) var fronts: [NodeHTTPServer] = []
    private(set) var gateway: Gateway?
    /// Each operation, with the node that received it.
    private(set) var received: [(node: Int, id: RequestID)] = []

    init(nodes: Int) throws {
        self.loop = try EventLoop()
        for node in 0..<nodes {
            let front = NodeHTTPServer(
                loop: self.loop,
                seed: 1,
                endpoint: ServiceEndpoint(region: "us-east-1"),
                bytesRead: { 0 },
                reachability: { .byAll },
                onOperation: { [weak self] _, id in self?.received.append((node, id)) },
                onControl: { _ in Issue.record("a control request reached the node") }
            )
            try front.listen(port: 0)
            self.fronts.append(front)
        }
        let nodes = self.fronts.enumerated().map {
            GatewayConfiguration.Node(name: "n\($0)", port: $1.port ?? 0)
        }
        var limits = GatewayLimits()
        (limits.suspectAfter, limits.downAfter) = (600_000_000_000, 600_000_000_000)
        let region = GatewayConfiguration.Region(name: "us-east-1", port: 0, nodes: nodes)
        let configuration = GatewayConfiguration(port: 0, regions: [region], limits: limits)
        self.gateway = Gateway(configuration, on: self.loop)
        try self.gateway?.start()
        // Only a request that came over a channel evaluates its hint.
        var open: Set<Int> = []
        for _ in 0..<1_000 where open.count < nodes.count {
            try self.call("GetItem", Self.key("a")) { node, id in
                func note() -> LeaderHint? {
                    open.insert(node)
                    return nil
                }
                self.fronts[node].setLeaderHint(for: id, to: note())
            }
        }
        try #require(open.count == nodes.count)
    }

    static func key(_ text: String, _ members: String = "") -> String {
        #"{"Key":{"pk":{"S":"\#(text)"}},"TableName":"music"\#(members)}"#
    }

    /// Sends a request on a new connection, and waits until a node has it.
    func send(_ operation: String, _ body: String) throws -> FakeClient {
        let client = FakeClient(port: self.gateway?.port ?? 0, on: self.loop)
        let count = self.received.count
        client.send(
            HTTPRequestBuilder.dynamoDB(operation, host: "h").serialize(body: Array(body.utf8))
        )
        try #require(self.loop.run { self.received.count > count })
        return client
    }

    func respond(_ request: (node: Int, id: RequestID), status: UInt16 = 200, _ body: String) {
        let response = OperationOutcome.relayed(status: status, fields: [], body: Array(body.utf8))
        self.fronts[request.node].respond(to: request.id, with: response)
    }

    /// Completes one request and returns the node that received it.
    @discardableResult
    func call(
        _ operation: String,
        _ body: String,
        _ inspect: (Int, RequestID) -> Void = { _, _ in }
    )
        throws -> Int
    {
        let client = try self.send(operation, body)
        let request = try #require(self.received.last)
        inspect(request.node, request.id)
        self.respond(request, "{}")
        try #require(self.loop.run { client.responses.count == 1 })
        client.tcp?.abort()
        return request.node
    }
}

private func hint(_ tokens: ClosedRange<UInt64>, attribute: String = "pk") -> LeaderHint {
    LeaderHint(
        table: Array("music".utf8),
        attribute: Array(attribute.utf8),
        tokens: tokens,
        node: "n2"
    )
}

@Suite("Channels from the gateway to nodes") struct ChannelTests {
    @Test("responses in any order reach their own clients") func outOfOrder() throws {
        let cluster = try Cluster(nodes: 1)
        let clients = try (0..<5).map { try cluster.send("DeleteItem", Cluster.key("k\($0)")) }
        // One response is longer than a read, and one is an error.
        let bodies = (0..<5).map { String(repeating: "\($0)", count: $0 == 2 ? 300_000 : 10) }
        for (request, index) in zip(cluster.received.suffix(5), 0..<5).reversed() {
            cluster.respond(request, status: index == 3 ? 400 : 200, bodies[index])
        }
        try #require(cluster.loop.run { clients.allSatisfy { $0.responses.count == 1 } })
        #expect(clients.map { $0.responses[0].body } == bodies)
        #expect(clients.map { $0.responses[0].status } == [200, 200, 200, 400, 200])
    }

    @Test("after a hint, writes and strong reads go to the leader, and other reads to all nodes")
    func leaderRouting() throws {
        let cluster = try Cluster(nodes: 3)
        try cluster.call("DeleteItem", Cluster.key("a")) { node, id in
            cluster.fronts[node].setLeaderHint(for: id, to: hint(0...UInt64.max))
        }
        func nodes(_ operation: String, _ members: String = "") throws -> Set<Int> {
            Set(try (0..<6).map { try cluster.call(operation, Cluster.key("k\($0)", members)) })
        }
        #expect(try nodes("DeleteItem") == [2])
        #expect(try nodes("GetItem", #","ConsistentRead":true"#) == [2])
        #expect(try nodes("GetItem", #","ConsistentRead":false"#) == [0, 1, 2])
        #expect(try nodes("GetItem") == [0, 1, 2])
    }

    @Test("frames arrive whole wherever the stream is cut") func splitAnywhere() {
        var stream: [UInt8] = []
        for slot in 0..<3 {
            [UInt8](repeating: 7, count: slot).withUnsafeBytes {
                MultiplexedFrame.append(slot: slot, code: 200 + slot, prefix: $0, to: &stream) {
                    $0 += [UInt8](repeating: 9, count: 2 * slot)
                }
            }
        }
        for cut in 0...stream.count {
            var (reader, seen) = (MultiplexedFrameReader(payloadBytesMax: 4), [[Int]]())
            for piece in [stream[..<cut], stream[cut...]] {
                let isValid = piece.withUnsafeBytes {
                    reader.readFrames($0) { frame in
                        seen.append(
                            [frame.slot, frame.code]
                                + (Array(frame.prefix) + frame.payload).map(Int.init)
                        )
                        return true
                    }
                }
                #expect(isValid)
            }
            #expect(seen == [[0, 200], [1, 201, 7, 9, 9], [2, 202, 7, 7, 9, 9, 9, 9]])
        }
    }

    @Test(
        "a frame that is too short, too long or for no slot is rejected",
        arguments: [
            [9, 0, 0, 0, 0, 0, 0, 0, 0, 0], [10, 0, 0, 0, 0, 0, 0, 0, 1, 0],
            [0, 0, 0, 1, 0, 0, 0, 0, 0, 0], [10, 0, 0, 0, 0, 1, 0, 0, 0, 0],
        ] as [[UInt8]]
    )
    func malformed(header: [UInt8]) {
        var reader = MultiplexedFrameReader(payloadBytesMax: 4)
        let isValid = header.withUnsafeBytes { reader.readFrames($0) { _ in true } }
        #expect(!isValid)
    }

    @Test("the cache hashes each key type as the nodes do") func keyTypes() throws {
        let number = try DecimalNumber(text: "120").packed
        let keys: [(String, [UInt8])] = [
            (#"{"S":"caf\u00e9"}"#, Array("café".utf8)), (#"{ "N": "1.2e2" }"#, number),
            (#"{"B":"AAEC"}"#, [0, 1, 2]),
        ]
        for (value, bytes) in keys {
            let token = ItemKey.hashToken(of: bytes[...])
            var cache = LeaderCache()
            func leader(_ table: String = "music") -> Int? {
                let body = #"{"TableName":"\#(table)","Item":{"a":{"L":[]},"pk":\#(value)}}"#
                return Array(body.utf8).withUnsafeBytes {
                    cache.findLeader(forRequestBody: $0, isRead: false)
                }
            }
            cache.recordLeaderHint(hint(token + 1...UInt64.max), node: 0)
            cache.recordLeaderHint(hint(0...token - 1), node: 1)
            #expect(leader() == nil)
            cache.recordLeaderHint(hint(token...token), node: 2)
            #expect(leader() == 2)
            #expect(leader("other") == nil)
            // A merge replaces the ranges that it covers.
            cache.recordLeaderHint(hint(1...UInt64.max), node: 3)
            #expect(leader() == 3)
            // The table was created again with another key.
            cache.recordLeaderHint(hint(0...UInt64.max, attribute: "id"), node: 4)
            #expect(leader() == nil)
        }
    }

    @Test("a node without channels gets its requests over the pool") func olderNode() throws {
        let world = try World(eastNodes: 1) {
            $0.usesChannels = true
            ($0.suspectAfter, $0.downAfter) = (600_000_000_000, 600_000_000_000)
        }
        var rejections = 0
        world.east[0].responder = { operation, body in
            if operation.isEmpty { rejections += 1 }
            return .init(operation.isEmpty ? 404 : 200, String(decoding: body, as: UTF8.self))
        }
        let client = world.client()
        client.send(body: "1")
        try #require(world.wait { rejections > 0 && client.responses.count == 1 })
        for body in ["2", "3"] { client.send(body: body) }
        try #require(world.wait { client.responses.count == 3 })
        #expect(client.responses.map(\.body) == ["1", "2", "3"])
    }

    @Test("requests on a channel that breaks get 500, and are not sent again") func lost() throws {
        let world = try World(eastNodes: 1) {
            $0.usesChannels = true
            ($0.suspectAfter, $0.downAfter) = (600_000_000_000, 600_000_000_000)
        }
        var channels: [TCPConnection] = []
        var frames = 0
        world.east[0].onChannel = { tcp in
            channels.append(tcp)
            tcp.onRead = { _ in frames += 1 }
        }
        let client = world.client()
        for count in 1...1_000 where frames == 0 {
            client.send()
            try #require(world.wait { frames > 0 || client.responses.count == count })
        }
        let (responses, requests) = (client.responses.count, world.east[0].requests)
        for channel in channels { channel.abort() }
        try #require(world.wait { client.responses.count > responses })
        #expect(client.responses.last?.status == 500)
        #expect(world.east[0].requests == requests)
    }
}
