import EventLoop
import Gateway
import HTTP
import JSON
import TestSupport
import Testing

@Suite("The gateway keeps a bounded number of writes for disconnected clients")
struct LateRequestTests {
    private func count(_ name: String, _ world: World) throws -> Int? {
        try world.status()["regions"]?.array?[1][name]?.int
    }

    private func waitUntil(_ name: String, is expected: Int, _ world: World) throws {
        for _ in 0..<10_000 where try self.count(name, world) == expected { return }
        Issue.record("\(name) did not reach \(expected)")
    }

    /// Sends five requests of about 1,200 bytes, and disconnects once the gateway has them.
    private func abandonRequests(under faults: EndpointFaults, _ world: World) throws {
        try world.gateway.setFaults(faults, of: "eu-west-1")
        let clients = (0..<5).map { _ in world.client(port: world.gateway.port(of: "eu-west-1")) }
        for client in clients { client.send(body: String(repeating: " ", count: 1_000)) }
        try self.waitUntil("requests", is: 5, world)
        for client in clients { client.tcp?.abort() }
        try self.waitUntil("errors", is: 5, world)
    }

    private static var holding: EndpointFaults {
        var faults = EndpointFaults(isSilent: true)
        faults.deliversInFlight = true
        return faults
    }

    @Test("held writes beyond a limit are dropped", arguments: [(2, 1 << 20), (100, 2_900)])
    func limits(countMax: Int, bytesMax: Int) throws {
        let world = try World { limits in
            limits.lateRequestsMax = countMax
            limits.lateRequestBytesMax = bytesMax
            limits.downAfter = 60_000_000_000
        }
        try self.abandonRequests(under: Self.holding, world)
        #expect(try self.count("lateRequests", world) == 2)
        #expect(try self.count("lateRequestsDropped", world) == 3)
        #expect(world.west[0].requests == 0)
        try world.gateway.setFaults(.none, of: "eu-west-1")
        #expect(world.wait { world.west[0].requests == 2 })
        #expect(try self.count("lateRequests", world) == 0)
    }

    @Test("delayed writes have the same limit, and a refusing endpoint drops them")
    func delayed() throws {
        let world = try World { $0.lateRequestsMax = 2 }
        try self.abandonRequests(under: EndpointFaults(latency: 600_000_000_000), world)
        #expect(try self.count("lateRequests", world) == 2)
        #expect(try self.count("lateRequestsDropped", world) == 3)
        try world.gateway.setFaults(EndpointFaults(rejectsConnections: true), of: "eu-west-1")
        #expect(try self.count("lateRequests", world) == 0)
        #expect(world.west[0].requests == 0)
    }
}
