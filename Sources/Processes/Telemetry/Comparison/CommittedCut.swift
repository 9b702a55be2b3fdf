import ControlAPI

/// What the regions of some tables had committed at one moment, and what of it is still to arrive.
///
/// Under load a backlog is never empty; what was in it at a given moment is gone soon. To a region
/// that has left its table since, nothing is on its way any more.
public struct CommittedCut: Sendable {
    /// From a partition in one region to another region.
    public struct Way: Equatable, Sendable {
        public var table: String
        /// The partition's position in the table; nil when it is retired.
        public var position: Int?
        public var source: String
        public var destination: String
        /// How many changes of the cut are not known to have arrived.
        public var missing: UInt64

        var message: SupervisorAPI.Diff.Missing {
            let place = self.position.map { $0 + 1 }
            return .init {
                ($0.table, $0.partition, $0.changes) = (self.table, place, self.missing)
                ($0.source, $0.destination) = (self.source, self.destination)
            }
        }
    }

    private struct Commitment {
        var way: Way
        /// A later table of the name has others.
        var sender: UInt64
        var committed: UInt64
    }

    private var commitments: [Commitment] = []

    /// The cut of now, between the regions that can be compared.
    public init(_ tables: [LinkedTable], _ census: ChangeCensus) {
        for table in tables {
            for source in table.present {
                for destination in table.present where destination != source {
                    self.add(table, from: source, to: destination, census)
                }
            }
        }
    }

    private mutating func add(
        _ table: LinkedTable,
        from source: String,
        to destination: String,
        _ census: ChangeCensus
    ) {
        guard let account = census.account(source) else { return }
        for sender in account.senders(of: table.name) {
            guard let committed = account.partitions[sender.id]?.changes else { continue }
            let way = Way(
                table: table.name,
                source: source,
                destination: destination,
                missing: committed
            )
            self.commitments.append(Commitment(way: way, sender: sender.id, committed: committed))
        }
    }

    /// The ways on which something of the cut is still to arrive.
    public func missing(_ census: ChangeCensus) -> [Way] {
        self.commitments.compactMap { Self.missing($0, census) }
    }

    /// Less what the source's leader knows to have arrived, or the destination has without a
    /// receipt.
    ///
    /// Nil also when the regions do not have the table as one any more, and when the partition is
    /// gone: a retired one goes only when all has arrived.
    private static func missing(_ commitment: Commitment, _ census: ChangeCensus) -> Way? {
        var way = commitment.way
        guard let source = census.account(way.source),
            let destination = census.account(way.destination),
            case let route = ChangeRoute(source: source, destination: destination),
            route.areLinked(in: way.table), destination.tables[way.table] != nil,
            case let senders = source.senders(of: way.table),
            let position = senders.firstIndex(where: { $0.id == commitment.sender })
        else { return nil }
        let sender = senders[position]
        if sender.isRetired, route.backlog(of: sender, in: way.table, 0) == .none { return nil }
        let known = source.partitions[sender.id]?.lead?.way(to: way.destination)
        let held = route.arrived(of: sender, in: way.table)
        let arrived = max(known?.acknowledged ?? 0, held?.lowerBound ?? 0)
        guard arrived < commitment.committed else { return nil }
        way.position = sender.isRetired ? nil : position
        way.missing = commitment.committed - arrived
        return way
    }
}
