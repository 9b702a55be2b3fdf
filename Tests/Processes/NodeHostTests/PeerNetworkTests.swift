// Tier: quick

import EventLoop
import NodeCore
import NodeHost
import Placement
import Primitives
import TestSupport
import Testing

/// The network of node 0 of three; the others are connections of the test.
private final class World {
    let loop: EventLoop
    let network: PeerNetwork
    private let seen: Seen
    private let listeners: [TCPListener]

    /// What the network passed on, in order.
    final class Seen {
        var events: [String] = []
        var reports: [String] = []
        /// The streams that node 0 has dialled, with what it has said on each.
        var dialled: [(stream: TCPConnection, bytes: [UInt8])] = []
    }

    static let key: UInt64 = 0xC1

    init(latency: Nanoseconds = 0, formats: FormatVersions = .own) throws {
        let loop = try EventLoop()
        let seen = Seen()
        self.loop = loop
        self.seen = seen
        // Where node 0 finds the others: they take what it sends.
        self.listeners = try (0..<2).map { _ in
            try loop.listen(port: 0) { stream in
                let place = seen.dialled.count
                seen.dialled.append((stream, []))
                stream.onRead = { seen.dialled[place].bytes += $0 }
            }
        }
        let members = (0..<3).map { index in
            ClusterLayout.Member(
                id: NodeID(UInt16(index)),
                name: "node-\(index)",
                region: RegionID(0),
                zone: "a"
            )
        }
        let layout = ClusterLayout(regions: ["r"], members: members)
        self.network = PeerNetwork(
            loop: loop,
            selfID: NodeID(0),
            clusterKey: Self.key,
            negotiator: FormatNegotiator(formats) { format in
                seen.events.append("holds \(format)")
                return format < 20
            },
            ports: [0] + self.listeners.map(\.port),
            names: members.map(\.name),
            links: members.map { _ in LinkSettings(latency: latency) },
            validate: { message, sender in
                message.validationError(
                    from: sender,
                    in: layout,
                    wall: WallTime(nanoseconds: 1 << 60)
                )
            },
            deliver: { message, sender, _ in
                guard case .probe(let id, _) = message else { return }
                seen.events.append("\(sender.index) says \(id)")
            },
            onConnectionEvent: { event in
                if case .connected(let node) = event { seen.events.append("\(node.index) dialled") }
                if case .inboundConnected(let node) = event {
                    seen.events.append("\(node.index) connected")
                }
            },
            report: { seen.reports.append($0) }
        )
        try self.network.start()
        #expect(self.wait { seen.events.count == 2 })
        seen.events = []
    }

    var events: [String] { self.seen.events }
    var reports: [String] { self.seen.reports }
    var dialled: [(stream: TCPConnection, bytes: [UInt8])] { self.seen.dialled }

    func wait(_ condition: @escaping () -> Bool) -> Bool { self.loop.run(until: condition) }

    /// A stream that begins with these bytes.
    func stream(_ bytes: [UInt8]) -> FakeClient {
        let client = FakeClient(port: self.network.port ?? 0, on: self.loop)
        client.send(bytes)
        return client
    }

    func hello(_ node: UInt16, _ formats: FormatVersions = .own) -> [UInt8] {
        FrameFormat.encodeHello(from: NodeID(node), clusterKey: Self.key, formats: formats)
    }

    func frame(_ message: Message, ahead: Nanoseconds = 0) -> [UInt8] {
        var bytes: [UInt8] = []
        let sentAt = Instant(nanoseconds: self.loop.now + ahead)
        FrameFormat.appendFrame(message, sentAt: sentAt, to: &bytes)
        return bytes
    }

    func probe(_ id: UInt64) -> [UInt8] { self.frame(.probe(id: id, sentAt: .zero)) }

    /// Opens a stream from node 1, and sends probes 4 and 5 once probes 1 to 3 have been read.
    func streamWithBatchedReads() -> FakeClient {
        let stream = self.stream(self.hello(1) + (1...3).flatMap(self.probe))
        #expect(self.wait { self.events.first == "1 connected" })
        stream.send(self.probe(4) + self.probe(5))
        return stream
    }

    /// Waits for node 1's probes up to `last`, and returns whether they arrived in order.
    func receivesProbes(through last: Int) -> Bool {
        self.wait { self.events.count > last }
            && self.events == ["1 connected"] + (1...last).map { "1 says \($0)" }
    }
}

@Suite("Streams between nodes") struct PeerNetworkTests {
    @Test("frames arrive in order, on the stream that their sender dialled")
    func order() throws {
        let world = try World()
        _ = world.stream(world.hello(1) + world.probe(1) + world.probe(2))
        #expect(world.wait { world.events.count == 3 })
        #expect(world.events == ["1 connected", "1 says 1", "1 says 2"])
        #expect(world.reports.isEmpty)
    }

    @Test("delayed frames of a replaced stream are not delivered")
    func replaced() throws {
        let world = try World(latency: .milliseconds(400))
        let old = world.stream(world.hello(1) + world.probe(1))
        #expect(world.wait { world.events.first == "1 connected" })
        _ = world.stream(world.hello(1) + world.probe(2))
        #expect(world.wait { world.events.contains("1 says 2") })
        // A machine too slow for this may have delivered the first before the second connected.
        let second = try #require(world.events.lastIndex(of: "1 connected"))
        #expect(Array(world.events[second...]) == ["1 connected", "1 says 2"])
        #expect(world.wait { old.isClosed })
    }

    @Test("frames that wait for their time survive the end of their stream")
    func ended() throws {
        let world = try World(latency: .milliseconds(50))
        let stream = world.stream(world.hello(1) + world.probe(1))
        #expect(world.wait { world.events.first == "1 connected" })
        stream.tcp?.close()
        #expect(world.wait { world.events == ["1 connected", "1 says 1"] })
    }

    @Test("delayed frames of an ended stream are not delivered once it is replaced")
    func endedAndReplaced() throws {
        let world = try World(latency: .seconds(3_600))
        let old = world.stream(world.hello(1) + world.probe(1))
        #expect(world.wait { world.events == ["1 connected"] })
        // The network reads to the end of the stream before it closes its own side.
        old.tcp?.closeGracefully()
        #expect(world.wait { old.isClosed })
        _ = world.stream(world.hello(1) + world.probe(2))
        #expect(world.wait { world.events.count == 2 })
        world.network.setLinkSettings(from: NodeID(1), to: .instant)
        #expect(world.wait { world.events.contains("1 says 2") })
        #expect(world.events == ["1 connected", "1 connected", "1 says 2"])
    }

    @Test("a frame with a send time slightly in the future keeps its place")
    func slightlyAhead() throws {
        let world = try World()
        let early = world.frame(.probe(id: 1, sentAt: .zero), ahead: .milliseconds(900))
        _ = world.stream(world.hello(1) + early + world.probe(2))
        #expect(world.receivesProbes(through: 2))
    }

    @Test("frames held by a bandwidth limit arrive in order once it is removed")
    func healed() throws {
        let world = try World()
        let sender = NodeID(1)
        let narrow = LinkSettings(latency: .milliseconds(1), bandwidth: 1)
        world.network.setLinkSettings(from: sender, to: narrow)
        let stream = world.stream(world.hello(1) + world.probe(1) + world.probe(2))
        #expect(world.wait { world.events == ["1 connected"] })
        // Both have arrived here, and would be delivered in a minute.
        stream.send(world.probe(3))
        world.network.setLinkSettings(from: sender, to: .instant)
        #expect(world.wait { world.events.count == 4 })
        #expect(world.events == ["1 connected", "1 says 1", "1 says 2", "1 says 3"])
    }

    @Test("frames behind several delayed frames arrive in order", arguments: [6, 5_000])
    func batchedReads(count: Int) throws {
        let world = try World(latency: .milliseconds(100))
        let stream = world.streamWithBatchedReads()
        stream.send((6...UInt64(count)).flatMap(world.probe))
        #expect(world.receivesProbes(through: count))
        // With no frame delayed, a single one wakes the node again.
        stream.send(world.probe(UInt64(count + 1)))
        #expect(world.receivesProbes(through: count + 1))
    }

    @Test("frames behind several delayed frames arrive after their sender closes")
    func batchedReadsAfterClose() throws {
        let world = try World(latency: .milliseconds(100))
        world.streamWithBatchedReads().tcp?.close()
        #expect(world.receivesProbes(through: 5))
    }

    @Test(
        "frames behind several delayed frames arrive when the link gets faster",
        arguments: [0, 50] as [UInt64]
    )
    func batchedReadsAfterLinkChange(milliseconds: UInt64) throws {
        let world = try World(latency: .seconds(3_600))
        _ = world.streamWithBatchedReads()
        let faster = LinkSettings(latency: .milliseconds(milliseconds))
        world.network.setLinkSettings(from: NodeID(1), to: faster)
        #expect(world.receivesProbes(through: 5))
    }

    @Test("a peer with an unknown or duplicate node ID is rejected and reported once")
    func strangers() throws {
        let world = try World()
        for sender in [7, .max, 0] as [UInt16] {
            for _ in 0..<2 {
                let stream = world.stream(world.hello(sender) + world.probe(1))
                #expect(world.wait { stream.isClosed })
                let bare = world.stream(world.hello(sender))
                #expect(world.wait { bare.isClosed })
            }
        }
        #expect(world.events.isEmpty)
        #expect(
            world.reports == [
                "closed a stream from node number 7: "
                    + "its sender is not among the 3 nodes of this topology",
                "closed a stream from node number 65535: "
                    + "its sender is not among the 3 nodes of this topology",
                "closed a stream from node-0: its sender uses this node's name",
            ]
        )
    }

    @Test("connections from another cluster or protocol are closed")
    func foreign() throws {
        let world = try World()
        let other = world.stream(FrameFormat.encodeHello(from: NodeID(1), clusterKey: 5))
        let browser = world.stream(Array("GET / HTTP/1.1\r\nHost: h\r\n\r\n".utf8))
        #expect(world.wait { other.isClosed && browser.isClosed })
        #expect(
            world.reports == ["closed a stream from an unknown peer: it is from another cluster"]
        )
    }

    @Test("a peer with incompatible formats, or from before the last release, is rejected")
    func otherFormats() throws {
        let world = try World(formats: FormatVersions(oldest: 10, written: 12, newest: 17))
        let others = [(10, 18, 18), (10, 10, 10), (10, 12, 16)] as [(UInt16, UInt16, UInt16)]
        for (oldest, written, newest) in others {
            let formats = FormatVersions(oldest: oldest, written: written, newest: newest)
            let stream = world.stream(world.hello(1, formats) + world.probe(1))
            #expect(world.wait { stream.isClosed })
        }
        #expect(world.events.isEmpty)
        let expected = [
            "a newer Atoll that reads formats 10 to 18, writes 18",
            "an older Atoll that reads format 10, writes 10",
            "an older Atoll that reads formats 10 to 16, writes 12",
        ].map {
            "closed a stream from node-1: it is \($0); this one reads formats 10 to 17, writes 12"
        }
        #expect(world.reports == expected)
    }

    @Test("the format of a stream is the latest that both have, once the other has answered")
    func agreement() throws {
        let world = try World(formats: FormatVersions(oldest: 10, written: 10, newest: 18))
        let agreed = {
            [1, 2].compactMap { world.network.negotiatedFormat(with: NodeID($0)) }.sorted()
        }
        #expect(world.wait { world.dialled.count == 2 } && agreed() == [])
        for (dialled, newest) in zip(world.dialled, [17, 20] as [UInt16]) {
            dialled.stream.write(
                FrameFormat.encodeHelloResponse(
                    FormatVersions(oldest: 10, written: 10, newest: newest)
                )
            )
        }
        #expect(world.wait { agreed() == [17, 18] })
        world.dialled[0].stream.abort()
        #expect(world.wait { agreed() == [18] })
    }

    @Test("a newer format is persisted before its messages are accepted, and then advertised")
    func laterEntries() throws {
        let world = try World(formats: FormatVersions(oldest: 10, written: 10, newest: 20))
        let later = FormatVersions(oldest: 10, written: 19, newest: 20)
        _ = world.stream(world.hello(1, later) + world.probe(1))
        #expect(world.wait { world.events.contains("1 says 1") })
        #expect(world.events.prefix(2) == ["holds 19", "1 connected"])
        #expect(world.wait { world.dialled.count { $0.bytes == world.hello(0, later) } == 2 })
        // The test's disk takes no format beyond 19.
        let latest = FormatVersions(oldest: 10, written: 20, newest: 20)
        let stream = world.stream(world.hello(2, latest) + world.probe(2))
        #expect(world.wait { stream.isClosed })
        #expect(!world.events.contains("2 says 2") && world.network.negotiator.own == later)
    }

    @Test("a message at fault breaks its stream, and what follows it is not delivered")
    func faults() throws {
        let other = ReplicaID(node: NodeID(1), incarnation: 1)
        let forged = Message.snapshotReceived(PartitionID(1), from: other, stream: 1, sequence: 1)
        let frames: [(String, (World) -> [UInt8])] = [
            ("a message names a different node as its sender", { $0.frame(forged) }),
            (
                "a message cannot be decoded",
                { world in
                    var bytes = world.probe(2)
                    bytes[FrameFormat.headerSize] = 200
                    return bytes
                }
            ),
            (
                "a frame was sent in the future",
                { $0.frame(.probe(id: 2, sentAt: .zero), ahead: .seconds(3_600)) }
            ), ("a frame is 1 bytes long", { _ in [1, 0, 0, 0, 9] }),
        ]
        for (reason, frame) in frames {
            let world = try World()
            let stream = world.stream(
                world.hello(2) + world.probe(1) + frame(world) + world.probe(3)
            )
            #expect(world.wait { stream.isClosed })
            #expect(world.events == ["2 connected", "2 says 1"])
            #expect(world.reports == ["closed a stream from node-2: \(reason)"])
            _ = world.stream(world.hello(2) + world.probe(4))
            #expect(world.wait { world.events.last == "2 says 4" })
        }
    }
}
