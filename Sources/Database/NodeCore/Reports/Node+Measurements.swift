import Catalog
import DynamoAPI
import GlobalReplication
public import Primitives
import RaftGroups

/// Reports the measurements that the supervisor keeps after this node exits.
extension Node {
    /// When this node last received writes whose lag it may have omitted or understated.
    public var latestLagGap: Instant? { self.context.turn.inboundLag.gaps.latest }

    /// When this node last sent an index writes whose lag is unknown.
    public var latestIndexLagGap: Instant? { self.context.turn.indexLag.latestGap }

    /// The transaction outcomes since this node started.
    public var transactionCounts: [TransactionReport.Table] {
        TransactionReport.listTables(
            of: self.context.requests.transactions,
            in: self.context.catalog
        )
    }
}

extension NodeContext {
    /// Returns the index lags since the last call, each named `TABLE/INDEX`.
    mutating func takeIndexLags() -> [(name: String, lags: Histogram)] {
        var named: [(name: String, lags: Histogram)] = []
        for (id, lags) in self.turn.indexLag.takeUnreportedLags() {
            guard let found = self.catalog.findTableAndIndex(for: id),
                let index = found.index
            else { continue }
            named.append(("\(found.table.name)/\(index.name)", lags))
        }
        return named
    }
}
