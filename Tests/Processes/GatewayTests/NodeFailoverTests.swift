import EventLoop
import Gateway
import TestSupport
import Testing

@Suite("Requests at a silent node") struct NodeFailoverTests {
    /// Returns a client whose request waits at the first node, which never reaches its timeout.
    private func makeWaitingClient(isRead: Bool, body: String = "{}") throws -> (World, FakeClient)
    {
        let world = try World(reads: isRead ? ["GetItem"] : []) {
            ($0.suspectAfter, $0.downAfter, $0.busyNodeBytes) = (200_000_000, 600_000_000_000, 100)
        }
        // The second node ranks lower and reports a lost peer.
        world.east[1].heartbeat = "not heard by all of "
        try world.waitForHealth(0, ["healthy", "partial"])
        world.east[0].responder = { _, _ in FakeNode.Response(200, "{}") }
        world.east[0].withheld = 1
        let client = world.client()
        client.send(body: body)
        try #require(world.wait { world.east[0].requests == 1 })
        world.east[0].behaviour = .hang
        return (world, client)
    }

    @Test("a read is resent and a write fails once the peers lose it", arguments: [true, false])
    func failover(isRead: Bool) throws {
        let (world, client) = try self.makeWaitingClient(isRead: isRead)
        try #require(world.wait { !client.responses.isEmpty })
        #expect(client.responses.map(\.status) == [isRead ? 200 : 500])
        #expect(world.east[1].requests == (isRead ? 1 : 0))
    }

    @Test("a node with a large request gets the full timeout") func largeRequest() throws {
        let body = String(repeating: " ", count: 100)
        let (world, client) = try self.makeWaitingClient(isRead: false, body: body)
        try world.waitForHealth(0, ["suspect", "partial"])
        #expect(client.responses.isEmpty)
    }
}
