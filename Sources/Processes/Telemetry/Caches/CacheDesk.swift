import ClusterProcesses
import ClusterReports
public import CommandKit
public import ControlServer
import HTTPClient
public import JSON
import Topology

/// What `atoll dax` asks of the supervisor: how the caches are used, and that they forget.
@MainLoop public struct CacheDesk {
    public let telemetry: Telemetry
    private var cluster: ClusterContext { self.telemetry.cluster }

    public func use(in region: String?) async -> ControlAnswer {
        if let region, let error = self.cluster.unknown([region]) { return error }
        let clusters = await self.telemetry.caches.look(in: region).map { sight in
            sight.report.json.adding([
                "totals": sight.report.totals, "stale": sight.sample?.json ?? .null,
            ])
        }
        return ControlAnswer(200, ["clusters": .array(clusters)])
    }

    /// Tells every node itself, so that all who confirm have forgotten by then.
    public func flush(_ body: JSONValue) async -> ControlAnswer {
        let (table, region) = (body["table"]?.string, body["region"]?.string)
        if let region, let error = self.cluster.unknown([region]) { return error }
        let reports = await self.telemetry.caches.count().filter {
            region == nil || $0.region == region
        }
        guard !reports.isEmpty else {
            let place = region.map { " in \($0)" } ?? ""
            return .error(404, "there is no DAX cluster\(place)", hint: CacheReport.wayToOne)
        }
        if let table, let error = await self.unknown(table, reports) { return error }
        // A dead node comes back empty.
        let nodes = reports.flatMap(\.nodes).filter { $0.pid != nil }
        let order: JSONValue = table.map { ["table": .string($0)] } ?? [:]
        let results = await self.cluster.http.gather(
            nodes.map { .init("POST", "/_atoll/flush", port: $0.port, body: order) }
        )
        func names(confirmed: Bool) -> JSONValue {
            let found = zip(nodes, results).filter { ((try? $1.get().status) == 200) == confirmed }
            return .array(found.map { .string($0.0.name) })
        }
        return ControlAnswer(
            200,
            [
                "table": table.map { .string($0) } ?? .null,
                "flushed": names(confirmed: true), "unconfirmed": names(confirmed: false),
            ]
        )
    }

    /// A table that is deleted may still be cached.
    private func unknown(_ table: String, _ reports: [CacheReport]) async -> ControlAnswer? {
        var known = reports.flatMap(\.nodes).flatMap(\.tables).compactMap { $0["name"]?.string }
        guard !known.contains(table) else { return nil }
        await self.telemetry.changes.look()
        known += reports.flatMap { self.telemetry.changes.census.tableNames(in: $0.region) }
        guard !known.contains(table) else { return nil }
        let clause = Suggestion.clause(for: table, among: known, otherwise: "")
        return .error(
            404,
            "there is no table \(table)" + clause,
            hint: "To flush all tables, omit the table name: atoll dax flush"
        )
    }
}
