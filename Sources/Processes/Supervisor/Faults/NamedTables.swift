import CommandKit
import HTTPClient
import JSON
import Topology

/// The tables that a fault names: one that is misspelt would break nothing, and seem proved.
enum NamedTables {
    /// Refuses a name that none of the nodes knows; where none answers, all are taken.
    @MainLoop static func check(
        _ names: [String],
        areGlobal: Bool,
        at nodes: [Int],
        in fleet: Supervisor
    ) async throws(FaultError) {
        guard !names.isEmpty else { return }
        let reports = await fleet.liveness(of: nodes).compactMap { try? $0.get().json }
        let tables = reports.flatMap { $0.list("tables") }
            .filter { !areGlobal || $0.list("replicas").count > 1 }
        let known = Set(tables.compactMap { $0["name"]?.string })
        guard !reports.isEmpty, let unknown = names.first(where: { !known.contains($0) }) else {
            return
        }
        throw FaultError(
            areGlobal
                ? "there is no global table \(unknown) in these regions"
                : "there is no table \(unknown) in this region",
            hint: Suggestion.nearest(to: unknown, among: known.sorted())
                .map { "Did you mean \($0)?" } ?? "\"atoll status\" lists all tables."
        )
    }
}
