import ClusterFiles
import ClusterProcesses
public import ControlAPI
import EventLoop
import Primitives
import Topology

/// Reports replication lag between regions, and from tables to their indexes.
extension Telemetry {
    public func lag() async -> SupervisorAPI.Lag {
        await self.changes.look()
        let census = self.changes.census
        let now = self.cluster.loop.now
        var report = LagReport(
            backlogs: census.backlogs(now: now),
            silent: Set(self.cluster.regionNames.filter { !census.isPresent($0) })
        )
        let answers = await self.processes.poll(NodeAPI.lag)
        for case let answer? in answers { report.addArrivals(answer.inbound) }
        report.blindUntil = self.blindness(answers)
        let (hosts, nodes) = (self.processes.hosts, self.processes.nodes)
        var entries = report.entries(now: now)
        for (index, entry) in entries.enumerated() where hosts != nil {
            let offset = hosts?.clockOffset(from: entry.source, to: entry.destination, nodes)
            entries[index].base.clockOffsetNs = .some(offset?.nanoseconds)
            entries[index].base.clockErrorNs = .some(offset?.error)
        }
        return SupervisorAPI.Lag {
            ($0.lag, $0.stranded) = (entries, self.stranded())
            $0.hosts = hosts?.status(nodes) ?? []
            $0.strong = Set(census.strongTables.map(\.name)).sorted()
        }
    }

    /// Returns, by region, the time until which the nodes' lag samples may be missing.
    private func blindness(_ answers: [NodeAPI.Lag?]) -> [String: UInt64] {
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

    /// Returns the data that exists only in regions that cannot replicate it.
    public func stranded() -> [SupervisorAPI.Stranded] {
        let now = self.cluster.loop.now
        return self.changes.census.stranded(now: now).map { $0.message(now: now) }
    }

    /// Returns the lag from tables to their global secondary indexes, within each region.
    public func indexLag() async -> SupervisorAPI.IndexLag {
        var report = LagReport()
        let answers = await self.processes.poll(NodeAPI.lag)
        report.blindUntil = self.blindness(answers)
        for case let answer? in answers {
            report.addArrivals(answer.indexes.inbound)
            report.addBacklogs(answer.indexes.outbound)
        }
        return SupervisorAPI.IndexLag {
            ($0.lag, $0.silent) = (report.entries(now: self.cluster.loop.now), self.silent(answers))
        }
    }

    /// Returns the regions in which no node responded.
    func silent<Response>(_ answers: [Response?]) -> [String] {
        self.cluster.topology.presentRegions.filter { region in
            region.nodes.allSatisfy {
                Int($0.index) >= answers.count || answers[Int($0.index)] == nil
            }
        }.map(\.name)
    }
}
