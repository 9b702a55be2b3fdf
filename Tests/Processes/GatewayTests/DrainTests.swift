import EventLoop
import Gateway
import HTTP
import JSON
import TestSupport
import Testing

@Suite("A node that drains") struct DrainTests {
    /// A stalled machine makes no node a suspect.
    private func world() throws -> World {
        try World {
            $0.suspectAfter = 60_000_000_000
            $0.downAfter = 60_000_000_000
        }
    }

    @discardableResult
    private func drain(_ node: String, ms: Int, _ world: World) throws -> FakeClient.Response {
        let client = world.client()
        let body: JSONValue = ["node": .string(node), "ms": .integer(ms)]
        let request = HTTPRequestBuilder.controlRequest("POST", "/_atoll/drain", host: "x")
        client.send(request.serialize(body: body.serialized()))
        try #require(world.wait { !client.responses.isEmpty })
        return client.responses[0]
    }

    private func ask(_ count: Int, _ world: World, region: String = "us-east-1") {
        let client = world.client()
        for _ in 0..<count { client.send(region: region) }
        #expect(world.wait { client.responses.count == count })
        #expect(client.responses.allSatisfy { $0.status == 200 })
    }

    @Test("a drained node gets no requests until the drain is canceled") func leftAlone() throws {
        let world = try self.world()
        #expect(try self.drain("east-0", ms: 600_000, world).status == 200)
        self.ask(4, world)
        #expect(world.east.map(\.requests) == [0, 4])
        try self.drain("east-0", ms: 0, world)
        self.ask(4, world)
        #expect(world.east.map(\.requests) == [2, 6])
    }

    @Test("a drained node gets requests again when the drain expires") func endsByItself() throws {
        let world = try self.world()
        try self.drain("east-0", ms: 1, world)
        let start = world.loop.now
        world.wait { world.loop.now > start + 5_000_000 }
        self.ask(4, world)
        #expect(world.east.map(\.requests) == [2, 2])
    }

    @Test("a drained node still gets requests if no other node serves") func lastOne() throws {
        let world = try self.world()
        let response = try self.drain("west-0", ms: 600_000, world)
        #expect(try JSONValue(parsing: Array(response.body.utf8))["used"]?.bool == true)
        self.ask(2, world, region: "eu-west-1")
    }

    @Test("a drain of an unknown node or of unbounded duration is rejected") func refused() throws {
        let world = try self.world()
        #expect(try self.drain("north-0", ms: 1, world).status == 404)
        #expect(try self.drain("east-0", ms: .max, world).status == 400)
    }
}
