import Primitives
import Testing
import Topology

@Suite("The charter keeps the numbers that data know") struct ClusterMembershipTests {
    private static let file = "regions: [us, eu, {name: ap, nodes: 4, zones: [a, b]}]\n"

    /// The regions are no AWS regions, so that there is no distance to be known.
    private static func read(_ text: String) throws -> Topology {
        let isWhole = text.contains("network:")
        let whole = text + (isWhole ? "" : "\nnetwork: {latency: none}\n")
        return try Topology(yaml: Array(whole.utf8), path: "t.yaml")
    }

    private func founded(_ text: String = ClusterMembershipTests.file) throws -> ClusterMembership {
        ClusterMembership(bootstrapping: try Self.read(text), cluster: "c")
    }

    @Test("membership round-trips through text, and malformed text is rejected")
    func text() throws {
        var membership = try self.founded()
        membership.markRegionBootstrapped("eu")
        membership.retireRegion("us")
        #expect(ClusterMembership(text: membership.text) == membership)
        for broken in [
            "", "atoll charter 1\n", membership.text + "\n", String(membership.text.dropLast()),
            membership.text.replacing("gone us", with: "here us"),
            membership.text.replacing("factor 3", with: "factor 0"),
            membership.text.replacing("ap-a ap-a 2", with: "ap-a ap-a 3"),
            membership.text.replacing("us-a", with: "../us"),
        ] { #expect(ClusterMembership(text: broken) == nil, "\(broken)") }
    }

    @Test("regions and nodes in another order keep their numbers, links, ports and clocks")
    func order() throws {
        let membership = try self.founded()
        let other = try Self.read(
            """
            regions: [{name: ap, nodes: 4, zones: [b, a]}, eu, us]
            default-region: us
            network: {latency: 5ms, links: [{from: ap, to: us, latency: 9ms}]}
            clocks: {eu-b: {offset: +3s}}
            """
        )
        #expect(membership.mismatches(with: other) == [])
        #expect(membership.addingRegions(of: other) == membership)
        let numbered = other.withMembership(membership)
        #expect(numbered.regions.map(\.name) == ["us", "eu", "ap"])
        #expect(numbered.regions.map(\.port) == [8001, 8002, 8003])
        #expect(numbered.nodes.map(\.name) == (try Self.read(Self.file)).nodes.map(\.name))
        for (index, node) in numbered.nodes.enumerated() {
            let asked = try #require(other.node(named: node.name))
            #expect(Int(node.id.index) == index)
            #expect(numbered.region(node.region).nodes.contains(node.id))
            #expect(node.zone == asked.zone && node.peerPort == 8200 + index)
        }
        #expect(numbered.node(named: "eu-b")?.clock.offsetNanoseconds == 3_000_000_000)
        #expect(numbered.linkSettings(from: RegionID(2), to: RegionID(0)).latency == 9_000_000)
        #expect(numbered.linkSettings(from: RegionID(0), to: RegionID(2)).latency == 5_000_000)
        #expect(numbered.defaultRegion == RegionID(0))
    }

    @Test("a new region comes last, and what is gone keeps its numbers reserved")
    func newRegions() throws {
        var membership = try self.founded()
        membership.retireRegion("eu")
        let topology = try Self.read("regions: [sa, {name: eu, nodes: 3, zones: [x]}, us, ap]")
        #expect(membership.mismatches(with: topology).map(\.key) == ["nodes of ap"])
        let admitted = try #require(membership.addingRegions(of: topology))
        #expect(admitted.regionNames == ["us", "eu#1", "ap", "sa", "eu"])
        #expect(
            admitted.isSameOrLaterVersion(of: membership)
                && !membership.isSameOrLaterVersion(of: admitted)
        )
        #expect(admitted.id(ofNode: "us-c") == 2)
        #expect(admitted.id(ofNode: "eu-a") == nil)
        #expect(admitted.id(ofNode: "eu-x3") == 15)
        #expect(admitted.nodeNames[3] == "eu-a#3" && admitted.zone(of: admitted.nodes[15]) == "x")
    }

    @Test("a removed region keeps its IDs reserved and has no ports")
    func gone() throws {
        let topology = try Self.read("regions: [eu]\nnetwork: {latency: 5ms}")
        var membership = try self.founded("regions: [us, eu]")
        membership.retireRegion("us")
        let numbered = topology.withMembership(membership)
        #expect(numbered.nodes.map(\.peerPort) == [0, 0, 0, 8203, 8204, 8205])
        #expect(numbered.region(named: "eu")?.id == RegionID(1))
        #expect(numbered.region(named: "us") == nil)
    }

    @Test("all topology mismatches are reported with the stored and requested values")
    func mismatches() throws {
        let membership = try self.founded()
        let topology = try Self.read(
            """
            replication-factor: 2
            regions: [{name: us, nodes: 2}, {name: ap, nodes: 4, zones: [a, c]}, sa]
            """
        )
        let found = membership.mismatches(with: topology).map {
            "\($0.key): \($0.stored), \($0.requested)"
        }
        #expect(
            found == [
                "replication-factor: 3, 2", "nodes of us: 3, 2", "regions: eu, without it",
                "zones of ap: a b, a c",
            ]
        )
    }

    @Test("a membership with different IDs is not a later version")
    func continues() throws {
        let membership = try self.founded()
        for other in ["regions: [eu, us, ap]", "regions: [us, eu]", "regions: [us]"] {
            #expect(!(try self.founded(other)).isSameOrLaterVersion(of: membership), "\(other)")
        }
        #expect(membership.isSameOrLaterVersion(of: membership))
    }
}
