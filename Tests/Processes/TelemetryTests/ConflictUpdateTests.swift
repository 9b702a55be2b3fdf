import ControlAPI
import JSON
import Primitives
import Telemetry
import Testing

@Suite struct ConflictUpdateTests {
    private struct Row {
        var log: Int
        var position: Int
        var loser: Int
        var margin: Int
        var at: Int
    }

    private let logs = ["ap", "eu", "us"].map {
        ConflictIndex.ConflictLogID(region: $0, partition: 1)
    }

    @Test(arguments: [100, 1_000]) func anUpdateEvaluatesOnlyWhatChanged(count: Int) {
        var index = ConflictIndex()
        index.append((1...count).map { conflict($0, key: "k\($0)", at: $0) }, of: self.logs[0])
        for _ in 1...2 { _ = index.update { _, _ in true } }
        #expect(index.evaluations == count)
        index.append([conflict(count + 1, key: "new", at: count + 1)], of: self.logs[0])
        _ = index.update { _, position in position > 1 }
        #expect(index.evaluations == count + 2)
        #expect(index.latestConflicts(max: 1).map(\.number) == [count + 1])
    }

    /// Returns the decision time of each loser that can be listed, computed from all rows.
    private func listedTimes(_ rows: [Row], readable: [Int]) -> [Int: UInt64] {
        Dictionary(grouping: rows, by: \.loser).compactMapValues { rows in
            let newest = rows.filter { readable.contains($0.log) }.map(\.margin).max()
            return rows.filter { $0.margin == newest }.map { UInt64($0.at) }.min()
        }
    }

    @Test(arguments: UInt64(1)...10) func updatesMatchAFullComputation(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        func draw(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }
        var index = ConflictIndex()
        var rows: [Row] = []
        for step in 1...150 {
            let row = Row(
                log: draw(3),
                position: step,
                loser: draw(20),
                margin: draw(3),
                at: draw(30)
            )
            var entry = conflict(step, key: "k\(row.loser)", at: row.at, margin: row.margin)
            entry.loser.transaction = .init { $0.id = "all" }
            index.append([entry], of: self.logs[row.log])
            rows.append(row)
            guard draw(3) == 0 else { continue }
            let oldest = step - draw(60)
            let readable = [0, 1, 2].filter { _ in draw(4) > 0 }
            rows.removeAll { $0.position < oldest }
            _ = index.update(readable: Set(readable.map { self.logs[$0] })) { Int($1) >= oldest }
            let times = self.listedTimes(rows, readable: readable)
            let (listed, kept) = (index.latestConflicts(), Set(rows.map(\.loser)).count)
            #expect(listed.map(\.decidedAt) == times.values.sorted(by: >))
            #expect(index.counts(of: "t").listed == times.count)
            #expect(index.latestConflicts(key: entry.key).first?.decidedAt == times[row.loser])
            for (current, next) in zip(listed, listed.dropFirst()) {
                let cursor = (current.decidedAt, current.number)
                #expect(index.latestConflicts(max: 1, before: cursor) == [next])
                #expect(next.lostTogether == kept)
            }
        }
    }

    @Test func packedSummariesEqualThoseOfFullEntries() {
        var entry = conflict(7, key: "é", at: 9, leads: (.integer(-5), .null))
        entry.loser.kind = "delete"
        entry.loser.transaction = .init { $0.id = "one" }
        let other = conflict(8, key: "x", at: 1, relation: "skew-inversion", leads: (.null, 3))
        let summaries = [ConflictSummary(entry), ConflictSummary(other)]
        var page = NodeAPI.WriteConflictList()
        page.summaries = ConflictSummary.pack(summaries)
        #expect(ConflictSummary.unpack(page) == summaries)
        page.summaries?.removeLast(4)
        #expect(ConflictSummary.unpack(page) == nil)
    }
}
