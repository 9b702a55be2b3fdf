import CommandKit
import ControlAPI
import ExperimentMetrics
import Primitives
import UserText

/// The reads or writes of one table or index that a region throttled in a period.
struct CapacityShortage: Sendable, Equatable {
    typealias Usage = SupervisorAPI.CapacityUsageReport

    var table: String
    var index: String?
    var region: String
    var isRead: Bool
    var throttledRequests: UInt64
    /// A lower bound of the units per second that were requested, retries included.
    var demand: Double
    /// The units per second of the table or index; nil if it was deleted.
    var limit: Double?
    var partitionLimit: Double

    /// Returns the shortages between two reports that start at the same time, the largest first.
    static func find(from earlier: Usage, to later: Usage) -> [CapacityShortage] {
        // Limits are per second, so a shorter period would overstate the demand.
        let seconds = max(1, Double(later.nowNs - min(later.nowNs, earlier.nowNs)) / 1e9)
        // The user of a sample thinks in production's units.
        let scale = CapacityScaleFactor(later.capacity).flatMap { $0.isSample ? $0 : nil } ?? .real
        let weight = 1e6 / Double(scale.millionths)
        return later.tables.flatMap { table in
            let start = earlier.tables.first {
                ($0.table, $0.region) == (table.table, table.region) && $0.index == table.index
            }
            return [true, false].compactMap { isRead -> CapacityShortage? in
                let now = isRead ? table.reads : table.writes
                let before = (isRead ? start?.reads : start?.writes) ?? Usage.ConsumedUnits()
                guard now.refused > before.refused else { return nil }
                let throttled = now.refused - before.refused
                // The cheapest read is eventually consistent.
                let throttledUnits = Double(throttled) * (isRead ? 0.5 : 1)
                return CapacityShortage(
                    table: table.table,
                    index: table.index,
                    region: table.region,
                    isRead: isRead,
                    throttledRequests: throttled,
                    demand: (max(0, now.units - before.units) + throttledUnits) * weight / seconds,
                    limit: now.limitPerSecond.map { Self.unscale($0, by: weight) },
                    partitionLimit: Self.unscale(now.partitionLimitPerSecond, by: weight)
                )
            }
        }.sorted { $0.throttledRequests > $1.throttledRequests }
    }

    private static func unscale(_ limit: Double, by weight: Double) -> Double {
        weight == 1 ? limit : (limit * weight).rounded()
    }

    /// Explains that the shortage preceded every fault, and what removes it.
    var inconclusiveReason: String {
        let name = TextEscaper.escapeForTerminal(self.table + (self.index.map { "/\($0)" } ?? ""))
        let kind = self.isRead ? "read" : "write"
        let format = { (units: Double) in DisplayFormat.groupThousands(Int(units.rounded(.up))) }
        let need: String
        if let limit = self.limit, limit < max(self.demand, self.partitionLimit) {
            let needed =
                self.demand > limit ? "at least \(format(self.demand))" : "more for its bursts"
            need = "it has \(format(limit)) \(kind) units a second and needs \(needed); raise them"
        } else {
            need =
                "a partition needs more than its \(format(self.partitionLimit)) \(kind) units a "
                + "second; spread the requests over more keys"
        }
        return "\(name) was throttled in \(self.region) before any fault: \(need), send less "
            + "traffic, or add --capacity off"
    }
}

extension RunRecord {
    /// Why the run measured a lack of capacity instead of its faults, if it did.
    var earlyThrottlingReason: String? {
        let findings = self.events.throttling
        // A program or a user may have injected a fault before the first step.
        let hasEarlierFault = self.measures.outages.contains {
            !$0.isControl && $0.from < findings.earlyUntil
        }
        return hasEarlierFault ? nil : findings.early.first?.inconclusiveReason
    }
}
