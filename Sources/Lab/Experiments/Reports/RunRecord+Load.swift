import CommandKit
import ExperimentMetrics
import Journeys
import Overload
import Primitives
import RunReports
import Services
import UserText

/// The part of a report that tells how much load the run stood for, and what limited it.
extension RunRecord {
    /// Adds the load, and withdraws a pass that only the end of its outage allowed.
    func addLoad(to report: inout RunReport) {
        guard self.plan.modelsLoad || report.verdict != .passed,
            let analysis = self.measures.analyzeLoad()
        else { return }
        var load = RunReport.Load()
        load.overload = analysis.overload
        let tables = TableDemands(self.events.throttling, analysis: analysis).all
        load.tables = Array(tables.filter { $0.needed > $0.limit }.prefix(Self.listedMax))
        let isThrottled = load.tables.contains { $0.throttledRequests > 0 }
        guard self.plan.modelsLoad || load.overload != nil || isThrottled else { return }
        load.hotTable = self.findThrottledTable(in: report).flatMap { name in
            load.tables.contains { $0.table == name } ? nil : name
        }
        load.unit = self.plan.customers?.unit ?? "calls"
        (load.production, load.weight) = (self.plan.production.rate, self.plan.weight)
        load.hasRetryBudget =
            self.plan.journey?.retryBudget ?? self.plan.customerPolicy?.retryBudget != nil
        let chart = analysis.chart(from: self.origin)
        (load.step, load.series) = (RunMetricFormat.seconds(chart.step), chart.series)
        let servers = analysis.log.servers.compactMap { server in
            server.limits.map {
                LoadedServer(server: server, limits: $0, demand: analysis.demand(on: server))
            }
        }
        load.bottleneck = Self.findBottleneck(among: servers, tables: tables)
        load.unsustainedReason = Self.findUnsustainedReason(among: servers, tables: load.tables)
        report.load = load
        report.assumptions += self.describeScale()
        guard report.verdict == .passed, let reason = load.unsustainedReason else { return }
        let isScenario = self.plan.scenario?.outage != nil
        // Limits that an overload has met are the user's acceptance of that overload.
        guard isScenario || load.overload == nil else {
            let text = "A longer outage would fail: \(reason)."
            return report.warnings.append(ReportNotice(.measurement, text))
        }
        report.verdict = .inconclusive
        report.reason =
            "the outage was too short to show an overload: \(reason); "
            + (isScenario ? "add --set outage=10m" : "let the fault or the run last longer")
        report.evidence = self.evidence(for: report.expectations)
    }

    private struct LoadedServer {
        var server: LoadLog.Server
        var limits: ServiceQueue.Limits
        var demand: LoadAnalysis.Demand

        var name: String { LoadText.name(service: self.server.service, region: self.server.region) }
    }

    private static func findBottleneck(
        among servers: [LoadedServer],
        tables: [RunReport.Load.TableDemand]
    )
        -> RunReport.Load.Bottleneck?
    {
        let all =
            servers.map { ($0.name, $0.demand.overall / Double($0.limits.capacity)) }
            + tables.map { ("the table \($0.name) in \($0.region)", $0.needed / $0.limit) }
        return all.max { $0.1 < $1.1 }.map { name, utilization in
            .init { ($0.name, $0.utilization) = (name, utilization) }
        }
    }

    /// Finds a queue that only grows, or a table that lives on its burst capacity.
    private static func findUnsustainedReason(
        among servers: [LoadedServer],
        tables: [RunReport.Load.TableDemand]
    ) -> String? {
        let growing = servers.first {
            $0.limits.shedAfter == nil && $0.demand.outsideSurges > Double($0.limits.capacity)
        }
        if let growing {
            return "\(growing.name) needs \(LoadText.rate(growing.demand.outsideSurges)) and has "
                + "\(LoadText.rate(Double(growing.limits.capacity))), so its queue only grows"
        }
        return tables.first { $0.isProvisioned && $0.neededOutsideSurges > $0.finalLimit }.map {
            "\($0.name) in \($0.region) needs \(LoadText.number($0.neededOutsideSurges)) "
                + "\($0.isRead ? "read" : "write") units a second and has "
                + "\(LoadText.number($0.finalLimit)), so it spends its burst capacity"
        }
    }

    /// The table that throttled customers; its counts would include the waits of replication.
    private func findThrottledTable(in report: RunReport) -> String? {
        let factors = (report.evidence?.expectations ?? []).compactMap { $0.failures?.factor }
        return self.events.throttling.early.first?.table
            ?? factors.first { $0.kind == .throttling }?.table
    }

    private func describeScale() -> [ReportNotice] {
        guard let production = self.plan.production.rate, let unit = self.plan.customers?.unit
        else { return [] }
        var scale = ReportNotice(
            .setup,
            "The run stands for \(LoadText.number(Double(production))) \(unit) a second. Each call "
                + "counts as \(LoadText.number(self.plan.weight)), and so does every DynamoDB "
                + "request."
        )
        scale.summary = "Each call and each DynamoDB request stands for many of production's."
        let unlimited = self.plan.services.filter { $0.capacity == nil && $0.provides.isEmpty }
        guard !unlimited.isEmpty else { return [scale] }
        let names = NameListFormatter.format(unlimited.map(\.name), max: 5)
        let gap = "Production's load did not test \(names), for lack of a capacity."
        return [scale, ReportNotice(.setup, gap)]
    }
}
