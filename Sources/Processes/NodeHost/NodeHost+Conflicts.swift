import ControlAPI
import DataModel
import GlobalReplication
import NodeCore
import PartitionStore
import Primitives

/// Reports the conflict ledger of one partition.
extension NodeHost {
    /// The size of items at which a page ends, so that encoding it does not stall the node.
    private static let conflictPageBytes = 256 << 10

    func listConflicts(_ request: NodeAPI.ConflictsRequest) throws(APIError)
        -> NodeAPI.WriteConflictList
    {
        let entries = try self.selectConflicts(request)
        if request.summarize == true {
            let summaries = entries.map {
                ConflictSummary(self.encodeConflict($0, withItems: false))
            }
            return .init { $0.summaries = ConflictSummary.pack(summaries) }
        }
        var page = NodeAPI.WriteConflictList()
        var bytes = 0
        for entry in entries where bytes < Self.conflictPageBytes {
            page.conflicts.append(self.encodeConflict(entry, withItems: true))
            bytes += entry.record.key.count
            for case .item(let image) in [entry.record.winnerImage, entry.record.loserImage] {
                bytes += image.count
            }
        }
        return page
    }

    /// Reads the requested entries; the oldest entry stands in for those that were discarded.
    private func selectConflicts(_ request: NodeAPI.ConflictsRequest) throws(APIError)
        -> [ConflictLedgerEntry]
    {
        let (partition, limit) = (request.partition, NodeLimits.conflictsMax)
        guard let numbers = request.numbers else {
            return try self.readConflicts(of: partition, after: request.after ?? 0, max: limit)
        }
        var entries: [ConflictLedgerEntry] = []
        for text in numbers.split(separator: ".").prefix(limit) {
            guard let number = UInt64(text) else {
                throw APIError(400, "numbers must be integers joined by dots, such as 3.4.9")
            }
            guard number > entries.last?.number ?? 0 else { continue }
            entries += try self.readConflicts(of: partition, after: number - 1, max: 1)
        }
        return entries
    }

    private func readConflicts(of partition: UInt64, after number: UInt64, max limit: Int)
        throws(APIError) -> [ConflictLedgerEntry]
    {
        let entries: [ConflictLedgerEntry]?
        do throws(StoreError) {
            entries = try self.core.node.reporter.conflicts(
                of: PartitionID(partition),
                after: number,
                max: limit
            )
        } catch {
            throw APIError(500, error.message)
        }
        guard let entries else {
            throw APIError(404, "this node does not lead partition \(partition)")
        }
        return entries
    }

    private func encodeConflict(_ entry: ConflictLedgerEntry, withItems: Bool)
        -> NodeAPI.WriteConflictInfo
    {
        let record = entry.record
        return .init {
            ($0.number, $0.table, $0.key) = (entry.number, record.table, Self.encodeItem(entry.key))
            $0.relation = record.relation == .concurrent ? "concurrent" : "skew-inversion"
            $0.decidedAtNs = record.decidedAtWall.nanoseconds
            $0.winner = self.encodeConflictingWrite(
                at: record.winner,
                image: record.winnerImage,
                withItem: withItems,
                transaction: record.winnerTransaction
            )
            $0.loser = self.encodeConflictingWrite(
                at: record.loser,
                image: record.loserImage,
                withItem: withItems,
                transaction: record.loserTransaction
            )
            ($0.winner.leadNs, $0.loser.leadNs) = (record.winnerLead, record.loserLead)
        }
    }

    private func encodeConflictingWrite(
        at timestamp: HybridTimestamp,
        image: ConflictRecord.ItemImage,
        withItem: Bool,
        transaction: OriginTransactionInfo?
    ) -> NodeAPI.WriteConflictInfo.Write {
        .init {
            $0.time = "\(timestamp.time)"
            ($0.region, $0.rank) = (self.name(ofRegion: timestamp.region), timestamp.region.rank)
            switch image {
            case .item(let bytes):
                $0.kind = "put"
                if withItem { $0.item = Self.encodeItem(Item(trusted: bytes)) }
            case .deletion: $0.kind = "delete"
            // Format 1 did not record what the winner wrote.
            case .omitted(size: 0): $0.kind = "unknown"
            case .omitted: $0.kind = "large put"
            }
            $0.transaction = transaction.map { tag in
                .init { ($0.id, $0.writes) = (tag.id.text, Int(tag.writes)) }
            }
        }
    }
}
