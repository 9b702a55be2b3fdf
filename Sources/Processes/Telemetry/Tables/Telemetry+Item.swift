import ClusterProcesses
import CommandKit
public import ControlAPI
import JSON
import UserText

extension Telemetry {
    private static let itemConflictsMax = 20

    /// Reads one item from its leader in every region, and finds the conflicts on it.
    public func inspectItem(_ request: ItemRequest) async throws(APIError)
        -> SupervisorAPI.ItemAcrossRegionsReport
    {
        let regions = self.cluster.regionNames
        let reports = await self.pollNodesByRegion(NodeAPI.item, request: request)
        let found = regions.flatMap { reports[$0] ?? [] }.filter { !$0.replicas.isEmpty }
        let name = TextEscaper.escapeForTerminal(request.table)
        guard let schema = found.first?.keySchema else {
            let unknown = regions.filter { reports[$0] == nil }.joined(separator: ", ")
            let scope = unknown.isEmpty ? "" : " in the regions that respond; unknown: \(unknown)"
            throw APIError(
                404,
                "there is no table \(name)\(scope)",
                hint: "atoll tables lists them."
            )
        }
        let matching = found.filter { $0.key != .null }
        guard let key = matching.first?.key else {
            throw APIError(
                400,
                "the key does not match the key schema of \(name): "
                    + TextEscaper.escapeForTerminal(schema),
                hint:
                    "Pass only these, in DynamoDB JSON such as {\"pk\": {\"S\": \"a\"}}."
            )
        }
        var report = SupervisorAPI.ItemAcrossRegionsReport()
        report.regions = regions.filter(Set(matching.flatMap(\.replicas)).contains).map { region in
            let leader = reports[region]?.first { $0.versions != nil }
            return .init {
                ($0.region, $0.known) = (region, leader != nil)
                ($0.current, $0.versions) = (leader?.current, leader?.versions ?? [])
            }
        }
        let limit = Self.itemConflictsMax
        report.conflicts = await self.conflicts.latestConflicts(
            max: limit,
            table: request.table,
            key: key
        )
        return report
    }
}
