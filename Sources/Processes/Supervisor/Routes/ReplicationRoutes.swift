import ClusterProcesses
import ClusterReports
import CommandKit
import ControlAPI
import ControlServer
import ExperimentMetrics
import Telemetry

extension Supervisor {
    func addReplicationRoutes(to router: inout Router) {
        router.add(SupervisorAPI.lag) { _, _ in await self.telemetry.replicationLag() }
        router.add(SupervisorAPI.indexLag) { _, _ in await self.telemetry.indexLag() }
        router.add(SupervisorAPI.conflicts) { (request, _) async throws(APIError) in
            try await self.telemetry.latestWriteConflicts(request)
        }
        router.add(SupervisorAPI.conflict) { (request, _) async throws(APIError) in
            try await self.telemetry.conflicts.conflict(withID: request.id)
        }
        router.add(SupervisorAPI.conflictCauses) { (request, _) async throws(APIError) in
            await self.explainConflicts(try await self.telemetry.latestWriteConflicts(request))
        }
        router.add(SupervisorAPI.transactions) { _, _ in await self.telemetry.reportTransactions() }
        router.add(SupervisorAPI.diff) { (request, _) async throws(APIError) in
            try await self.compareRegions(request)
        }
        router.add(SupervisorAPI.streams) { request, _ in
            await self.telemetry.pollStreams().makeReport(of: request.table)
        }
        router.add(SupervisorAPI.rollShards) { (request, _) async throws(APIError) in
            try await self.telemetry.rollOverShards(request)
        }
        router.add(SupervisorAPI.triggers) { _, _ in await self.telemetry.reportTriggers() }
    }

    /// Groups conflicts by the requests that the gateway still has.
    private func explainConflicts(_ list: SupervisorAPI.WriteConflictList) async
        -> SupervisorAPI.ConflictCauses
    {
        guard !list.conflicts.isEmpty, let reader = self.traffic.outages.makeReader(since: 0) else {
            return ConflictCauseAnalysis.explain(list, by: nil)
        }
        await self.traffic.outages.replicas.refresh()
        await reader.readRequests()
        let cluster = reader.readVersions()
        if let gap = cluster.traceGap {
            var causes = ConflictCauseAnalysis.explain(list, by: nil)
            causes.notes.append("expressions are unknown: \(gap)")
            return causes
        }
        let (window, interruption) = (reader.window, reader.interruption)
        let age = DisplayFormat.duration(window.end - min(window.end, window.start))
        let limit =
            "counts are lower bounds: they cover the last \(age); to count all, use --record FOLDER"
        return await BackgroundThreadRunner.run(on: self.cluster.loop) {
            let history = WindowHistory(whole: window, cluster: cluster)
            let omission = (history.omission ?? interruption).map {
                "counts are lower bounds: \($0)"
            }
            let caveat = window.isTrimmed ? limit : omission
            return ConflictCauseAnalysis.explain(list, by: (history.log, history.names, caveat))
        }
    }

    private func compareRegions(_ request: SupervisorAPI.RegionDiffRequest) async throws(APIError)
        -> SupervisorAPI.RegionDiffReport
    {
        let among = request.among?.split(separator: ",").map(String.init)
        if let among { try self.cluster.validateRegions(among) }
        let report = await self.telemetry.compareRegions(
            ComparisonRequest(
                table: request.table,
                regions: Set(among ?? self.cluster.regionNames),
                wait: request.waitMs.map { min($0, 3_600_000) * 1_000_000 }
            )
        )
        guard let table = request.table, report.tables.isEmpty else { return report }
        throw APIError(404, "there is no table \(table)", hint: "List the tables: atoll tables")
    }
}
