import ControlAPI
import Overload
import Primitives
import RunReports

/// Derives the units that each table needed at the peak from its usage before the first fault.
///
/// The usage at the peak would not do, because throttling lowers it and retries raise it.
struct TableDemands {
    private typealias Usage = CapacityShortage.Usage

    private let findings: CapacityMonitor.Findings
    private let analysis: LoadAnalysis
    /// The work that caused the early usage.
    private let earlyWork: Int

    init(_ findings: CapacityMonitor.Findings, analysis: LoadAnalysis) {
        (self.findings, self.analysis) = (findings, analysis)
        // One rehearsal precedes the schedule.
        self.earlyWork = 1 + analysis.log.works.count { $0.start < findings.earlyUntil }
    }

    /// The reads and writes of every table and index that was used, the most throttled first.
    var all: [RunReport.Load.TableDemand] {
        guard let usage = self.findings.usage, self.earlyWork > 1 else { return [] }
        let total = self.analysis.demand(in: nil)
        let regions = Set(usage.end.tables.map(\.region))
        let local = Dictionary(
            uniqueKeysWithValues: regions.map { ($0, self.analysis.demand(in: $0)) }
        )
        return usage.end.tables.flatMap { table in
            [true, false].compactMap { isRead in
                self.describe(
                    table,
                    isRead: isRead,
                    local: local[table.region] ?? total,
                    total: total
                )
            }
        }.sorted { $0.throttledRequests > $1.throttledRequests }
    }

    private func describe(
        _ table: Usage.Table,
        isRead: Bool,
        local: LoadAnalysis.Demand,
        total: LoadAnalysis.Demand
    ) -> RunReport.Load.TableDemand? {
        guard let usage = self.findings.usage else { return nil }
        let replicas = { (report: Usage) in
            report.tables.filter { $0.table == table.table && $0.index == table.index }
                .map { (region: $0.region, units: isRead ? $0.reads : $0.writes) }
        }
        let own = { (report: Usage) in replicas(report).first { $0.region == table.region }?.units }
        let isReplicated =
            !isRead && replicas(usage.end).contains { $0.units.replicatedUnits ?? 0 > 0 }
        // The replicas of an index do not tell their region's writes from the others'.
        let isSharedIndex = !isRead && table.index != nil && !isReplicated
        let sum = { (report: Usage) in
            let units = replicas(report).map { $0.units.units - ($0.units.replicatedUnits ?? 0) }
            return isSharedIndex ? units.max() ?? 0 : units.reduce(0, +)
        }
        let unitsPerWork = (sum(usage.early) - sum(usage.start)) / Double(self.earlyWork)
        // A report's limits are scaled, and the demand is not if the file has no `production`.
        let scale = CapacityScaleFactor(usage.end.capacity) ?? .real
        let toProduction = 1e6 / Double(scale.millionths)
        guard unitsPerWork > 0, let end = own(usage.end), let finalLimit = end.limitPerSecond,
            let limit = own(usage.early)?.limitPerSecond ?? own(usage.start)?.limitPerSecond
        else { return nil }
        let demand = isReplicated || isSharedIndex ? total : local
        let factor = unitsPerWork * toProduction / self.analysis.log.weight
        return .init {
            ($0.table, $0.index, $0.region) = (table.table, table.index, table.region)
            ($0.isRead, $0.isProvisioned) = (isRead, table.billingMode == "PROVISIONED")
            ($0.needed, $0.neededOutsideSurges) = (
                demand.overall * factor, demand.outsideSurges * factor
            )
            ($0.limit, $0.finalLimit) = (
                (limit * toProduction).rounded(), (finalLimit * toProduction).rounded()
            )
            $0.throttledRequests = Int(
                end.refused - min(end.refused, own(usage.start)?.refused ?? 0)
            )
        }
    }
}
