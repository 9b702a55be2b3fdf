import ClusterCommands
import Foundation
import JSON
import Testing
import Topology

/// The topologies that come with the program.
private let shippedFolder =
    URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent().appending(path: "topologies").path

@Suite("topology commands")
struct TopologyCommandTests {
    private static let files = TopologyFiles(folders: [shippedFolder])

    private func check(_ name: String) -> (output: String, exitCode: Int32) {
        TopologyCommand.validateTopology(name, files: Self.files)
    }

    @Test("check names what is there")
    func checkValid() {
        let result = self.check("three-regions")
        #expect(result.exitCode == 0)
        #expect(
            result.output
                == "\(shippedFolder)/three-regions.yaml: ok: 3 regions, 9 nodes, "
                + "replication factor 3\n"
        )
    }

    @Test("check prints every fault, their number, and fails")
    func checkInvalid() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let path = folder.appending(path: "bad.yaml").path
        try Data("regions: [mars]\nstamps: x\ndurability: y\n".utf8).write(
            to: URL(filePath: path)
        )
        let result = self.check(path)
        #expect(result.exitCode == 1)
        #expect(
            result.output == """
                \(path):2: stamps is 'x'; expected one of hybrid, wall
                \(path):3: durability is 'y'; expected one of process, disk
                2 errors

                """
        )
        #expect(self.check("one-region").exitCode == 0)
        let files = TopologyFiles(folders: [folder.path])
        #expect(files.names == ["bad"])
        #expect(TopologyCommand.validateTopology("bad", files: files).output == result.output)
        #expect(try files.resolvePath(of: "bad") == path)
        #expect(throws: TopologyError.self) { try files.resolvePath(of: folder.path) }
    }

    @Test("an unknown name lists those that there are")
    func unknownName() {
        let result = TopologyCommand.renderTopology(
            "three-region",
            asJSON: false,
            files: Self.files
        )
        #expect(result.exitCode == 1)
        #expect(
            result.output
                == "topology 'three-region': not found; specify a file or one of "
                + "cached, closed, five-regions, global-ten, local, "
                + "one-region, three-hosts, three-regions, throttled, two-small; "
                + "did you mean 'three-regions'?\n"
        )
        #expect(
            self.check("./nowhere.yaml").output
                == "./nowhere.yaml: no such file; expected a topology name or file\n"
        )
        #expect(self.check("").exitCode == 1)
        #expect(self.check("/dev/zero").output.contains("not valid UTF-8 text (byte 0x00)"))
    }

    @Test("show prints regions, nodes and round trips")
    func show() throws {
        let topology = try Topology(
            yaml: Array(
                """
                name: pair
                regions: [us-east-1, {name: eu-west-1, nodes: 1, zones: [x]}]
                replication-factor: 1
                network:
                  zones: 0.5ms
                  links: [{from: eu-west-1, to: us-east-1, loss: 1%, bandwidth: 50Mbit}]
                clocks: {eu-west-1: {offset: +120ms, drift: 40ppm}}
                """.utf8
            ),
            path: "pair.yaml"
        )
        #expect(
            topology.table == """
                pair  (pair.yaml)
                  replication factor 1, 8 partitions per table, durability disk, \
                timestamps hybrid
                  gateway http://127.0.0.1:8000, control port 8090, default region us-east-1
                  added replication lag: 300ms to 2.5s

                  rank  region     endpoint               nodes  zones
                     0  us-east-1  http://127.0.0.1:8001      3  a b c
                     1  eu-west-1  http://127.0.0.1:8002      1  x

                  node         zone  client  peer  ring share  clock
                  us-east-1-a  a       8100  8200       33.9%  exact
                  us-east-1-b  b       8101  8201       32.7%  exact
                  us-east-1-c  c       8102  8202       33.3%  exact
                  eu-west-1-x  x       8103  8203      100.0%  +120ms +40ppm

                  configured round-trip times, ms
                             us-east-1  eu-west-1
                  us-east-1          ·      69.65
                  eu-west-1      69.65          ·

                  one-way latency between zones of a region: 500us

                  from       to          one way  jitter  loss  bandwidth
                  eu-west-1  us-east-1  34.825ms     0ms    1%     50Mbit

                """
        )
    }

    @Test("JSON is JSON, and holds what the table holds")
    func json() throws {
        let result = TopologyCommand.renderTopology("global-ten", asJSON: true, files: Self.files)
        let object = try JSONSerialization.jsonObject(with: Data(result.output.utf8))
        let root = try #require(object as? [String: Any])
        #expect(root["name"] as? String == "global-ten")
        let regions = try #require(root["regions"] as? [[String: Any]])
        #expect(regions.count == 10)
        let nodes = try #require(regions[1]["nodes"] as? [[String: Any]])
        #expect(nodes[0]["name"] as? String == "us-west-2-a")
        #expect(nodes[0]["clientPort"] as? Int == 8103)
        let links = try #require(root["links"] as? [[String: Any]])
        #expect(links.count == 90)
        #expect(links[0]["bandwidthBytes"] is NSNull)
        let quoted = try Topology(yaml: Array("name: x\nregions: [m]".utf8), path: "a\"\\\n\u{1}.y")
        let text = try JSONSerialization.jsonObject(with: Data(quoted.json.serialized()))
        #expect((text as? [String: Any])?["path"] as? String == "a\"\\\n\u{1}.y")
    }
}
