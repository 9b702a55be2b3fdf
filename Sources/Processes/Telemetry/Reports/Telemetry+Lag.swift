import ClusterFiles
import ClusterProcesses
import CommandKit
import EventLoop
import HTTPClient
public import JSON
import Primitives
import Topology

/// Reports replication lag between regions, and from tables to their indexes.
extension Telemetry {
    public func lag() async -> JSONValue {
        await self.changes.look()
        let census = self.changes.census
        let now = self.cluster.loop.now
        var report = LagReport(
            backlogs: census.backlogs(now: now),
            silent: Set(self.cluster.regionNames.filter { !census.isPresent($0) })
        )
        let answers = await self.processes.askAll("/_atoll/lag")
        for case let answer? in answers { report.addArrivals(answer) }
        report.blindUntil = self.blindness(answers)
        let entries = report.json(now: now)
        return [
            "lag": .array(
                self.processes.hosts?.addClocks(to: entries, self.processes.nodes) ?? entries
            ),
            "stranded": self.stranded(),
            "hosts": self.processes.hosts?.report(self.processes.nodes) ?? [],
            "strong": .array(Set(census.strongTables.map(\.name)).sorted().map { .string($0) }),
        ]
    }

    /// By region, until when what its nodes measured may be missing in their answers.
    private func blindness(_ answers: [JSONValue?]) -> [String: UInt64] {
        let earlier =
            self.cluster.options.admission.beginsAnew || self.processes.hosts != nil
            ? nil : self.cluster.startedAt
        var times: [String: UInt64] = [:]
        for (node, answer) in zip(self.processes.nodes, answers) {
            let isSilent = answer == nil && (node.pid != nil || node.isOutOfReach)
            guard let time = isSilent ? self.cluster.loop.now : node.endedAt ?? earlier else {
                continue
            }
            times[node.region] = max(time, times[node.region] ?? 0)
        }
        return times
    }

    /// What a region that cannot send has, and no other region.
    public func stranded() -> JSONValue {
        let now = self.cluster.loop.now
        return .array(self.changes.census.stranded(now: now).map { $0.json(now: now) })
    }

    /// From tables to their global indexes, within each region.
    public func indexLag() async -> JSONValue {
        var report = LagReport()
        let answers = await self.processes.askAll("/_atoll/lag")
        report.blindUntil = self.blindness(answers)
        for answer in answers {
            guard let indexes = answer?["indexes"] else { continue }
            report.addArrivals(indexes)
            report.addBacklogs(indexes)
        }
        return [
            "lag": .array(report.json(now: self.cluster.loop.now)), "silent": self.silent(answers),
        ]
    }

    /// The regions of which no node has answered.
    public func silent(_ answers: [JSONValue?]) -> JSONValue {
        let silent = self.cluster.topology.presentRegions.filter { region in
            region.nodes.allSatisfy {
                Int($0.index) >= answers.count || answers[Int($0.index)] == nil
            }
        }
        return .array(silent.map { .string($0.name) })
    }
}
