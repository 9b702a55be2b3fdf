import DynamoAPI
import NodeCore
import Primitives
import RaftGroups
import Simulation
import Testing

/// Nodes whose copy of the region's catalog is so old that the log does not reach back to it.
@Suite("A catalog that fell behind") struct CatalogCatchUpTests {
    /// Logs are cut soon, once the catalog is on disk as a whole.
    private func cluster(_ seed: UInt64) -> Cluster {
        var plan = Cluster.Plan(seed: seed)
        plan.partitionsPerTable = 1
        plan.tune = {
            $0.logRetained = 4
            $0.snapshotChunkBytes = 500
        }
        let cluster = Cluster.withTable("music", plan)
        // The catalog is led by the node that is preferred for it from now on.
        cluster.run(for: .seconds(8))
        return cluster
    }

    private func version(_ cluster: Cluster, _ machine: Int) -> UInt64 {
        cluster.machines[machine].process?.loop.node.catalogVersion ?? 0
    }

    /// Makes tables until the catalog has seen so many changes.
    private func age(_ cluster: Cluster, to version: UInt64, at machine: Int) {
        while self.version(cluster, machine) < version {
            let name = "t\(self.version(cluster, machine))"
            cluster.insist(Requests.create(name), of: machine)
        }
    }

    @Test("a snapshot that was cut short is followed by the log from its beginning")
    func halfSnapshot() throws {
        for seed in Seeds.first(3) {
            let cluster = self.cluster(seed)
            let first = try #require(cluster.catalogLeader(knownTo: 0))
            let (next, lost) = ((first + 1) % 3, (first + 2) % 3)
            self.age(cluster, to: 30, at: first)
            // It counts from its start until it writes the whole catalog, and cuts no log before.
            cluster.crashNode(next)
            cluster.startNode(next)
            cluster.run(for: .seconds(2))
            cluster.crashNode(lost)
            self.age(cluster, to: 80, at: first)
            var chunks = 0
            cluster.filter = { message, from, _ in
                guard case .snapshotChunk(let chunk) = message, chunk.group == .catalog,
                    from == first
                else { return true }
                chunks += 1
                cluster.schedule(after: .zero) { cluster.pauseNode(first) }
                return true
            }
            cluster.startNode(lost)
            let isLevel = cluster.run(within: .seconds(20)) {
                self.version(cluster, lost) >= 80
                    && self.version(cluster, lost) == self.version(cluster, next)
            }
            #expect(isLevel != nil && chunks == 1, "SEED=\(seed): \(chunks)")
            cluster.filter = nil
            cluster.resumeNode(first)
            // What it wrote meanwhile is what it reads at its next start.
            cluster.run(for: .seconds(2))
            cluster.crashNode(lost)
            cluster.startNode(lost)
            cluster.run(for: .seconds(2))
            #expect(self.version(cluster, lost) == self.version(cluster, next), "SEED=\(seed)")
            #expect(cluster.machines[lost].process?.loop.node.reporter.checkInvariants() == [])
            #expect(cluster.violations == [])
        }
    }

    @Test("a node remembers nothing of tables whose end it has not seen") func forgets() throws {
        for seed in Seeds.first(3) {
            let cluster = self.cluster(seed)
            let cut = try #require(cluster.catalogLeader(knownTo: 0))
            let other = (cut + 1) % 3
            cluster.isolate(cut)
            cluster.run(for: .seconds(2))
            cluster.insist(.table(.delete("music")), of: other)
            self.age(cluster, to: 90, at: other)
            cluster.healAll()
            let isLevel = cluster.run(within: .seconds(20)) {
                self.version(cluster, cut) == self.version(cluster, other)
            }
            #expect(isLevel != nil, "SEED=\(seed)")
            #expect(
                cluster.machines[cut].process?.loop.node.reporter.checkInvariants() == [],
                "SEED=\(seed)"
            )
            #expect(cluster.violations == [])
        }
    }
}
