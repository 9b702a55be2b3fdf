import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// Routes global index updates and reports their progress.
///
/// Each table partition reads its own log and sends the resulting entries to the partitions of its
/// indexes.
extension Node {
    /// Sends pending changes to every index of a partition that this node leads.
    mutating func sendIndexUpdates(_ group: PartitionReplica) {
        let indexes = group.indexesToUpdate(&self.context.turn)
        guard !indexes.isEmpty else { return }
        for index in indexes {
            group.sendIndexUpdates(index, self.context.catalog.map, &self.context.turn)
            self.executeReplicaOutputs(of: group)
            group.recordIndexCursor(index, &self.context.turn)
        }
        group.trimChangeFeedCache()
    }

    /// Sends part of a batch to the leader of an index partition or child, if one is known.
    mutating func sendChangeFeedBatch(
        _ batch: ChangeFeedBatch,
        _ origin: FeedBatchPartID,
        to id: PartitionID,
        of group: PartitionReplica
    ) {
        guard let partition = self.context.catalog.map.partition(id) else { return }
        let work: PartitionRequest =
            switch batch {
            case .index(let batch): .index(batch)
            case .transfer(let transferBatch): .transferBatch(transferBatch)
            }
        if self.context.localLeader(of: id) != nil {
            group.markBatchPartSent(origin)
            self.executePartitionRequest(work, on: id, for: .feed(origin))
        } else if let node = self.context.forwardingTarget(for: partition) {
            group.markBatchPartSent(origin)
            let deadline = self.context.turn.now + NodeLimits.forwardTimeout
            let call = self.context.requests.registerPeerCall(
                node,
                .feed(origin),
                in: id,
                until: deadline
            )
            self.context.outbox.send(.work(call: call, id, work), to: node)
        }
    }

    mutating func handleChangeFeedResult(
        _ origin: FeedBatchPartID,
        _ result: PartitionRequestResult
    ) {
        let isApplied = if case .written = result { true } else { false }
        guard let group = self.context.groups[partition: origin.source] else { return }
        group.handleBatchPartResult(origin, isApplied: isApplied, &self.context.turn)
        self.executeReplicaOutputs(of: group)
    }
}
