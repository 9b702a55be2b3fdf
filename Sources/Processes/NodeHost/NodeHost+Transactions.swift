import ControlAPI
import EventLoop
import GlobalReplication
import NodeCore
import Primitives
import RaftGroups
import Topology

/// Reports the transactions that the node has coordinated or received.
extension NodeHost {
    func reportTransactions(_: NoParameters) -> NodeAPI.TransactionStats {
        let report = self.core.node.reporter.transactionReport(now: self.now)
        let startedAt =
            SkewedClock.wallTimeAtMonotonicZero(origin: self.loop.origin) &+ self.startedAt
        return .init {
            ($0.region, $0.startedAtNs) = (self.region.name, startedAt)
            $0.boot = self.startedAt
            $0.completeSinceNs = max(startedAt, report.completeSince)
            $0.tables = report.tables.map { table in
                .init {
                    $0.table = table.name
                    ($0.committed, $0.cancelled) = (table.committed, table.cancelled)
                    ($0.conflicts, $0.recovered) = (table.conflicts, table.recovered)
                }
            }
            $0.held = report.stuckIntents.map { held in
                .init {
                    ($0.partition, $0.waitsFor) = (held.partition, held.waitsFor)
                    ($0.items, $0.ageNs) = (held.items, held.age)
                }
            }
            $0.arrivals = report.arrivals.entries.map(self.encodeRemoteTransaction)
            $0.forgotten = report.arrivals.hasEvicted
            $0.readsForgotten = report.arrivals.hasEvictedReads
        }
    }

    private func encodeRemoteTransaction(_ entry: RemoteTransactionTracker.Entry)
        -> NodeAPI.TransactionStats.ReplicatedTransaction
    {
        // A transaction began before its first item arrived, even if its region's clock is ahead.
        let (id, zero) = (
            entry.transaction.id, SkewedClock.wallTimeAtMonotonicZero(origin: self.loop.origin)
        )
        return .init {
            ($0.id, $0.source) = (id.text, self.name(ofRegion: entry.source))
            $0.beganNs = entry.first.map { min(id.time, zero &+ $0.nanoseconds) } ?? id.time
            ($0.writes, $0.count) = (Int(entry.transaction.writes), Int(entry.count))
            ($0.firstNs, $0.lastNs) = (entry.first?.nanoseconds, entry.last?.nanoseconds)
            $0.readsNs = entry.reads.map(\.nanoseconds)
        }
    }
}
