import EventLoop
import Gateway
import HTTP
import JSON
import TestSupport
import Testing

@Suite("What the gateway bears from clients") struct ClientTests {
    private static let plain = HTTPRequestBuilder.dynamoDB("GetItem", host: "h").serialize(body: [])

    @Test("a request that does not become whole ends its connection, a silent one stays")
    func unfinished() throws {
        let world = try World { limits in
            limits.timeouts.request = 30_000_000
            limits.timeouts.sweepInterval = 5_000_000
        }
        let silent = world.client()
        let halfHead = world.client()
        let halfBody = world.client()
        halfHead.send(Array("POST / HTTP/1.1\r\nHost:".utf8))
        halfBody.send(Array("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\n{".utf8))
        #expect(world.wait { halfHead.isClosed && halfBody.isClosed })
        #expect(halfHead.responses.isEmpty && halfBody.responses.isEmpty)
        #expect(!silent.isClosed)
        silent.send()
        #expect(world.wait { silent.responses.count == 1 })
    }

    @Test("each received byte extends a request's timeout")
    func slow() throws {
        let world = try World { limits in
            limits.timeouts.request = 1
            // So that a byte earns 20 ms, and a request without its end some seconds.
            limits.timeouts.bytesPerSecondMin = 50
            limits.timeouts.sweepInterval = 1_000_000
        }
        let long = world.client()
        let short = world.client()
        long.send(Array(Self.plain.dropLast()))
        short.send([Self.plain[0]])
        #expect(world.wait { short.isClosed })
        long.send([Self.plain[Self.plain.count - 1]])
        #expect(world.wait { long.responses.count == 1 })
    }

    @Test("when all places are taken, the quietest connection makes room")
    func makesRoom() throws {
        let world = try World { limits in
            limits.clientsMax = 2
            limits.timeouts.idle = 0
        }
        let first = world.client()
        first.send()
        #expect(world.wait { first.responses.count == 1 })
        let second = world.client()
        second.send()
        #expect(world.wait { second.responses.count == 1 })
        let third = world.client()
        third.send()
        #expect(world.wait { third.responses.count == 1 && first.isClosed })
        #expect(!second.isClosed)
    }

    @Test("when all places are in use, a new connection is refused")
    func rejectsBeyond() throws {
        let world = try World { limits in
            limits.clientsMax = 1
            limits.timeouts.idle = 0
            limits.suspectAfter = 60_000_000_000
            limits.downAfter = 60_000_000_000
        }
        world.west[0].behaviour = .hang
        let busy = world.client()
        busy.send(region: "eu-west-1")
        #expect(world.wait { world.west[0].requests == 1 })
        let other = world.client()
        other.send()
        #expect(world.wait { other.isClosed })
        #expect(other.responses.isEmpty && !busy.isClosed)
    }

    @Test("a long answer to one of several requests sent ahead does not hold up the next")
    func longResponses() throws {
        let world = try World()
        let long = String(repeating: "x", count: 1_200_000)
        world.west[0].responder = { _, _ in FakeNode.Response(200, long) }
        let client = world.client(port: world.gateway.port(of: "eu-west-1"))
        for _ in 0..<4 { client.send() }
        #expect(world.wait { client.responses.count == 4 })
        #expect(client.responses.allSatisfy { $0.body.utf8.count == long.utf8.count })
    }

    @Test("long answers of a node are read in turn, and short ones pass them")
    func longResponsesInTurn() throws {
        let world = try World { limits in
            limits.longResponsesMax = 1
            limits.downAfter = 60_000_000_000
        }
        let node = world.west[0]
        let long = String(repeating: "x", count: 200_000)
        node.responder = { _, body in FakeNode.Response(200, body.count > 2 ? long : "") }
        func ask(_ count: Int, _ body: String) -> [FakeClient] {
            let before = node.requests
            let clients = (0..<count).map { _ in world.client() }
            for client in clients { client.send(region: "eu-west-1", body: body) }
            #expect(world.wait { node.requests == before + count })
            return clients
        }
        let crowd = ask(5, "long")
        #expect(world.wait { crowd.allSatisfy { $0.responses.map(\.body) == [long] } })
        node.withheld = 1
        let stuck = ask(1, "long")[0]
        _ = try world.status()
        node.withheld = 0
        let (behind, short) = (ask(1, "long")[0], ask(1, "{}")[0])
        #expect(world.wait { short.responses.count == 1 })
        _ = try world.status()
        #expect(behind.responses.isEmpty)
        node.stop()
        #expect(world.wait { stuck.responses.count == 1 && behind.responses.count == 1 })
    }

    @Test("a client is disconnected when its unread responses exceed the limit")
    func unread() throws {
        let world = try World { limits in
            limits.unreadBytesMax = 1 << 20
            limits.timeouts.idle = 0
            limits.timeouts.sweepInterval = 1_000_000
            limits.downAfter = 60_000_000_000
        }
        let long = String(repeating: "x", count: 12 << 20)
        world.west[0].responder = { _, _ in FakeNode.Response(200, long) }
        let client = world.client(port: world.gateway.port(of: "eu-west-1"))
        #expect(world.wait { client.tcp != nil })
        client.tcp?.pauseReading()
        client.send()
        // Who does not read learns of the end by writing.
        #expect(
            world.wait {
                client.send([0x0D, 0x0A])
                return client.isClosed
            }
        )
    }

    @Test("requests of all clients together are bounded: a long one is refused, a short one is not")
    func requestBytes() throws {
        let world = try World { limits in
            limits.requestBytesMax = 3_000
            limits.shortRequestBytes = 1_000
            limits.downAfter = 60_000_000_000
        }
        let long = HTTPRequestBuilder.dynamoDB("PutItem", host: "h")
            .serialize(body: [UInt8](repeating: 0x20, count: 2_500))
        let (first, second, short) = (world.client(), world.client(), world.client())
        first.send(Array(long.dropLast()))
        _ = try world.status()
        second.send(Array(long.dropLast()))
        #expect(world.wait { second.isClosed })
        #expect(second.responses.map(\.status) == [503])
        short.send()
        first.send([0x20])
        #expect(world.wait { first.responses.count == 1 && short.responses.count == 1 })
        // What was answered counts no more.
        short.send(Array(long.dropLast()))
        _ = try world.status()
        short.send([0x20])
        #expect(world.wait { short.responses.count == 2 })
        #expect((first.responses + short.responses).map(\.status) == [200, 200, 200])
    }

    @Test("a request counts for as long as a node has it, also when its client has left")
    func requestOfWhoLeft() throws {
        let world = try World { limits in
            limits.requestBytesMax = 3_000
            limits.shortRequestBytes = 1_000
            limits.downAfter = 60_000_000_000
        }
        let long = HTTPRequestBuilder.dynamoDB("PutItem", host: "h")
            .serialize(body: [UInt8](repeating: 0x20, count: 2_500))
        world.west[0].behaviour = .hang
        let port = world.gateway.port(of: "eu-west-1")
        let (first, second) = (world.client(port: port), world.client(port: port))
        first.send(long)
        #expect(world.wait { world.west[0].requests == 1 })
        first.tcp?.abort()
        _ = try world.status()
        second.send(Array(long.dropLast()))
        #expect(world.wait { second.isClosed })
        #expect(second.responses.map(\.status) == [503])
    }

    @Test("a node's throttling is an error of its region, and a failed condition is none")
    func throttling() throws {
        let world = try World()
        let client = world.client(port: world.gateway.port(of: "eu-west-1"))
        for (count, type) in ["ConditionalCheckFailedException", "ThrottlingException"].enumerated()
        {
            world.west[0].responder = { _, _ in .init(400, #"{"__type":"com.amazon#\#(type)"}"#) }
            client.send()
            #expect(world.wait { client.responses.count == count + 1 })
            #expect(try world.status()["regions"]?.array?[1]["errors"]?.int == count)
        }
    }

    @Test("a connection whose last answer is not read makes room as an idle one does")
    func lastResponseUnread() throws {
        let world = try World { limits in
            limits.clientsMax = 1
            limits.timeouts.idle = 0
            limits.downAfter = 60_000_000_000
        }
        let long = String(repeating: "x", count: 12 << 20)
        world.west[0].responder = { _, _ in FakeNode.Response(200, long) }
        let deaf = world.client(port: world.gateway.port(of: "eu-west-1"))
        #expect(world.wait { deaf.tcp != nil })
        deaf.tcp?.pauseReading()
        deaf.send(Array("POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n".utf8))
        #expect(world.wait { world.west[0].requests == 1 })
        var other: FakeClient?
        #expect(
            world.wait {
                if other?.responses.isEmpty == false { return true }
                if other?.isClosed == false { return false }
                other = world.client()
                other?.send()
                return false
            }
        )
    }

    @Test("the time that the gateway itself stood still is not a node's silence")
    func stoodStill() throws {
        let world = try World { $0.downAfter = 400_000_000 }
        world.west[0].behaviour = .hang
        let client = world.client(port: world.gateway.port(of: "eu-west-1"))
        client.send()
        try world.waitForHealth(1, ["suspect"])
        let end = world.loop.now + 400_000_000
        while world.loop.now < end {}
        #expect(try world.health(1) == ["suspect"])
        #expect(client.responses.isEmpty)
        #expect(world.wait { client.responses.map(\.status) == [500] })
    }

    @Test("an HTTP/1.0 request without a host reaches a node, which gets one")
    func withoutHost() throws {
        let world = try World()
        let client = world.client(port: world.gateway.port(of: "eu-west-1"))
        client.send(Array("POST / HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}".utf8))
        #expect(world.wait { client.isClosed })
        #expect(client.responses.map(\.body) == ["west-0:{}"])
    }

    @Test("requests after Connection: close are not executed")
    func behindTheLast() throws {
        let world = try World()
        let client = world.client(port: world.gateway.port(of: "eu-west-1"))
        client.send(
            Array("POST / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n".utf8) + Self.plain
        )
        #expect(world.wait { client.isClosed })
        #expect(client.responses.map(\.status) == [200])
        #expect(world.west[0].requests == 1)
    }

    @Test("a delay beyond all measure is refused with the bound")
    func immenseLatency() throws {
        let world = try World()
        for latency in ["18446744073709551615", "600000001", "-1", "1.5", "\"x\""] {
            let client = world.client()
            client.send(
                HTTPRequestBuilder.controlRequest("POST", "/_atoll/endpoint", host: "x").serialize(
                    body: Array("{\"region\":\"us-east-1\",\"latencyUs\":\(latency)}".utf8)
                )
            )
            #expect(world.wait { client.responses.count == 1 })
            #expect(client.responses[0].status == 400)
            let expected = UInt64(latency) == nil ? "must be a whole number" : "600000000"
            #expect(client.responses[0].body.contains(expected))
        }
    }
}
