import EventLoop
import NodeCore
import NodeHost
import Primitives
import TestSupport
import Testing

@Suite("Reads for other nodes") struct PeerLanesTests {
    private static func work(_ work: PartitionRequest, from node: UInt16) -> NodeCore.NodeEvent {
        .message(.work(call: 1, .catalog, work), from: NodeID(node))
    }

    @Test("reads wait while the stream to their peer is full, but heartbeats do not")
    func backlog() throws {
        let loop = try EventLoop()
        var backlog = PeerAdmissionControl.backlogBytesMax + 1
        let lanes = PeerAdmissionControl(loop, nodes: 2, bytesRead: { 0 }) {
            $0.index == 0 ? backlog : 0
        }
        let read = PartitionRequest.read(keys: [], isConsistent: true)
        let heartbeat = Message.heartbeat(sentAt: .zero, boot: 1)
        #expect(lanes.queue(for: .message(heartbeat, from: NodeID(0))) == nil)
        #expect(lanes.queue(for: Self.work(.shards, from: 0)) == nil)
        #expect(lanes.queue(for: Self.work(read, from: 1))?.tryAdmit() == true)
        let lane = try #require(lanes.queue(for: Self.work(read, from: 0)))
        #expect(!lane.tryAdmit())
        var done: [Int] = []
        for number in 0..<3 { lane.enqueue { _ in done.append(number) } }
        #expect(loop.run { loop.turn > 5 })
        #expect(done.isEmpty)
        backlog = 0
        #expect(!lane.tryAdmit(), "nothing overtakes what waits")
        #expect(loop.run { done == [0, 1, 2] })
    }
}
