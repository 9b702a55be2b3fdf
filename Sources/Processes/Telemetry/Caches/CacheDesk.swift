import ClusterProcesses
import ClusterReports
public import CommandKit
public import ControlAPI
import HTTPClient
import Topology

/// Serves the requests of `atoll dax`: usage reports and flushes.
@MainLoop public struct CacheDesk {
    public let telemetry: Telemetry
    private var cluster: ClusterContext { self.telemetry.cluster }

    public func use(in region: String?) async throws(APIError) -> SupervisorAPI.DaxUse {
        if let region { try self.cluster.check(regions: [region]) }
        let clusters = await self.telemetry.caches.look(in: region).map { sight in
            SupervisorAPI.DaxUse.Cluster(
                sight.report,
                .init { ($0.totals, $0.stale) = (sight.report.totals, sight.sample?.message) }
            )
        }
        return SupervisorAPI.DaxUse { $0.clusters = clusters }
    }

    /// Flushes each node directly, so that every confirming node is empty when this returns.
    public func flush(_ request: SupervisorAPI.TableFilter) async throws(APIError)
        -> SupervisorAPI.DaxFlush
    {
        let (table, region) = (request.table, request.region)
        if let region { try self.cluster.check(regions: [region]) }
        let reports = await self.telemetry.caches.count().filter {
            region == nil || $0.region == region
        }
        guard !reports.isEmpty else {
            let place = region.map { " in \($0)" } ?? ""
            throw APIError(404, "there is no DAX cluster\(place)", hint: CacheReport.wayToOne)
        }
        if let table { try await self.check(table, reports) }
        // A dead node comes back empty.
        let nodes = reports.flatMap(\.nodes).filter { $0.pid != nil }
        let results = await self.cluster.http.gather(
            nodes.map { DaxNodeAPI.flush.request(.init { $0.table = table }, port: $0.port) }
        )
        func names(confirmed: Bool) -> [String] {
            zip(nodes, results).filter { ((try? $1.get().status) == 200) == confirmed }.map(
                \.0.name
            )
        }
        return SupervisorAPI.DaxFlush {
            $0.table = table
            ($0.flushed, $0.unconfirmed) = (names(confirmed: true), names(confirmed: false))
        }
    }

    /// Rejects an unknown table; a deleted table counts as known while it is cached.
    private func check(_ table: String, _ reports: [CacheReport]) async throws(APIError) {
        var known = reports.flatMap(\.nodes).flatMap(\.tables).map(\.name)
        guard !known.contains(table) else { return }
        await self.telemetry.changes.look()
        known += reports.flatMap { self.telemetry.changes.census.tableNames(in: $0.region) }
        guard !known.contains(table) else { return }
        let clause = Suggestion.clause(for: table, among: known, otherwise: "")
        throw APIError(
            404,
            "there is no table \(table)" + clause,
            hint: "To flush all tables, omit the table name: atoll dax flush"
        )
    }
}
