import Testing
import Topology

@Suite("hosts of a topology")
struct HostTests {
    private static let regions = "regions: [us-east-1, eu-west-1]\n"

    @Test("a node's host overrides its region's and applies to its three ports")
    func hosts() throws {
        let topology = try read(
            Self.regions + "hosts: {eu-west-1-c: 10.0.1.7, eu-west-1: West.example, us-east-1: e}"
        )
        #expect(
            topology.nodes.map(\.host) == [
                "e", "e", "e", "West.example", "West.example", "10.0.1.7",
            ]
        )
        let ports = topology.hostsByPort(portOffset: 1_000).filter { $0.value == "10.0.1.7" }.keys
        #expect(ports.sorted() == [9_105, 9_205, 9_705])
        #expect(topology.durability == .disk)
        #expect(try read(Self.regions).hostsByPort(portOffset: 0).isEmpty)
    }

    @Test(
        "hosts that resemble an option, a command or a partial address are rejected",
        arguments: [
            "-oProxyCommand=x", "a b", "a;b", "a..b", "10.0.0", "10.0.0.256", "::1", "a:22",
        ]
    )
    func names(host: String) {
        let faults = TopologyFaultTests.faults(
            Self.regions + "hosts: {us-east-1: \"\(host)\", eu-west-1: w}"
        )
        #expect(faults.count == 1 && faults[0].contains("the host of us-east-1 is"))
    }

    @Test(
        "missing hosts, unknown names and conflicting settings are rejected",
        arguments: [
            ("hosts: {us-east-1: e}", "eu-west-1-a has no host, nor do 2 more nodes"),
            ("hosts: {us-east-1: e, eu-west-2: w}", "is neither a region nor a node"),
            ("hosts: {us-east-1: e, eu-west-1: w}\nports: {agents: 8103}", "overlap"),
            (
                "hosts: {us-east-1: e, eu-west-1: w}\nsecurity: {at-rest: encrypted}",
                "cannot be combined"
            ),
        ]
    )
    func faults(text: String, expected: String) {
        let faults = TopologyFaultTests.faults(Self.regions + text)
        #expect(faults.count == 1 && faults[0].contains(expected), "\(faults)")
    }
}
