import Catalog
import ControlAPI
import DynamoAPI
import GlobalReplication
import JSON
import NodeCore
import Placement
import Primitives

/// A serialized `NodeAPI.ReplicationProgress`, and the values from which it was built.
struct CachedReplicationReport {
    var report: ReplicationProgressReport
    var disk: String
    var body: [UInt8]
}

/// Reports the counters from which the supervisor computes replication backlogs.
extension NodeHost {
    /// Serializes the report only if it has changed, which on an idle node it has not.
    func serveReplicationProgress(_: NoParameters, reply: RouteReply<NodeAPI.ReplicationProgress>) {
        let (report, disk) = (
            self.core.node.reporter.replicationProgress(now: self.now), self.diskStatus
        )
        guard self.core.node.reporter.knownTriggers.isEmpty else {
            var message = self.encodeReplicationProgress(report)
            message.triggers = self.triggerProgress
            return reply.send(message)
        }
        if let last = self.lastChanges, last.report == report, last.disk == disk {
            return reply.send(encoded: last.body)
        }
        let body = JSONValue(encoding: self.encodeReplicationProgress(report)).serialized()
        self.lastChanges = CachedReplicationReport(report: report, disk: disk, body: body)
        reply.send(encoded: body)
    }

    private func encodeReplicationProgress(_ report: ReplicationProgressReport)
        -> NodeAPI.ReplicationProgress
    {
        .init {
            $0.ready = report.isReady
            $0.disk = self.diskStatus
            $0.leading = report.leading
            $0.arrivals = report.arrivals.map { entry in
                .init {
                    $0.source = self.name(ofRegion: entry.source)
                    $0.count = entry.count
                    $0.longestUs = entry.maxLag.map { $0 / 1_000 }
                }
            }
            $0.catalogVersion = report.catalogVersion
            $0.tables = report.tables.map(self.encodeTableProgress)
            $0.strongTables = report.strongTables.map(self.encodeMRSCTable)
            $0.replicas = report.replicas.map(self.encodeReplicaProgress)
            $0.successions = report.repartitions.map { ended in
                var repartition = Self.encodeRepartition(
                    ended.repartition,
                    notation: ended.notation
                )
                (repartition.table, repartition.index) = (ended.table, .some(ended.index))
                return repartition
            }
        }
    }

    private func encodeTableProgress(_ table: ReplicationProgressReport.Table)
        -> NodeAPI.ReplicationProgress.Table
    {
        let holders = table.replicas.filter {
            $0.status != .deleting && $0.region != table.strong?.witness
        }
        return .init {
            ($0.name, $0.id) = (table.name, table.id.number)
            $0.partitions = table.partitions.map(\.id.number)
            $0.cuts = table.partitions.dropFirst().map { Self.formatBoundaryAsHex($0.range.start) }
            $0.retired = table.retired.map { retired in
                .init {
                    ($0.from, $0.to) = Self.formatRangeAsHex(retired.range)
                    ($0.id, $0.owes) = (retired.id.number, retired.hasUnreplicatedChanges)
                }
            }
            $0.regions = holders.map { replica in
                .init {
                    $0.region = self.name(ofRegion: replica.region)
                    $0.joining = replica.status == .creating
                }
            }
            $0.lost = table.isLost
            $0.voters = self.regionNames(
                of: table.strong == nil ? [] : table.replicas.map(\.region)
            )
        }
    }

    private func encodeReplicaProgress(_ replica: ReplicationProgressReport.Replica)
        -> NodeAPI.ReplicationProgress.Replica
    {
        .init {
            $0.partition = replica.partition.number
            ($0.changes, $0.closed) = (replica.changes, replica.isClosed)
            $0.inbound = replica.inbound.map { entry in
                .init {
                    $0.source = self.name(ofRegion: entry.source)
                    ($0.partition, $0.upTo) = (entry.epoch, entry.ordinal)
                    $0.partlyUpTo = max(entry.ordinal, entry.ahead.highest)
                }
            }
            $0.lead = replica.leaderState.map(self.encodeLeaderProgress)
        }
    }

    private func encodeLeaderProgress(_ lead: ReplicationProgressReport.LeaderState)
        -> NodeAPI.ReplicationProgress.LeaderProgress
    {
        .init {
            $0.term = lead.term
            $0.ways = lead.links.map { link in
                .init {
                    $0.destination = self.name(ofRegion: link.destination)
                    $0.acknowledged = link.acknowledged
                    $0.early = link.early > 0 ? link.early : nil
                    ($0.backlogChanges, $0.backlogBytes) = (link.backlogChanges, link.backlogBytes)
                    $0.oldestNs = link.oldest?.nanoseconds
                }
            }
            ($0.conflicts, $0.conflictsKept) = (lead.conflicts, lead.conflictsKept)
        }
    }
}
