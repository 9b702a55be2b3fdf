import ControlAPI
import DynamoAPI
import NodeCore
import Topology

/// Reports consumed and provisioned capacity.
extension NodeHost {
    func reportUsage(
        _ request: NodeAPI.UsageMetricsRequest,
        reply: RouteReply<NodeAPI.UsageMetrics>
    ) {
        if request.boot == self.startedAt {
            self.usageBuffer.dropAcknowledged(through: request.through ?? 0)
        }
        if self.usageBuffer.hasRoom {
            self.usageBuffer.appendUsageReport(
                usage: self.core.node.takeUsageMetrics(withKeys: request.keys == true),
                requests: self.server.takeRequestCounts(),
                regionName: { self.topology.region($0).name },
                tableName: { self.core.node.reporter.tableName(of: $0) }
            )
        }
        let response = self.usageBuffer.encodeResponse(
            boot: self.startedAt,
            catalogVersion: self.core.node.catalogVersion,
            backfills: self.core.node.reporter.indexBackfillProgress(now: self.now),
            transactions: self.core.node.transactionCounts
        )
        reply.send(encoded: response)
    }

    func reportCapacitySettings(_: NoParameters) -> NodeAPI.TableAndIndexList {
        .init {
            $0.catalogVersion = self.core.node.catalogVersion
            $0.resources = self.core.node.reporter.tableCapacityReports().map(
                Self.encodeCapacitySettings
            )
        }
    }

    private static func encodeCapacitySettings(_ report: TableCapacityReport)
        -> NodeAPI.TableOrIndexInfo
    {
        let capacity = report.capacity
        let (units, warm, maxima) = (capacity.provisioned, capacity.warm, capacity.maxima)
        return .init {
            ($0.table, $0.index, $0.status) = (report.table, report.index, report.status)
            $0.isOnDemand = capacity.mode == .payPerRequest
            ($0.reads.provisioned, $0.writes.provisioned) = (units.readUnits, units.writeUnits)
            ($0.reads.warm, $0.writes.warm) = (warm.readUnits, warm.writeUnits)
            ($0.reads.maximum, $0.writes.maximum) = (maxima.readUnitsMax, maxima.writeUnitsMax)
            $0.class = report.tableClass == .standard ? "STANDARD" : "STANDARD_INFREQUENT_ACCESS"
            ($0.isGlobal, $0.streamLabel) = (report.isGlobal, report.streamLabel)
            ($0.partitionKey, $0.sortKey) = (report.partitionKey, report.sortKey)
            $0.insightRules = report.insightRules
        }
    }
}
