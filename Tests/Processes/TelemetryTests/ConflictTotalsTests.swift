import CommandKit
import ControlAPI
import Glibc
import JSON
import Primitives
import Telemetry
import Testing

/// Two regions of one node, whose partitions keep their latest four conflicts.
@MainLoop private final class ConflictLogs {
    private static let keptMax = 4
    let path = "/tmp/atoll-totals-\(UInt64.random(in: 0...UInt64.max))"
    /// The losers in each region's partitions, by partition; the highest partition serves.
    private var logs: [[Int: [Int]]] = [[1: []], [1: []]]
    private var tableID = 1
    private var version = 1
    var silentRegion: Int?
    private(set) var entriesSent = 0
    private(set) var summariesSent = 0

    var keptLosers: Set<Int> {
        Set(self.logs.flatMap(\.values).flatMap { $0.suffix(Self.keptMax) })
    }

    func add(_ loser: Int, in region: Int) {
        self.logs[region][self.logs[region].keys.max() ?? 0]?.append(loser)
    }

    func repartition(_ region: Int, droppingParents: Bool) {
        self.version += 1
        if droppingParents { self.logs[region] = [:] }
        self.logs[region][self.version] = []
    }

    func recreateTable() {
        self.tableID += 1
        for region in 0...1 { self.repartition(region, droppingParents: true) }
    }

    private func makeReport(of region: Int) -> NodeAPI.ReplicationProgress {
        var report = NodeAPI.ReplicationProgress()
        let partitions = self.logs[region].keys.sorted().map { UInt64($0) }
        var table = NodeAPI.ReplicationProgress.Table()
        (table.name, table.id, table.partitions) = ("t", UInt64(self.tableID), partitions.suffix(1))
        table.retired = partitions.dropLast().map { id in .init { $0.id = id } }
        (report.catalogVersion, report.tables) = (UInt64(self.version), [table])
        for (partition, losers) in self.logs[region] {
            var lead = NodeAPI.ReplicationProgress.LeaderProgress()
            (lead.term, lead.conflicts) = (1, UInt64(losers.count))
            lead.conflictsKept = UInt64(min(losers.count, Self.keptMax))
            report.replicas.append(.init { ($0.partition, $0.lead) = (UInt64(partition), lead) })
        }
        return report
    }

    func poll() -> ClusterReplicationSummary {
        var summary = ClusterReplicationSummary(regions: ["us", "eu"])
        let reports = [0, 1].map { $0 == self.silentRegion ? nil : self.makeReport(of: $0) }
        summary.recordPoll(reports, polledAt: 1, receivedAt: 2)
        return summary
    }

    func startCollector() -> ConflictCollector {
        let nodes = ConflictLogFetcher(poll: { self.poll() }) { node, request in
            let losers = self.logs[node][Int(request.partition)] ?? []
            let next = losers.indices.dropFirst(Int(request.after ?? 0)).suffix(Self.keptMax)
            let selected = request.numbers?.split(separator: ".").compactMap { Int($0) }
            let entries = next.filter { selected?.contains($0 + 1) ?? true }.map {
                conflict($0 + 1, key: "k\(losers[$0])", at: losers[$0])
            }
            guard request.summarize == true else {
                self.entriesSent += entries.count
                return .init { $0.conflicts = entries }
            }
            self.summariesSent += entries.count
            let packed = ConflictSummary.pack(entries.map { ConflictSummary($0) })
            return .init { $0.summaries = packed }
        }
        let clocks = ClockSkewStore(regions: ["us", "eu"], path: self.path + ".clocks")
        return ConflictCollector(nodes, clocks, path: self.path)
    }
}

@Suite(.serialized) struct ConflictTotalsTests {
    @Test(arguments: UInt64(1)...10) func everyLoserCountsOnce(seed: UInt64) throws {
        let mismatch = try MainLoop.run { _ -> String in
            var random = SplitMix64(seed: seed)
            let logs = ConflictLogs()
            defer { unlink(logs.path) }
            var collector = logs.startCollector()
            var losers: Set<Int> = []
            for step in 1...60 {
                let region = Int.random(in: 0...1, using: &random)
                logs.silentRegion = nil
                switch Int.random(in: 0..<20, using: &random) {
                case 0:
                    logs.recreateTable()
                    losers = []
                case 1...4: logs.repartition(region, droppingParents: .random(using: &random))
                case 5...7:
                    collector = logs.startCollector()
                    logs.silentRegion = Bool.random(using: &random) ? region : nil
                case 8...11:
                    if let resent = losers.sorted().randomElement(using: &random) {
                        logs.add(resent, in: region)
                    }
                default:
                    logs.add(step, in: region)
                    losers.insert(step)
                }
                let list = await collector.latestConflicts(max: 1, table: "t")
                let kept = logs.keptLosers
                let isListRight = list.available == kept.count && list.forgotten == (kept != losers)
                guard list.total == losers.count, list.isTotalEstimated == false,
                    isListRight || logs.silentRegion != nil
                else { return "step \(step): \(losers.count) losers, but \(list)" }
            }
            return ""
        }
        #expect(mismatch == "")
    }

    @Test(arguments: [false, true]) func unreadConflictsAreEstimated(isSplit: Bool) throws {
        let count = isSplit ? 3 : 10
        let list = try MainLoop.run { _ -> JSONValue in
            let logs = ConflictLogs()
            defer { unlink(logs.path) }
            let collector = logs.startCollector()
            _ = await collector.latestConflicts(max: 1)
            for region in 0...1 {
                for loser in 1...count { logs.add(loser, in: region) }
                collector.recordLogLengths(logs.poll())
                if isSplit { logs.repartition(region, droppingParents: true) }
            }
            _ = await collector.latestConflicts(max: 1)
            return JSONValue(encoding: await logs.startCollector().latestConflicts(max: 1))
        }
        #expect(list["total"]?.int == count)
        #expect(list["isTotalEstimated"] == true && list["forgotten"] == true)
    }

    @Test(arguments: [3, 30]) func queriesFetchOnlyTheItemsThatTheyList(partitions: Int) throws {
        let sent = try MainLoop.run { _ -> [Int] in
            let logs = ConflictLogs()
            defer { unlink(logs.path) }
            for partition in 1...partitions {
                // The latest conflict is not the last entry of its log.
                for offset in 0..<4 { logs.add(4 * partition - offset, in: 0) }
                logs.repartition(0, droppingParents: false)
            }
            let collector = logs.startCollector()
            for _ in 1...2 { _ = await collector.latestConflicts(max: 1) }
            return [logs.entriesSent, logs.summariesSent]
        }
        #expect(sent == [2, 4 * partitions])
    }

    @Test func conflictsThatAnEarlierReleaseNumberedAreCounted() throws {
        let list = try MainLoop.run { _ -> JSONValue in
            let logs = ConflictLogs()
            defer { unlink(logs.path) }
            logs.add(1, in: 0)
            _ = await logs.startCollector().latestConflicts(max: 1)
            let lines = ((try? Files.read(logs.path)) ?? []).split(separator: UInt8(ascii: "\n"))
            let released = lines.filter { $0.allSatisfy { $0 <= UInt8(ascii: "9") } }
            try? Files.write(Array(released.joined(separator: "\n".utf8)), to: logs.path)
            let collector = logs.startCollector()
            _ = await collector.latestConflicts(max: 1)
            logs.repartition(0, droppingParents: true)
            logs.add(2, in: 0)
            return JSONValue(encoding: await collector.latestConflicts(max: 1))
        }
        #expect(list["total"] == 2 && list["conflicts"]?.array?.first?["id"] == "c2")
    }
}
