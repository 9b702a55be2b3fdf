import Primitives
import Testing
import Topology

@Suite("Regions of any size")
struct TopologySizeTests {
    private func read(_ sizes: [Int], _ keys: String = "") throws -> Topology {
        let regions = sizes.enumerated().map { "{name: r\($0), nodes: \($1)}" }
        let text = "regions: [\(regions.joined(separator: ", "))]\nnetwork: {latency: none}\n"
        return try Topology(yaml: Array((text + keys).utf8), path: "t.yaml")
    }

    @Test("a region has one replica on each node, up to the replication factor")
    func replicas() throws {
        let topology = try self.read([1, 2, 3, 5])
        #expect(topology.regions.map(topology.replicaCount) == [1, 2, 3, 3])
    }

    @Test("the largest region decides the partition count, unless the file does")
    func partitions() throws {
        for (nodes, count) in [(1, 4), (3, 4), (4, 4), (5, 8), (9, 16), (40, 64), (64, 128)] {
            #expect(try self.read([1, nodes]).partitionsPerNewTable == count)
        }
        #expect(try self.read([40], "partitions-per-table: 2").partitionsPerNewTable == 2)
        #expect(try self.read([40], "immediate: true").partitionsPerNewTable == 1)
    }

    @Test("nodes after the hundredth take a third range, unless the file has moved the two apart")
    func ports() throws {
        let nodes = try self.read([55, 55]).nodes[99...101]
        let ports = nodes.map { [$0.clientPort, $0.peerPort] }
        #expect(ports == [[8199, 8299], [10_400, 10_401], [10_402, 10_403]])
        let moved = try self.read([55, 55], "ports: {peers: 9000}").nodes[100]
        #expect([moved.clientPort, moved.peerPort] == [8200, 9100])
        #expect(throws: TopologyError.self) { try self.read([55, 55], "ports: {control: 10419}") }
    }

    @Test("the default ports stay distinct for as many nodes as a cluster has IDs")
    func portsOfAllIDs() throws {
        let head = "atoll charter 2\ncluster t\nreplication-factor 3\nversion 1\n"
        let nodes = (0..<1_024).map { "node member r0-a\($0) r0-a\($0) 0 \($0) 1\n" }
        let text = head + "region settled r0 0 a\n" + nodes.joined() + "end\n"
        let topology = try self.read([1]).withMembership(#require(ClusterMembership(text: text)))
        let ports = topology.nodes.flatMap { [$0.clientPort, $0.peerPort, $0.agentPort] }
        #expect(Set(ports).count == 3 * 1_024)
        #expect(ports.min() == 8_100 && ports.max() == 12_247)
    }
}
