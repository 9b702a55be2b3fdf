import Catalog
import PartitionStore
import Placement
import Primitives

/// What leaders do about transactions that nobody coordinates any more; no client waits for it.
///
/// Marks that grow old are looked into: their home partition says what was decided, or decides now
/// that the transaction does not happen. And what was committed is remembered until no partition
/// has marks of it.
struct TransactionUpkeep {
    enum Errand: Equatable {
        /// `partition` has old marks of transactions that another one decides on.
        case recover(from: PartitionID, in: PartitionID)
        case forget([TransactionID])
    }

    private struct Part {
        let partition: PartitionID
        let work: TransactionWork
        var state = PartState.stalled
    }

    /// Transactions that are looked into at once.
    static let transactionsMax = 256

    let errand: Errand
    /// Where records are to be forgotten once others have done their part.
    private var home: PartitionID?
    /// Whoever finds the same again begins anew.
    private let deadline: Instant
    private var parts: [Part]
    private(set) var isOver = false

    /// Looks into marks in a partition, of transactions with the same home.
    init(
        recovering ids: [TransactionID],
        from home: PartitionID,
        in partition: PartitionID,
        deadline: Instant,
        _ bug: Bug?
    ) {
        self.errand = .recover(from: home, in: partition)
        self.deadline = deadline
        self.parts = [Part(partition: home, work: .settle(ids))]
        if bug == .recoveryDecides {
            let decided = ids.map { DecidedTransaction($0, isCommitted: false) }
            self.parts = [Part(partition: partition, work: .carryOut(decided))]
        }
    }

    /// Makes sure that committed transactions have no marks left in other partitions.
    init(
        forgetting committed: [(id: TransactionID, decision: TransactionDecision)],
        at home: PartitionID,
        deadline: Instant
    ) {
        self.errand = .forget(committed.map(\.id))
        self.deadline = deadline
        self.home = home
        self.parts = Set(committed.flatMap(\.decision.others)).sorted().map { partition in
            let own = committed.filter { $0.decision.others.contains(partition) }
            let decided = own.map {
                DecidedTransaction($0.id, isCommitted: true, at: $0.decision.at.wall)
            }
            return Part(partition: partition, work: .carryOut(decided))
        }
    }

    var isStalled: Bool { self.parts.contains { $0.state == .stalled } }

    mutating func next(_ catalog: Catalog, now: Instant) -> [Coordinator.Work] {
        guard now < self.deadline else {
            self.isOver = true
            return []
        }
        var work: [Coordinator.Work] = []
        for place in self.parts.indices where self.parts[place].state == .stalled {
            let id = self.parts[place].partition
            guard let partition = catalog.map.partition(id) else {
                // This copy of the catalog may be too old to know it. Else its table is gone, and
                // with it what was decided there.
                guard id < catalog.map.nextPartition else { continue }
                if case .recover(_, let partition) = self.errand, partition != id,
                    case .settle = self.parts[place].work
                {
                    // Whoever has marks decides, and remembers it: a coordinator that knows of
                    // another decision must not take this part for done.
                    self.parts[place] = Part(partition: partition, work: self.parts[place].work)
                    return self.next(catalog, now: now)
                }
                self.parts[place].state = .done
                continue
            }
            let asked = PartitionWork.transaction(self.parts[place].work)
            work.append(.init(place, partition, asked, until: self.deadline))
        }
        if work.isEmpty, self.moveOn() { return self.next(catalog, now: now) }
        return work
    }

    mutating func sent(_ part: Int) { self.parts[part].state = .waiting }

    /// - Returns: whether there is more to be sent.
    mutating func take(_ result: WorkResult, of part: Int) -> Bool {
        switch result {
        case .transaction(.settled(let decided)):
            self.parts[part].state = .done
            // Who decided has done its own part.
            if case .recover(_, let partition) = self.errand,
                self.parts[part].partition != partition
            {
                self.parts = [Part(partition: partition, work: .carryOut(decided))]
                return true
            }
        case .transaction(.done): self.parts[part].state = .done
        default:
            self.parts[part].state = .stalled
            return false
        }
        return self.moveOn()
    }

    /// - Returns: whether there is another step.
    private mutating func moveOn() -> Bool {
        guard !self.isOver, self.parts.allSatisfy({ $0.state == .done }) else { return false }
        guard case .forget(let ids) = self.errand, let home = self.home else {
            self.isOver = true
            return false
        }
        self.home = nil
        self.parts = [Part(partition: home, work: .forget(ids))]
        return true
    }
}
