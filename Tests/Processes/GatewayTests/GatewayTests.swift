import ControlAPI
import EventLoop
import Gateway
import HTTP
import JSON
import RequestFaults
import TestSupport
import Testing

@Suite("The gateway relays to live nodes and answers as the service would") struct GatewayTests {
    @Test("a signed request goes to the region of its credential scope")
    func routesByScope() throws {
        let world = try World()
        let client = world.client()
        client.send(region: "eu-west-1", body: "{\"a\":1}")
        client.send(region: "us-east-1")
        client.send()
        #expect(world.wait { client.responses.count == 3 })
        #expect(client.responses[0].body == "west-0:{\"a\":1}")
        #expect(client.responses[1].body.hasPrefix("east-"))
        #expect(client.responses[2].body.hasPrefix("east-"), "unsigned goes to the first region")
    }

    @Test("a region's own port ignores the scope")
    func routesByPort() throws {
        let world = try World()
        let client = world.client(port: world.gateway.port(of: "eu-west-1"))
        client.send(region: "us-east-1")
        #expect(world.wait { client.responses.count == 1 })
        #expect(client.responses[0].body == "west-0:{}")
    }

    @Test("an unknown region is rejected with the list of the cluster's regions")
    func unknownRegion() throws {
        let world = try World()
        let client = world.client()
        client.send(region: "sa-east-1")
        client.send(region: "eu-west-1")
        #expect(world.wait { client.responses.count == 2 })
        #expect(client.responses[0].status == 400)
        #expect(client.responses[0].body.contains("us-east-1, eu-west-1"))
        #expect(client.responses[1].status == 200)
    }

    @Test("GET / says healthy, for the port's region")
    func healthy() throws {
        let world = try World()
        let bytes = HTTPRequestBuilder(method: "GET", target: "/", host: "x").serialize()
        let shared = world.client()
        let west = world.client(port: world.gateway.port(of: "eu-west-1"))
        shared.send(bytes)
        west.send(bytes)
        #expect(world.wait { shared.responses.count == 1 && west.responses.count == 1 })
        #expect(shared.responses[0].body == "healthy: dynamodb.us-east-1.amazonaws.com ")
        #expect(west.responses[0].body == "healthy: dynamodb.eu-west-1.amazonaws.com ")
    }

    @Test("requests take the healthy nodes in turn")
    func roundRobin() throws {
        let world = try World()
        for _ in 0..<4 {
            let client = world.client()
            client.send()
            #expect(world.wait { client.responses.count == 1 })
        }
        #expect(world.east.map(\.requests) == [2, 2])
    }

    @Test("connections to a node that a burst has left are closed, and made again when needed")
    func idleConnections() throws {
        let world = try World { $0.idleConnectionAge = 20_000_000 }
        for _ in 0..<2 {
            let clients = (0..<10).map { _ in world.client() }
            for client in clients { client.send(region: "eu-west-1") }
            #expect(world.wait { clients.allSatisfy { $0.responses.count == 1 } })
            // That of the health check stays.
            #expect(world.wait { world.west[0].connections.count == 1 })
        }
    }

    @Test("pipelined requests are answered in their order")
    func pipelining() throws {
        let world = try World()
        let client = world.client()
        for index in 0..<50 { client.send(region: "eu-west-1", body: "\(index)") }
        #expect(world.wait { client.responses.count == 50 })
        #expect(client.responses.map(\.body) == (0..<50).map { "west-0:\($0)" })
    }

    @Test("a chunked body arrives whole and with a length")
    func chunked() throws {
        let world = try World()
        let client = world.client(port: world.gateway.port(of: "eu-west-1"))
        client.send(
            Array(
                ("POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                    + "3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n").utf8
            )
        )
        #expect(world.wait { client.responses.count == 1 })
        #expect(client.responses[0].body == "west-0:abcde")
    }

    @Test("Connection: close is answered and then closed")
    func closes() throws {
        let world = try World()
        let client = world.client()
        client.send(Array("POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n".utf8))
        #expect(world.wait { client.isClosed })
        #expect(client.responses.map(\.status) == [200])
    }

    @Test("ambiguous HTTP is refused before it reaches a node")
    func ambiguous() throws {
        let world = try World()
        let client = world.client()
        client.send(
            Array(
                ("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n"
                    + "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n").utf8
            )
        )
        #expect(world.wait { client.isClosed })
        #expect(client.responses.map(\.status) == [400])
        #expect(world.east.map(\.requests) == [0, 0])
    }

    @Test("a node crash during a request returns 500 and keeps the client connected")
    func deadMidRequest() throws {
        let world = try World()
        world.west[0].behaviour = .die
        let client = world.client()
        client.send(region: "eu-west-1")
        #expect(world.wait { client.responses.count == 1 })
        #expect(client.responses[0].status == 500)
        #expect(client.responses[0].body.contains("InternalServerError"))
        #expect(client.responses[0].head.contains("x-amzn-RequestId"))
        #expect(client.responses[0].head.contains("x-amz-crc32"))
        #expect(world.west[0].requests == 1, "it is not sent twice")
        client.send(region: "us-east-1")
        #expect(world.wait { client.responses.count == 2 })
        #expect(client.responses[1].status == 200)
    }

    @Test("a node that refuses connections costs no client an error")
    func refusedIsRetried() throws {
        let world = try World()
        world.east[0].stop()
        for _ in 0..<6 {
            let client = world.client()
            client.send()
            #expect(world.wait { client.responses.count == 1 })
            #expect(client.responses[0].body == "east-1:{}")
        }
        try world.waitForHealth(0, ["down", "healthy"])
        try world.east[0].start()
        try world.waitForHealth(0, ["healthy", "healthy"])
    }

    @Test("the first request waits until the gateway knows its nodes")
    func startsWithoutErrors() throws {
        let loop = try EventLoop()
        let node = try FakeNode("east-0", on: loop)
        let region = GatewayConfiguration.Region(
            name: "us-east-1",
            port: 0,
            nodes: [GatewayConfiguration.Node(name: node.name, port: node.port)]
        )
        let gateway = Gateway(.init(port: 0, regions: [region], limits: .forFakeNodes), on: loop)
        try gateway.start()
        let client = FakeClient(port: gateway.port, on: loop)
        client.send()
        #expect(loop.run { client.responses.map(\.status) == [200] })
    }

    @Test("without a live node the answer is 503")
    func noNode() throws {
        let world = try World()
        world.west[0].stop()
        try world.waitForHealth(1, ["down"])
        let client = world.client()
        client.send(region: "eu-west-1")
        #expect(world.wait { client.responses.count == 1 })
        #expect(client.responses[0].status == 503)
        #expect(client.responses[0].body.contains("No node in eu-west-1 responds."))
    }

    @Test("a hung node leaves the rotation, and its pending request then fails with 500")
    func hangingNode() throws {
        let world = try World()
        world.east[0].behaviour = .hang
        let first = world.client()
        let second = world.client()
        first.send()
        second.send()
        #expect(world.wait { first.responses.count + second.responses.count == 1 })
        try world.waitForHealth(0, ["suspect", "healthy"])
        let third = world.client()
        third.send()
        #expect(world.wait { third.responses.count == 1 })
        #expect(third.responses[0].body == "east-1:{}")
        #expect(world.wait { first.responses.count + second.responses.count == 2 })
        #expect(Set((first.responses + second.responses).map(\.status)) == [200, 500])
    }

    @Test("a partly reachable node gets requests only if no node is healthy")
    func partlyHeard() throws {
        let world = try World()
        world.east[0].heartbeat = "not heard by all of "
        try world.waitForHealth(0, ["partial", "healthy"])
        let client = world.client()
        for count in 1...6 {
            client.send()
            #expect(world.wait { client.responses.count == count })
        }
        #expect(client.responses.allSatisfy { $0.body == "east-1:{}" })
        world.east[1].heartbeat = "not heard by all of "
        try world.waitForHealth(0, ["partial", "partial"])
        for count in 7...8 {
            client.send()
            #expect(world.wait { client.responses.count == count })
        }
        #expect(Set(client.responses.suffix(2).map(\.body)) == ["east-0:{}", "east-1:{}"])
    }

    @Test("a node whose health has degraded gets no queued requests") func worseNode() throws {
        let world = try World { limits in
            limits.connectionsPerNodeMax = 1
            limits.suspectAfter = 60_000_000_000
            limits.downAfter = 60_000_000_000
        }
        for node in world.east {
            node.responder = { _, _ in .init(200, "!") }
            node.withheld = 1
        }
        let clients = (0..<3).map { _ in world.client() }
        for client in clients { client.send() }
        #expect(world.wait { world.east.allSatisfy { $0.requests == 1 } })
        world.east[0].heartbeat = "not heard by all of "
        try world.waitForHealth(0, ["partial", "healthy"])
        // The rest of its answer; a health check that gets it only restarts.
        for connection in world.east[0].connections.values { connection.write([0x21]) }
        #expect(world.wait { clients.contains { !$0.responses.isEmpty } })
        _ = try world.status()
        #expect(world.east[0].requests == 1)
    }

    @Test("more requests than connections wait for their turn")
    func queues() throws {
        let world = try World()
        let clients = (0..<300).map { _ in world.client() }
        for (index, client) in clients.enumerated() {
            client.send(region: "eu-west-1", body: "\(index)")
        }
        #expect(world.wait { clients.allSatisfy { $0.responses.count == 1 } })
        #expect(clients.indices.allSatisfy { clients[$0].responses.first?.body == "west-0:\($0)" })
    }
}

@Suite("Endpoint faults misbehave in one region only, and heal") struct EndpointFaultTests {
    @Test("refuse closes the region's port and, on the shared port, its connections")
    func reject() throws {
        let world = try World()
        let port = world.gateway.port(of: "eu-west-1")
        let old = world.client(port: port)
        old.send()
        #expect(world.wait { old.responses.count == 1 })
        try world.gateway.setFaults(EndpointFaults(rejectsConnections: true), of: "eu-west-1")
        #expect(world.wait { old.isClosed })
        let new = world.client(port: port)
        #expect(world.wait { new.isClosed })
        #expect(new.tcp == nil, "the connection is refused, not accepted and closed")
        let shared = world.client()
        shared.send(region: "eu-west-1")
        #expect(world.wait { shared.isClosed })
        #expect(shared.responses.isEmpty)
        let east = world.client()
        east.send(region: "us-east-1")
        #expect(world.wait { east.responses.count == 1 })

        try world.gateway.setFaults(.none, of: "eu-west-1")
        let healed = world.client(port: port)
        healed.send()
        #expect(world.wait { healed.responses.count == 1 })
    }

    @Test("silence accepts and never answers; healing ends those connections")
    func silence() throws {
        let world = try World()
        try world.gateway.setFaults(EndpointFaults(isSilent: true), of: "eu-west-1")
        let stuck = world.client(port: world.gateway.port(of: "eu-west-1"))
        stuck.send()
        let east = world.client()
        for _ in 0..<20 { east.send(region: "us-east-1") }
        #expect(world.wait { east.responses.count == 20 })
        #expect(stuck.responses.isEmpty && !stuck.isClosed)
        #expect(world.west[0].requests == 0)
        try world.gateway.setFaults(.none, of: "eu-west-1")
        #expect(world.wait { stuck.isClosed })
    }

    @Test("silence keeps back what a node answers meanwhile")
    func silenceInFlight() throws {
        let world = try World()
        world.west[0].behaviour = .hang
        let client = world.client()
        client.send(region: "eu-west-1")
        #expect(world.wait { world.west[0].requests == 1 })
        try world.gateway.setFaults(EndpointFaults(isSilent: true), of: "eu-west-1")
        // Given up with what it was asked, which would be a 500.
        try world.waitForHealth(1, ["down"])
        #expect(client.responses.isEmpty && !client.isClosed)
        try world.gateway.setFaults(.none, of: "eu-west-1")
        #expect(world.wait { client.isClosed })
    }

    @Test("a gateway may start with faults in force: no request slips through before")
    func fromTheStart() throws {
        let loop = try EventLoop()
        let node = try FakeNode("east-0", on: loop)
        var regions = ["refuses", "answers"].map { name in
            GatewayConfiguration.Region(
                name: name,
                port: 0,
                nodes: [GatewayConfiguration.Node(name: node.name, port: node.port)]
            )
        }
        regions[0].faults = EndpointFaults(rejectsConnections: true)
        regions[1].faults = try EndpointFaults(.init { $0.error = .init("503") })
        let gateway = Gateway(.init(port: 0, regions: regions, limits: .forFakeNodes), on: loop)
        try gateway.start()
        let clients = regions.map { region in
            let client = FakeClient(port: gateway.port, on: loop)
            client.send(region: region.name)
            return client
        }
        #expect(loop.run { clients[0].isClosed && clients[1].responses.map(\.status) == [503] })
        #expect(gateway.port(of: "refuses") == 0 && node.requests == 0)
        try gateway.setFaults(.none, of: "refuses")
        let healed = FakeClient(port: gateway.port(of: "refuses") ?? 0, on: loop)
        healed.send()
        #expect(loop.run { healed.responses.map(\.status) == [200] })
    }

    @Test(
        "an error fault returns the error selected by name or status",
        arguments: [
            ("AccessDeniedException", 400, "AccessDeniedException"),
            ("throttling", 400, "ThrottlingException"), ("503", 503, "ServiceUnavailable"),
            ("500", 500, "InternalServerError"),
        ]
    )
    func error(text: String, status: Int, name: String) throws {
        let world = try World()
        var faults = EndpointFaults.none
        let response: InjectedErrorResponse = try #require(InjectedErrorResponse.find(named: text))
        faults.errorResponse = response
        try world.gateway.setFaults(faults, of: "us-east-1")
        let client = world.client()
        client.send(region: "us-east-1")
        client.send(region: "eu-west-1")
        #expect(world.wait { client.responses.count == 2 })
        #expect(client.responses[0].status == status)
        #expect(client.responses[0].body.contains(name))
        #expect(client.responses[1].status == 200)
    }

    @Test("latency delays each request by at least what was asked")
    func latency() throws {
        let world = try World()
        try world.gateway.setFaults(EndpointFaults(latency: 60_000_000), of: "us-east-1")
        let client = world.client()
        let start = world.loop.now
        client.send(region: "us-east-1")
        #expect(world.wait { client.responses.count == 1 })
        #expect(world.loop.now - start >= 60_000_000)
    }

    @Test("the control endpoint sets faults, shows them, and refuses browsers and nonsense")
    func control() throws {
        let world = try World()
        func post(_ body: String, isControl: Bool = true) throws -> FakeClient.Response {
            let client = world.client()
            let target = "/_atoll/endpoint"
            let builder =
                isControl
                ? HTTPRequestBuilder.controlRequest("POST", target, host: "x")
                : HTTPRequestBuilder(method: "POST", target: target, host: "x")
            client.send(builder.serialize(body: Array(body.utf8)))
            try #require(world.wait { client.responses.count == 1 })
            return client.responses[0]
        }
        let set = try post("{\"region\":\"us-east-1\",\"error\":\"503\",\"latencyUs\":1500}")
        #expect(set.status == 200)
        let regions = try #require(try world.status()["regions"]?.array)
        #expect(regions[0]["latencyUs"]?.int == 1500)
        #expect(regions[0]["error"]?.string?.contains("ServiceUnavailable") == true)
        #expect(regions[1]["error"] == .null)
        #expect(try post("{\"region\":\"us-east-1\"}", isControl: false).status == 403)
        #expect(try post("{\"region\":\"mars\"}").status == 400)
        #expect(try post("{\"region\":\"us-east-1\",\"error\":\"Nonsense\"}").status == 400)
        #expect(try post("[").status == 400)
    }
}
