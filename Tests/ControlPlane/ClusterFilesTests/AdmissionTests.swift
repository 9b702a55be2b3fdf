import ClusterFiles
import CommandKit
import Foundation
import Testing
import Topology

/// A stopped cluster: directories as a supervisor leaves them, with data of whatever tables.
private final class StoppedCluster {
    let directory: ClusterDirectory
    let membership: ClusterMembership
    /// By region: names of tables, each with the regions that it is in.
    var tables: [String: [OfflineNodeReader.Table]] = [:]

    init(_ file: String, cluster: String = "c") throws {
        self.directory = ClusterDirectory(path: "/tmp/atoll-admission-\(UUID().uuidString)")
        var membership = ClusterMembership(bootstrapping: try Self.topology(file), cluster: cluster)
        for region in membership.regions { membership.markRegionBootstrapped(region.name) }
        self.membership = membership
        for node in membership.nodes { try self.write("x", self.path(node.name) + "/identity") }
        try self.write(membership.text, self.directory.membershipFile)
    }

    deinit { try? FileManager.default.removeItem(atPath: self.directory.path) }

    static func topology(_ text: String) throws -> Topology {
        let whole = text + "\nnetwork: {latency: none}\n"
        return try Topology(yaml: Array(whole.utf8), path: "t.yaml")
    }

    func path(_ node: String) -> String { self.directory.dataDirectory(node) }

    private func write(_ text: String, _ path: String) throws {
        let url = URL(fileURLWithPath: path)
        try FileManager.default.createDirectory(
            at: url.deletingLastPathComponent(),
            withIntermediateDirectories: true
        )
        try text.write(to: url, atomically: false, encoding: .utf8)
    }

    func admit(
        _ text: String,
        cluster: String = "c",
        isFresh: Bool = false,
        renewed: [String] = []
    ) throws -> StartupPlan {
        let (membership, tables, data) = (self.membership, self.tables, self.path)
        let paths = Dictionary(uniqueKeysWithValues: membership.nodes.map { (data($0.name), $0) })
        return try StartupPlan(
            try Self.topology(text),
            cluster: cluster,
            in: self.directory,
            isFresh: isFresh,
            renewed: renewed,
            OfflineNodeReader(
                membership: { paths[$0] == nil ? nil : membership },
                catalog: { path, _ in
                    let region = membership.regions[paths[path]!.rank].name
                    // The second node of each region is behind.
                    let isBehind = path.hasSuffix("-b/data")
                    return isBehind ? (1, []) : (2, tables[region] ?? [])
                }
            )
        )
    }

    func rejection(_ text: String, cluster: String = "c") throws -> ClusterError {
        do {
            _ = try self.admit(text, cluster: cluster)
        } catch let error as ClusterError {
            return error
        }
        Issue.record("admitted: \(text)")
        return ClusterError("", hint: "")
    }
}

@Suite("Which topologies a cluster's data go on under") struct AdmissionTests {
    private static let file = "regions: [us, eu, ap]"
    private static let music = OfflineNodeReader.Table(name: "music", regions: ["us", "eu"])

    @Test("a restart accepts reordered regions, new regions and another partition count")
    func admitted() throws {
        let cluster = try StoppedCluster(Self.file)
        cluster.tables = ["us": [Self.music], "eu": [Self.music]]
        let same = try cluster.admit("regions: [ap, us, eu]\npartitions-per-table: 9")
        #expect(same.membership == cluster.membership && !same.startsFresh && same.discarded == [])
        let more = try cluster.admit("regions: [sa, ap, us, eu]")
        #expect(more.joining == ["sa"] && more.membership.regionIndex(named: "sa") == 3)
    }

    @Test("a topology that would lose data is rejected with all causes and remedies")
    func refused() throws {
        let cluster = try StoppedCluster(Self.file)
        cluster.tables = ["us": [Self.music], "eu": [Self.music]]
        let error = try cluster.rejection("replication-factor: 1\nregions: [{name: ap, nodes: 1}]")
        for part in [
            "replication-factor cannot change from 3 to 1", "us has table music, and no remaining",
            "eu has table music, and no remaining", "atoll up t.yaml --cluster NAME", "--fresh",
        ] { #expect(error.message.contains(part), "\(error.message)") }
    }

    @Test("changes to regions with tables are deferred until the cluster is running")
    func later() throws {
        let cluster = try StoppedCluster("regions: [us, eu]")
        cluster.tables = ["us": [Self.music], "eu": [Self.music]]
        let admission = try cluster.admit("regions: [{name: us, nodes: 4}, sa]")
        #expect(admission.membership.regions.map(\.state) == [.established, .leaving, .new])
        #expect(admission.membership.regions[2].awaitedTables == ["music"])
        #expect(admission.membership.nodes(of: "us").count == 3 && admission.discarded == [])
    }

    @Test("a region that is reset discards its data and joins as a new region")
    func renewed() throws {
        let cluster = try StoppedCluster(Self.file)
        cluster.tables = ["us": [Self.music], "eu": [Self.music]]
        let again = try cluster.admit("regions: [{name: us, nodes: 4}, eu, ap]", renewed: ["us"])
        #expect(again.membership.regionNames == ["us#0", "eu", "ap", "us"] && !again.startsFresh)
        #expect(again.joining == ["us"] && again.discarded == ["us-a", "us-b", "us-c"])
        #expect(
            !again.membership.isRegionBootstrapped("us")
                && again.membership.isRegionBootstrapped("eu")
        )
        #expect(throws: ClusterError.self) { try cluster.admit(Self.file, renewed: ["su"]) }
    }

    @Test("a region without tables may go or change, and gets other numbers when it returns")
    func emptyRegions() throws {
        let cluster = try StoppedCluster(Self.file)
        cluster.tables = ["us": [Self.music], "eu": [Self.music]]
        let without = try cluster.admit("regions: [us, eu]")
        #expect(without.membership.regionNames == ["us", "eu", "ap#2"])
        #expect(without.discarded == ["ap-a", "ap-b", "ap-c"] && !without.startsFresh)
        let changed = try cluster.admit("regions: [us, {name: ap, nodes: 4}, eu]")
        #expect(changed.membership.regionNames == ["us", "eu", "ap#2", "ap"])
        #expect(changed.discarded == ["ap-a", "ap-b", "ap-c"])
        #expect(
            !changed.membership.isRegionBootstrapped("ap")
                && changed.membership.isRegionBootstrapped("us")
        )
    }

    @Test("an incompatible topology starts fresh only without tables or on request")
    func again() throws {
        let cluster = try StoppedCluster(Self.file)
        #expect(try !cluster.admit("regions: [eu, us, ap]").startsFresh)
        let other = "regions: [{name: mars, nodes: 1}]\nreplication-factor: 1"
        #expect(try cluster.admit(other).startsFresh)
        cluster.tables = ["us": [Self.music]]
        #expect(try cluster.admit(other, isFresh: true).membership.regionNames == ["mars"])
        #expect(try cluster.rejection(other).message.contains("us has table music"))
    }

    @Test("data that are lost may have held tables")
    func lostData() throws {
        let cluster = try StoppedCluster(Self.file)
        try FileManager.default.removeItem(atPath: cluster.path("ap-c"))
        #expect(
            try cluster.rejection("regions: [us, eu]").message.contains("list the tables of ap")
        )
    }

    @Test("a copy under another name is refused")
    func copies() throws {
        let cluster = try StoppedCluster(Self.file)
        let error = try cluster.rejection(Self.file, cluster: "d")
        #expect(error.message.contains("belongs to cluster c, and this is cluster d"))
    }

    @Test("a missing membership file is recovered from the nodes")
    func lostMembership() throws {
        let cluster = try StoppedCluster(Self.file)
        try FileManager.default.removeItem(atPath: cluster.directory.membershipFile)
        #expect(try cluster.admit("regions: [ap, eu, us]").membership == cluster.membership)
    }
}
