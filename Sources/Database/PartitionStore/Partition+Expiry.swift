public import DataModel
public import GlobalReplication
import Primitives

/// When items expire: `TimeToLiveSpecification` and the second it is.
public struct Expiry: Sendable {
    /// Values further back are taken for a mistake and let be (DG/TTL: five years).
    private static let ageMax = 5 * 366 * 86_400

    public let attribute: [UInt8]
    private let latest: DecimalNumber
    private let earliest: DecimalNumber
    /// Of items that another region wrote last: that region comes first.
    private let latestOfOthers: DecimalNumber
    /// An item whose timestamp is later than this is kept, even if it has expired.
    public var writtenUntil = UInt64.max

    /// What is due at a second since 1970, and `grace` seconds later where another region wrote
    /// last.
    public init(attribute: [UInt8], now: Int, grace: Int) {
        self.attribute = attribute
        self.latest = DecimalNumber(now)
        self.latestOfOthers = DecimalNumber(now - grace)
        self.earliest = DecimalNumber(now - Self.ageMax)
    }

    func isDue(_ record: ItemRecord, in region: RegionID) -> Bool {
        guard let value = record.item?[self.attribute], value.type == .number,
            case .number(let second) = value.unpacked()
        else { return false }
        let latest = record.stamp.region == region ? self.latest : self.latestOfOthers
        return second <= latest && second >= self.earliest && record.stamp.time <= self.writtenUntil
    }
}

/// The deletion of an item that has expired, decided.
public struct ExpiredDeletion: Equatable, Sendable {
    public var proposal: Proposal
    public var stamp: Stamp
    /// The item that was found expired.
    public var item: Item?
}

extension Partition {
    /// Looks for stored items that have expired, in bounded work.
    ///
    /// - Returns: their keys, and where to continue, nil at the end.
    /// - Throws: what the store answered.
    public func expiredKeys(
        _ expiry: Expiry,
        after: ItemKey?,
        recordsMax: Int = 256,
        _ store: any Store
    ) throws(StoreError) -> (keys: [ItemKey], next: ItemKey?) {
        var keys: [ItemKey] = []
        let next = try self.eachRecord(after: after, recordsMax: recordsMax, store) { key, record in
            if expiry.isDue(record, in: self.region) { keys.append(key) }
            return true
        }
        return (keys, next)
    }

    /// Decides the deletion of an item that was found expired, if its latest version still is.
    ///
    /// - Throws: what the store answered.
    public func evaluate(
        expired key: ItemKey,
        _ expiry: Expiry,
        _ clocks: inout Clocks,
        _ store: any Store
    ) throws(WriteError) -> ExpiredDeletion? {
        let latest: ItemRecord?
        do throws(StoreError) {
            latest =
                self.bug == .expiryOfRenewed
                ? try self.storedRecord(key, store) : try self.latest(key, store).record
        } catch {
            throw .store(error)
        }
        guard let latest, expiry.isDue(latest, in: self.region) else { return nil }
        var deletion = WriteRequest(put: nil, at: key)
        deletion.isExpiry = true
        let decided = try self.evaluate(deletion, &clocks, store)
        // By raw clocks it may lose to the item, and would be one more conflict at every sweep.
        guard case .proposal(let proposal, let outcome) = decided, let stamp = outcome.stamp,
            !outcome.isLost
        else { return nil }
        return ExpiredDeletion(proposal: proposal, stamp: stamp, item: latest.item)
    }
}
