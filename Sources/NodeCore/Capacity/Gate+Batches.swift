import Catalog
import DataModel
import Groups
import Placement
import Primitives
import Service
import Tables
import Throttling

/// The parts of batches and scans, as far as there is capacity for them.
///
/// The units are those that the whole request's `ConsumedCapacity` tells.
extension Node {
    /// Reads keys until one is refused; whoever asked comes back for the rest.
    mutating func meteredRead(_ keys: [[UInt8]], isConsistent: Bool, _ group: GroupReplica)
        -> WorkResult
    {
        let wanted = keys.map { ItemKey(trusted: $0) }
        if let refusal = self.refusal(.read, at: wanted.first, group) {
            return self.turnAway(wanted, refusal, group)
        }
        let result = self.read(keys, group)
        guard case .items(let items) = result else { return result }
        for (place, (key, item)) in zip(wanted, items).enumerated() {
            if place > 0, self.refusal(.read, at: key, group) != nil {
                return .items(Array(items[..<place]))
            }
            let bytes = item.map { Item(trusted: $0).size } ?? 0
            let halfUnits = Capacity.readHalfUnits(bytes: bytes, isConsistent: isConsistent)
            self.charge(.read, halfUnits: halfUnits, at: key, group)
        }
        return result
    }

    /// A page is rounded up once, so each partition is charged what it adds to it.
    mutating func meteredPage(_ range: ScanRange, isConsistent: Bool, _ group: GroupReplica)
        -> WorkResult
    {
        if let refusal = self.refusal(.read, at: nil, group) {
            return self.turnAway([nil], refusal, group)
        }
        let result = self.page(range, group)
        guard case .page(_, _, let bytes) = result, bytes > 0 else { return result }
        let halfUnits = {
            $0 > 0 ? Capacity.readHalfUnits(bytes: $0, isConsistent: isConsistent) : 0
        }
        let before = max(0, NodeLimits.pageBytes - range.bytesMax)
        let added = halfUnits(before + bytes) - halfUnits(before)
        if added > 0 { self.charge(.read, halfUnits: added, at: nil, group) }
        return result
    }

    /// Writes until the capacity is used up; the rest is unprocessed.
    mutating func meteredWrite(_ writes: [RecordWrite], isCounted: Bool, _ group: GroupReplica)
        -> WorkReply
    {
        let keys = writes.map { ItemKey(trusted: $0.key) }
        let first = self.firstRefusal(.write, among: keys, group)
        if let first, first.place == 0 {
            return WorkReply(self.turnAway(keys, first.refusal, group))
        }
        let (reply, costs) = group.write(
            writes.prefix(first?.place ?? .max),
            unitsMax: (try? self.writeUnitsLeft(at: keys.first, group, for: .client)) ?? 1,
            isCounted: isCounted,
            &self.turn
        )
        for (key, cost) in zip(keys, costs) {
            self.chargeWrite(halfUnits: 2 * cost.units, cost.indexes, at: key, group)
        }
        let rest = Array(keys.dropFirst(costs.count))
        if !costs.isEmpty, let next = self.firstRefusal(.write, among: rest, group) {
            for key in rest { self.count(next.refusal, at: key, group) }
        }
        return reply
    }

    /// What an answer says that it took, and no partition was charged.
    mutating func chargeRest(of coordinator: Coordinator) {
        switch coordinator {
        case .scan(let scan):
            guard let halfUnits = scan.halfUnitsOfEmptyPage else { return }
            self.charge(.read, halfUnits: halfUnits, to: scan.view.home)
        case .transactWrite(let write): self.charge(write.bill)
        case .transactGet(let get): self.charge(get.bill)
        case .batchGet, .batchWrite, .stream, .upkeep: break
        }
    }

    mutating func firstRefusal(
        _ use: CapacityUse,
        among keys: [ItemKey],
        _ group: GroupReplica
    ) -> (place: Int, refusal: CapacityDesk.Refusal)? {
        guard self.capacity.scale != nil else { return nil }
        for (place, key) in keys.enumerated() {
            if let refusal = self.refusal(use, at: key, group) { return (place, refusal) }
        }
        return nil
    }

    mutating func turnAway(
        _ keys: [ItemKey?],
        _ refusal: CapacityDesk.Refusal,
        _ group: GroupReplica
    ) -> WorkResult {
        for key in keys { self.count(refusal, at: key, group) }
        return .throttled(refusal.throttle)
    }
}
