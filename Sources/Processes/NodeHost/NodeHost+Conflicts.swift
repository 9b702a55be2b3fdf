import DataModel
import GlobalReplication
import JSON
import NodeCore
import PartitionStore
import Primitives
import Topology

/// The ledger of one partition as JSON.
extension NodeHost {
    func conflicts(_ request: ClientFront.ControlRequest) throws(ControlFault) -> JSONValue {
        guard let partition = request.number("partition") else {
            throw ControlFault(400, "the query must name a partition: ?partition=N&after=N")
        }
        let entries: [LedgerEntry]?
        do throws(StoreError) {
            entries = try self.turns.node.conflicts(
                of: PartitionID(partition),
                after: request.number("after") ?? 0,
                max: NodeLimits.conflictsMax
            )
        } catch {
            throw ControlFault(500, error.message)
        }
        guard let entries else { throw ControlFault(404, "partition \(partition) is not led here") }
        return ["conflicts": .array(entries.map(self.json))]
    }

    private func json(_ entry: LedgerEntry) -> JSONValue {
        let record = entry.record
        return [
            "number": .integer(entry.number), "table": .string(record.table),
            "key": Self.json(entry.key),
            "relation": record.relation == .concurrent ? "concurrent" : "skew-inversion",
            "decidedAtNs": .integer(record.decidedAtWall.nanoseconds),
            "winner": self.json(
                record.winner,
                record.winnerLead,
                record.winnerImage,
                record.winnerTransaction
            ),
            "loser": self.json(
                record.loser,
                record.loserLead,
                record.loserImage,
                record.loserTransaction
            ),
        ]
    }

    private func json(
        _ stamp: Stamp,
        _ lead: Int64?,
        _ image: ConflictRecord.Image,
        _ transaction: TransactionTag?
    ) -> JSONValue {
        let (kind, item): (String, JSONValue) =
            switch image {
            case .item(let bytes): ("put", Self.json(Item(trusted: bytes)))
            case .deletion: ("delete", .null)
            // Format 1 did not record what the winner wrote.
            case .omitted(size: 0): ("unknown", .null)
            case .omitted: ("large put", .null)
            }
        return [
            // As text: a reader of numbers may round the last digits.
            "time": .string("\(stamp.time)"),
            "region": self.name(ofRegion: stamp.region),
            "rank": .integer(stamp.region.rank), "leadNs": lead.map { .integer($0) } ?? .null,
            "kind": .string(kind), "item": item,
            "transaction": transaction.map {
                ["id": .string($0.id.text), "writes": .integer($0.writes)]
            } ?? .null,
        ]
    }
}
