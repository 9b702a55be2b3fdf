import Catalog
import PartitionStore
import Placement
import Primitives
import Raft
import RaftGroups

/// The pending changes that an operator lets through their pauses.
public enum DeliverySelection: Sendable {
    /// An ID that is not pending in a partition which the node leads is ignored.
    case ids([String])
    case all(ChangeFilter)
}

public enum DeliveryError: Error, Equatable, Sendable {
    /// Nothing was delivered.
    case rejected(String)
    /// The changes were released, and may still arrive.
    case unconfirmed(String)
}

/// A delivery that waits for its destinations.
struct Delivery {
    struct Part {
        let feed: WaitingChange.Feed
        /// The changes that have not arrived.
        var changes: [LoggedChange] = []
        /// The log entry that records the completed delivery for later leaders.
        var recordedAt: UInt64?
    }

    let number: UInt64
    let changes: [WaitingChange]
    let deadline: Instant
    var parts: [Part] = []
}

extension Node {
    mutating func deliver(_ selection: DeliverySelection, as number: UInt64) {
        do throws(DeliveryError) {
            guard self.requests.deliveries.count < NodeLimits.deliveriesMax else {
                throw .rejected("\(NodeLimits.deliveriesMax) deliveries are in progress; try again")
            }
            let changes = try self.changes(selection)
            let deadline = self.turn.now + NodeLimits.deliveryTimeout
            var delivery = Delivery(number: number, changes: changes, deadline: deadline)
            for waiting in changes {
                let known = delivery.parts.firstIndex { $0.feed == waiting.feed }
                if known == nil { delivery.parts.append(.init(feed: waiting.feed)) }
                delivery.parts[known ?? delivery.parts.count - 1].changes.append(waiting.change)
            }
            self.requests.deliveries.append(delivery)
        } catch {
            self.outbox.add(.delivered(number, .failure(error)))
        }
    }

    // MARK: Selection

    private mutating func changes(_ selection: DeliverySelection) throws(DeliveryError)
        -> [WaitingChange]
    {
        let outcome: Result<[WaitingChange], DeliveryError>
        do throws(StoreError) {
            switch selection {
            case .ids(let ids): outcome = try self.changes(named: ids)
            case .all(let filter): outcome = try self.changes(matching: filter)
            }
        } catch {
            self.turn.failure = error
            throw .rejected("cannot read the log: \(error.message)")
        }
        return try outcome.get()
    }

    private static let tooMany = DeliveryError.rejected(
        "one delivery can have at most \(NodeLimits.deliveredChangesMax) changes and "
            + "\(NodeLimits.pendingBytes >> 20) MB per node; select fewer, or heal the pause"
    )

    private func changes(matching filter: ChangeFilter) throws(StoreError) -> Result<
        [WaitingChange], DeliveryError
    > {
        let list = try self.pendingChanges(
            filter,
            limit: NodeLimits.deliveredChangesMax,
            now: self.turn.now
        )
        guard !list.more else { return .failure(Self.tooMany) }
        if let table = list.leaderless {
            return .failure(.rejected("table \(table) has a partition without a leader; try again"))
        }
        // Only an index or a stream of such a table can be paused, and the filter may name one.
        guard list.changes.isEmpty,
            let table = filter.table.flatMap({ self.catalog.table(named: $0) }),
            table.isStrong
        else { return .success(list.changes) }
        let hasLocalPause =
            self.turn.pauses.streams.contains(table.name)
            || self.turn.pauses.indexes.contains { $0.table == table.name }
        guard filter.destination.map(self.settings.layout.regions.contains) ?? !hasLocalPause else {
            return .success([])
        }
        return .failure(
            .rejected(
                "table \(table.name) uses multi-Region strong consistency: a write is acknowledged "
                    + "only after it is replicated, so there is nothing to deliver"
            )
        )
    }

    private func changes(named ids: [String]) throws(StoreError) -> Result<
        [WaitingChange], DeliveryError
    > {
        var (changes, chosen) = ([WaitingChange](), Set<String>())
        var budget = NodeLimits.pendingBytes
        for id in ids where !chosen.contains(id) {
            let entry = try self.pendingChanges(inEntryOf: id, budget: &budget)
            guard budget > 0 else { return .failure(Self.tooMany) }
            guard let named = entry.first(where: { $0.id == id }) else { continue }
            if named.kind != .replication,
                let blocker = try self.blocker(of: named, after: chosen, budget: &budget)
            {
                return .failure(.rejected("\(id) cannot overtake \(blocker)"))
            }
            // An index applies the changes of one log entry together.
            for change in named.kind == .index ? entry.filter({ $0.feed == named.feed }) : [named] {
                changes.append(change)
                chosen.insert(change.id)
            }
        }
        return .success(changes)
    }

    /// Describes the earlier change that an index or stream must get first, if there is one.
    private func blocker(of named: WaitingChange, after chosen: Set<String>, budget: inout Int)
        throws(StoreError) -> String?
    {
        guard let group = self.groups[partition: named.feed.partition] else { return nil }
        if named.kind == .index, group.lineage.awaitsIndexes {
            return "the changes from before its partition was split or merged; deliver those first"
        }
        let (destination, position) = (named.feed.destination, named.change.position)
        let bound = named.kind == .index ? StreamPosition(entry: position.entry) : position
        let earlier = try group.pendingChanges(
            for: destination,
            in: 0...position.entry,
            limit: chosen.count + 1,
            budget: &budget
        )
        return earlier.changes.filter { $0.position < bound }
            .map { self.makeWaitingChange($0, in: group, for: destination).id }
            .first { !chosen.contains($0) }
            .map {
                "\($0): an index or a stream gets each partition's changes in order; "
                    + "deliver that one first"
            }
    }

    // MARK: Progress

    /// Releases the changes of all deliveries, and reports those that have ended.
    mutating func advanceDeliveries() {
        for var delivery in exchange(&self.requests.deliveries, with: []) {
            do throws(DeliveryError) {
                var open: [Delivery.Part] = []
                for var part in delivery.parts {
                    let hasArrived = try self.advance(&part, of: delivery)
                    if !hasArrived { open.append(part) }
                }
                delivery.parts = open
                if open.isEmpty {
                    self.outbox.add(.delivered(delivery.number, .success(delivery.changes)))
                } else {
                    self.requests.deliveries.append(delivery)
                }
            } catch {
                self.outbox.add(.delivered(delivery.number, .failure(error)))
            }
        }
        self.triggers.step(self.catalog, self.groups, &self.turn, &self.outbox)
    }

    /// Returns whether the destination has applied the part's changes.
    private mutating func advance(_ part: inout Delivery.Part, of delivery: Delivery)
        throws(DeliveryError) -> Bool
    {
        let group = self.groups[partition: part.feed.partition].flatMap { $0.isReadyLeader ? $0 : nil }
        let (feed, isLate) = (part.feed, delivery.deadline <= self.turn.now)
        if let entry = part.recordedAt {
            return isLate || group.map { $0.applied.value >= entry } != false
        }
        func failure(_ reason: String, _ advice: String) -> DeliveryError {
            let first = delivery.changes.first { $0.feed == feed }
            return .unconfirmed(
                "\(first?.destination ?? "") did not confirm the changes of table "
                    + "\(first?.table ?? "") \(reason); they may still arrive; \(advice)"
            )
        }
        guard let group else { throw failure("before their leader changed", "list them again") }
        part.changes.removeAll { group.isPending($0, for: feed.destination) == false }
        guard let first = part.changes.first else {
            group.recordProgress(&self.turn)
            part.recordedAt = group.lastProposed
            return group.applied.value >= group.lastProposed
        }
        guard group.isPending(first, for: feed.destination) != nil else {
            throw failure("before it was removed or rebuilt", "list them again")
        }
        guard !isLate else {
            let seconds = NodeLimits.deliveryTimeout / .seconds(1)
            throw failure("within \(seconds) s", "check that no other fault blocks it")
        }
        group.release(part.changes, to: feed.destination, &self.turn)
        // A stream has its records as soon as they are released.
        guard feed.destination == .stream, group.isPending(first, for: .stream) == false else {
            return false
        }
        return try self.advance(&part, of: delivery)
    }
}
