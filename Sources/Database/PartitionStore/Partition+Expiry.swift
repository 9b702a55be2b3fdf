public import DataModel
public import GlobalReplication
public import Primitives

/// Decides which items have expired at a given second under a table's TTL setting.
public struct ExpiryRule: Sendable {
    /// Expiry times older than this are ignored as mistakes (DG/TTL: five years).
    private static let ageMax = 5 * 366 * 86_400

    public let attribute: [UInt8]
    private let latest: DecimalNumber
    private let earliest: DecimalNumber
    /// The cutoff for the items that another region gets to delete first.
    private let latestOfOthers: DecimalNumber
    /// An item whose timestamp is later than this is kept, even if it has expired.
    public var writtenUntil = UInt64.max
    /// The regions among which items are divided, in an order that all of them share.
    ///
    /// If this is empty, the region that wrote an item last deletes it.
    public var deletingRegions: [RegionID] = []

    /// Creates the rule for the Unix time `now`; items last written elsewhere expire `grace`
    /// seconds later.
    public init(attribute: [UInt8], now: Int, grace: Int) {
        self.attribute = attribute
        self.latest = DecimalNumber(now)
        self.latestOfOthers = DecimalNumber(now - grace)
        self.earliest = DecimalNumber(now - Self.ageMax)
    }

    func isExpired(_ record: ItemRecord, in region: RegionID) -> Bool {
        guard let value = record.item?[self.attribute], value.type == .number,
            case .number(let second) = value.unpacked()
        else { return false }
        var deleting = record.timestamp.region
        if !self.deletingRegions.isEmpty {
            var random = SplitMix64(seed: record.timestamp.time)
            deleting =
                self.deletingRegions[Int(random.next(below: UInt64(self.deletingRegions.count)))]
        }
        let latest = deleting == region ? self.latest : self.latestOfOthers
        return second <= latest && second >= self.earliest
            && record.timestamp.time <= self.writtenUntil
    }
}

/// An evaluated TTL delete.
public struct TTLDeletion: Equatable, Sendable {
    public var proposal: PartitionLogProposal
    public var timestamp: HybridTimestamp
    /// The item that was found expired.
    public var item: Item?
}

extension Partition {
    /// Scans at most `recordsMax` records for expired items.
    ///
    /// - Returns: their keys, and the key to resume after, or nil at the end.
    public func expiredKeys(
        _ expiry: ExpiryRule,
        after: ItemKey?,
        recordsMax: Int = 256,
        _ store: any Store
    ) throws(StoreError) -> (keys: [ItemKey], next: ItemKey?) {
        var keys: [ItemKey] = []
        let next = try self.forEachRecord(after: after, recordsMax: recordsMax, store) {
            key,
            record in
            if expiry.isExpired(record, in: self.region) { keys.append(key) }
            return true
        }
        return (keys, next)
    }

    /// Evaluates a TTL delete, or returns nil if the latest version is no longer expired.
    public func evaluateTTLDelete(
        of key: ItemKey,
        rule expiry: ExpiryRule,
        clocks: inout NodeClocks,
        store: any Store
    ) throws(WriteError) -> TTLDeletion? {
        let latest: ItemRecord?
        do throws(StoreError) {
            latest =
                self.bug == .expiryOfRenewed
                ? try self.readStoredRecord(key, from: store)
                : try self.latestVersion(of: key, in: store).record
        } catch {
            throw .store(error)
        }
        guard let latest, expiry.isExpired(latest, in: self.region) else { return nil }
        var deletion = WriteRequest(put: nil, at: key)
        deletion.isExpiry = true
        let decided = try self.evaluateWrite(deletion, clocks: &clocks, store: store)
        // With wall-clock timestamps the delete may lose, and would log a conflict on every sweep.
        guard case .proposal(let proposal, let outcome) = decided,
            let timestamp = outcome.timestamp,
            !outcome.isLost
        else { return nil }
        return TTLDeletion(proposal: proposal, timestamp: timestamp, item: latest.item)
    }
}
