import Catalog
public import DataModel
public import GlobalReplication
public import PartitionStore
import Placement
public import Primitives
import Raft
import RaftGroups

/// The lag of one table from one region, as measured at this node.
public struct InboundLag: Sendable {
    public var table: String
    public var source: RegionID
    public var histogram: Histogram
    /// The part of the lag that elapsed before the changes were sent.
    public var untilSent: Histogram
}

/// A table's committed changes that one region has not acknowledged.
public struct OutboundLag: Sendable {
    public var table: String
    public var destination: RegionID
    public var backlogChanges: UInt64 = 0
    public var backlogBytes: UInt64 = 0
    public var watermarkAge: Nanoseconds = 0
}

/// The digest of one partition, at its leader.
public struct PartitionDigest: Sendable {
    public var id: PartitionID
    public var range: KeyRange
    public var position: Int
    public var isLeader: Bool
    public var total: UInt64
    /// The buckets that overlap the partition, in key order.
    public var buckets: [(start: KeyBoundary, sum: UInt64)]
    public var items: UInt64
    public var bytes: UInt64
}

/// An item or tombstone as it contributes to a digest bucket.
public struct ItemDigestEntry: Sendable {
    public var key: Item
    public var timestamp: HybridTimestamp
    public var hash: UInt64
    public var isDeleted: Bool
}

/// A recorded conflict, with its key as attributes.
public struct ConflictLedgerEntry: Sendable {
    /// The conflict's number in its partition, starting at one and equal on all replicas.
    public var number: UInt64
    public var record: ConflictRecord
    public var key: Item
}

/// Snapshots of a node's state for operators.
extension NodeReporter {
    public func tableCapacityReports() -> [TableCapacityReport] {
        self.context.catalog.makeCapacityReports()
    }

    public func indexBackfillProgress(now: Instant) -> [IndexBackfillFraction] {
        self.context.catalog.indexBackfillProgress { partition in
            guard let group = self.context.groups[partition: partition],
                group.isActiveLeader(self.context.turn.peers, now: now)
            else {
                return []
            }
            return group.indexProgress
        }
    }

    /// The groups that a replica here leads, the catalog among them.
    public var groupsLed: [PartitionID] {
        self.context.groups.slots.compactMap { group in group?.isLeader == true ? group?.id : nil }
    }

    public func transactionReport(now: Instant) -> TransactionReport {
        var held: [TransactionReport.StuckIntents] = []
        for case let group? in self.context.groups.partitions {
            // A transaction whose home is this partition waits for no other.
            for transaction in group.abandonedTransactions(now: now)
            where transaction.home != group.id {
                let names = (
                    self.raftGroupName(of: group.id), self.raftGroupName(of: transaction.home)
                )
                let age = transaction.since > now ? nil : now.since(transaction.since)
                let known = held.firstIndex { ($0.partition, $0.waitsFor) == names }
                let position = known ?? held.count
                if known == nil {
                    held.append(.init(partition: names.0, waitsFor: names.1, items: 0, age: age))
                }
                held[position].items += transaction.keyCount
                held[position].age = age.flatMap { age in held[position].age.map { max($0, age) } }
            }
        }
        return TransactionReport(
            self.context.requests.transactions,
            self.context.turn.arrivals,
            held,
            self.context.catalog
        )
    }

    public func inboundLag(lastSeconds seconds: Int, now: Instant) -> [InboundLag] {
        self.context.turn.inboundLag.entries.compactMap { entry in
            // A region that has left the table has no lag.
            guard let table = self.context.catalog.table(entry.table),
                table.global?[entry.source] != nil
            else { return nil }
            return InboundLag(
                table: table.name,
                source: entry.source,
                histogram: entry.meter.lags.mergedHistogram(lastSeconds: seconds, now: now),
                untilSent: entry.meter.untilSent.mergedHistogram(lastSeconds: seconds, now: now)
            )
        }
    }

    public func outboundLag(now: Instant) -> [OutboundLag] {
        var found: [OutboundLag] = []
        for case let group? in self.context.groups.partitions {
            let backlogs = group.backlogs
            guard !backlogs.isEmpty, let table = self.context.catalog.table(group.tableOrIndex)
            else { continue }
            for backlog in backlogs {
                let known = found.firstIndex {
                    $0.table == table.name && $0.destination == backlog.region
                }
                let position = known ?? found.count
                if known == nil {
                    found.append(.init(table: table.name, destination: backlog.region))
                }
                found[position].backlogChanges += backlog.changes
                found[position].backlogBytes += backlog.bytes
                let age = backlog.oldest.map(now.since) ?? 0
                found[position].watermarkAge = max(found[position].watermarkAge, age)
            }
        }
        return found
    }

    /// Returns the digests of a table's local replicas, or nil for an unknown table.
    ///
    /// With `now`, a replica counts as leader only if it has contact with a majority, because an
    /// isolated leader may be stale.
    public func partitionDigests(of name: String, now: Instant? = nil) -> [PartitionDigest]? {
        guard let table = self.context.catalog.table(named: name) else { return nil }
        var found: [PartitionDigest] = []
        for (position, partition) in self.context.catalog.partitions(of: table.id).enumerated() {
            guard let group = self.context.groups[partition: partition.id] else { continue }
            let local = group.partition
            found.append(
                PartitionDigest(
                    id: partition.id,
                    range: partition.range,
                    position: position,
                    // A closed parent lacks the writes that its children have accepted.
                    isLeader: group.ownsKeys
                        && now.map { group.isActiveLeader(self.context.turn.peers, now: $0) }
                            ?? group.isReadyLeader,
                    total: local.digest.total,
                    buckets: local.digest.buckets.enumerated().compactMap { bucket, sum in
                        let tokens = local.digest.tokenRange(ofBucket: bucket)
                        return KeyRange(first: tokens.lowerBound, last: tokens.upperBound)
                            .intersection(partition.range).map { ($0.start, sum) }
                    },
                    items: local.itemCount,
                    bytes: local.sizeBytes
                )
            )
        }
        return found
    }

    /// Returns the first keys of a range and the boundary at which to resume.
    ///
    /// The result is nil unless this node leads the partition and the partition still owns the
    /// range.
    public func itemDigests(
        in range: KeyRange,
        of id: PartitionID
    ) throws(StoreError) -> (keys: [ItemDigestEntry], next: KeyBoundary?)? {
        guard
            let table = self.context.catalog.map.table(of: id).flatMap({
                self.context.catalog.table($0)
            }),
            let group = self.context.groups[partition: id], group.isReadyLeader, group.ownsKeys,
            group.partition.range.covers(range)
        else { return nil }
        let slice = try group.partition.digestEntries(of: range, self.context.turn.store)
        let keys = slice.entries.map { entry in
            ItemDigestEntry(
                key: entry.key.keyOnlyItem(schema: table.schema),
                timestamp: entry.timestamp,
                hash: entry.hash,
                isDeleted: entry.isTombstone
            )
        }
        return (keys, slice.next.map { KeyBoundary(key: $0.bytes + [0]) })
    }

    /// Reads a stored record without consuming capacity or updating metrics.
    ///
    /// The outer optional is nil unless this node leads the partition and can read it.
    public func readStoredRecord(at key: Item, of name: String, now: Instant) -> ItemRecord?? {
        guard let table = self.context.catalog.servingTableLayout(named: name),
            let key = try? ItemKey(table.schema, keyAttributes: key),
            let placed = self.context.catalog.map.partition(of: table.id, holding: key.bytes),
            let group = self.context.groups[partition: placed.id], group.ownsKeys,
            group.isActiveLeader(self.context.turn.peers, now: now)
        else { return nil }
        do throws(StoreError) {
            return .some(try group.partition.readStoredRecord(key, from: self.context.turn.store))
        } catch {
            return nil
        }
    }

    /// Returns a partition's conflicts after `number`, oldest first, or nil if it is not led here.
    public func conflicts(
        of id: PartitionID,
        after number: UInt64,
        max limit: Int
    ) throws(StoreError) -> [ConflictLedgerEntry]? {
        guard let group = self.context.groups[partition: id], group.isReadyLeader else {
            return nil
        }
        let partition = group.partition
        return try partition.readConflicts(after: number, max: limit, from: self.context.turn.store)
            .map { entry in
                ConflictLedgerEntry(
                    number: entry.number,
                    record: entry.record,
                    key: ItemKey(trusted: entry.record.key).keyOnlyItem(
                        schema: partition.descriptor.schema
                    )
                )
            }
    }
}
