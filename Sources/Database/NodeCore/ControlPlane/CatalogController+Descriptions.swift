import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// Builds the description that DescribeTable returns.
extension CatalogController {
    /// Returns the table as `DescribeTable` shows it, with the last known size of each partition.
    func description(of table: TableRecord, _ context: NodeContext) -> TableDescription {
        var description = self.makeControlPlane(context).description(of: table)
        if table.options.encryption != nil {
            self.makeKMSKeyService(context).describeKeyStatus(of: table, in: &description)
        }
        self.describeBackfills(of: table, in: &description, context)
        // This status is only for client waiters; it does not block other changes.
        if table.openingStream != nil, description.status == .active {
            description.status = .updating
        }
        // The partitions of a new table or index may not exist yet.
        func size(of id: TableID, at position: Int = 0, isNew: Bool = false) -> (
            UInt64, UInt64, isKnown: Bool
        ) {
            let partitions = context.catalog.partitions(of: id)
            let sizes = partitions.compactMap {
                self.contents(of: $0.id, in: table.id, context)?.sizes.dropFirst(position).first
            }
            let isKnown = sizes.count == partitions.count || isNew || table.status == .creating
            return (sizes.map(\.items).reduce(0, &+), sizes.map(\.bytes).reduce(0, &+), isKnown)
        }
        (description.itemCount, description.sizeBytes, description.isSizeKnown) = size(of: table.id)
        for position in description.locals.indices {
            description.locals[position].setSize(size(of: table.id, at: position + 1))
        }
        for index in table.options.globals {
            let list: WritableKeyPath<TableDescription, [IndexDescription]> =
                index.isVector ? \.vectors : \.globals
            let offset = description[keyPath: list].firstIndex { $0.definition.name == index.name }
            guard let offset else { continue }
            let known = size(of: index.id, isNew: index.status == .creating)
            description[keyPath: list][offset].setSize(known)
        }
        return description
    }

    private func describeBackfills(
        of table: TableRecord,
        in description: inout TableDescription,
        _ context: NodeContext
    ) {
        for (position, shown) in description.replicas.enumerated() where shown.status == .creating {
            let region = context.settings.layout.region(named: shown.region)
            description.replicas[position].progressPercent = table.global?.destinations
                .first { $0.region == region }.flatMap {
                    self.backfillPercent(of: table.id, to: $0, context)
                }
        }
    }

    /// Returns the share of the key space that a new replica is known to have, or nil if unknown.
    ///
    /// The result is a lower bound. A partition that another node leads counts only after it has
    /// reported the end of its backfill, and other regions learn only of the end of all of them.
    private func backfillPercent(
        of table: TableID,
        to replica: GlobalTableState.Replica,
        _ context: NodeContext
    ) -> Int? {
        guard !replica.isBackfilled else { return 100 }
        guard replica.backfillSource == context.settings.region else { return nil }
        let shares = context.catalog.partitions(of: table).compactMap { partition -> UInt64? in
            let isDone = self.reconciler.hasProgressReport(
                PartitionProgressReport(.filled, partition.id, replica),
                of: table
            )
            let group = context.groups[partition: partition.id]
            let position =
                isDone
                ? UInt64.max : group?.backfillPosition(to: replica.region, joined: replica.joined)
            return position.map { partition.keySpaceShareInMillionths(upTo: $0) }
        }
        guard !shares.isEmpty else { return nil }
        return min(99, Int((shares.reduce(0, +) + 5_000) / 10_000))
    }
}

extension IndexDescription {
    fileprivate mutating func setSize(_ size: (UInt64, UInt64, isKnown: Bool)) {
        (self.itemCount, self.sizeBytes, self.isSizeKnown) = size
    }
}
