import ClusterFiles
import FaultModel
import HTTP
import Testing
import Topology

@Suite("DAX in topologies and in the plan of faults") struct DaxTests {
    private func read(_ text: String) throws(TopologyError) -> Topology {
        try Topology(yaml: Array((text + "\nnetwork: {latency: none}\n").utf8), path: "t.yaml")
    }

    private func plans() throws -> [DaxClusterLayout] {
        let topology = try self.read(
            """
            regions: [one, {name: two, dax: off}, {name: three, dax: {nodes: 1}}]
            dax: {nodes: 2, item-ttl: 1s}
            """
        )
        return DaxClusterLayout.declaredClusters(
            in: topology,
            ports: try #require(ClusterPorts(topology, offset: 100))
        )
    }

    @Test("a region's DAX settings override the defaults, and its position sets its ports")
    func settings() throws {
        let plans = try self.plans()
        #expect(plans.map(\.port) == [8_400, 8_424])
        #expect(plans.map(\.database) == [8_101, 8_103])
        #expect(plans.map(\.settings.itemLifetime) == [1_000_000_000, 1_000_000_000])
        #expect(plans.flatMap(\.nodes).map(\.name) == ["one-dax-a", "one-dax-b", "three-dax-a"])
        #expect(plans.flatMap(\.nodes).map(\.port) == [8_401, 8_402, 8_425])
    }

    @Test(
        "invalid DAX settings are reported with the allowed values",
        arguments: [
            ("dax: 3", "dax is '3'; expected on, off, or a mapping such as {nodes: 3}"),
            ("dax: {nodes: 12}", "nodes of dax is '12'; expected a whole number from 1 to 11"),
            ("dax: {itemttl: 1s}", "unknown key 'itemttl' under dax; did you mean 'item-ttl'?"),
            ("dax: {memory: 1kB}", "memory is '1kB', out of range; expected 1MB to 64GB"),
            (
                "dax: on\nports: {control: 8305}",
                "ports of control (8305) and of dax (8300 to 8311) overlap; "
                    + "set 'ports' to separate ranges"
            ),
        ]
    )
    func faults(line: String, message: String) throws {
        let error = #expect(throws: TopologyError.self) { try self.read("regions: [one]\n" + line) }
        #expect(error?.diagnostics.map(\.message) == [message])
    }

    @Test("without DAX its ports are free for others") func absent() throws {
        let topology = try self.read("regions: [one]\nports: {nodes: 8299}")
        #expect(
            DaxClusterLayout.declaredClusters(
                in: topology,
                ports: try #require(ClusterPorts(topology, offset: 0))
            ) == []
        )
    }

    @Test("overlapping faults heal independently, and a restart clears only that node's kills")
    func holds() throws {
        let nodes = try self.plans().flatMap(\.nodes)
        var holds = DaxProcessFaults()
        holds.add(fault: 1, .killed, region: "one", nodes: ["one-dax-a"])
        holds.add(fault: 2, .stopped, region: "one")
        #expect(nodes.map(holds.processEffect) == [.killed, .stopped, nil])
        holds.removeKillFaults(of: "one-dax-a")
        #expect(nodes.map(holds.processEffect) == [.stopped, .stopped, nil])
        holds.remove(fault: 2)
        #expect(nodes.map(holds.processEffect) == [nil, nil, nil])
    }
}
