import Catalog
import ControlAPI
import DynamoAPI
import GlobalReplication
import JSON
import NodeCore
import Placement
import Primitives

/// A serialized `NodeAPI.Changes`, and the values from which it was built.
struct SerializedChanges {
    var report: ReplicationProgressReport
    var disk: String
    var body: [UInt8]
}

/// Reports the counters from which the supervisor computes replication backlogs.
extension NodeHost {
    /// Serializes the report only if it has changed, which on an idle node it has not.
    func serveChanges(_: NoParameters, _ reply: RouteReply<NodeAPI.Changes>) {
        let (report, disk) = (self.core.node.reporter.replicationProgress(now: self.now), self.diskStatus)
        guard self.core.node.reporter.knownTriggers.isEmpty else {
            var message = self.message(report)
            message.triggers = self.triggerProgress
            return reply.send(message)
        }
        if let last = self.lastChanges, last.report == report, last.disk == disk {
            return reply.send(encoded: last.body)
        }
        let body = JSONValue(encoding: self.message(report)).serialized()
        self.lastChanges = SerializedChanges(report: report, disk: disk, body: body)
        reply.send(encoded: body)
    }

    private func message(_ report: ReplicationProgressReport) -> NodeAPI.Changes {
        .init {
            $0.ready = report.isReady
            $0.disk = self.diskStatus
            $0.leading = report.leading
            $0.arrivals = report.arrivals.map { entry in
                .init {
                    $0.source = self.name(ofRegion: entry.source)
                    $0.count = entry.count
                    $0.longestUs = entry.longest.map { $0 / 1_000 }
                }
            }
            $0.catalogVersion = report.catalogVersion
            $0.tables = report.tables.map(self.message)
            $0.strongTables = report.strongTables.map(self.message)
            $0.replicas = report.replicas.map(self.message)
            $0.successions = report.repartitions.map { ended in
                var repartition = Self.message(ended.repartition, ended.notation)
                (repartition.table, repartition.index) = (ended.table, .some(ended.index))
                return repartition
            }
        }
    }

    private func message(_ table: ReplicationProgressReport.Table) -> NodeAPI.Changes.Table {
        let holders = table.replicas.filter {
            $0.status != .deleting && $0.region != table.strong?.witness
        }
        return .init {
            $0.name = table.name
            $0.partitions = table.partitions.map(\.id.number)
            $0.cuts = table.partitions.dropFirst().map { Self.hexBoundary($0.range.start) }
            $0.retired = table.retired.map { retired in
                .init {
                    ($0.from, $0.to) = Self.hexBounds(of: retired.range)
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
            $0.voters = self.names(table.strong == nil ? [] : table.replicas.map(\.region))
        }
    }

    private func message(_ replica: ReplicationProgressReport.Replica) -> NodeAPI.Changes.Replica {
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
            $0.lead = replica.leaderState.map(self.message)
        }
    }

    private func message(_ lead: ReplicationProgressReport.LeaderState) -> NodeAPI.Changes.Lead {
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
