import DynamoAPI
public import Placement
public import Primitives

/// Splits and merges, as the catalog's log carries them out.
extension Catalog {
    /// What a command did to the groups of a table or index.
    public struct LineageChange: Equatable, Sendable {
        public var home: TableID
        public var founded: [PartitionID] = []
        public var dropped: [PartitionID] = []
    }

    /// Nil when it can begin.
    public func refusal(of reshaping: Reshaping) -> ReshapingRefusal? {
        do throws(ReshapingRefusal) {
            _ = try self.ranges(after: reshaping)
            return nil
        } catch {
            return error
        }
    }

    /// Whether the keys that led to a partition of a table lead to others by now.
    public func isSucceeded(_ id: PartitionID, in table: TableID) -> Bool {
        !self.map.serves(id) && self.map.partitions(of: table) != nil
    }

    public func ancestors(of id: PartitionID) -> [RetiredPartition] {
        guard !self.lineage.retired.isEmpty, let home = self.home(of: id),
            let partition = self.place(of: id)
        else { return [] }
        return self.lineage.ancestors(of: id, partition.range, in: home)
    }

    /// The partitions that have taken writes of a table, and may have to tell somebody of them.
    public func writers(of table: TableID) -> [PlacedPartition] {
        self.groups(of: table).filter { !self.lineage.isFilled($0.id) }
    }

    /// The partitions that a table or index was placed with.
    public func firstPlaced(of home: TableID) -> ClosedRange<PartitionID> {
        let first = self.map.firstPlaced(of: home) ?? self.sealed.map.firstPlaced(of: home)
        let count = (self.streamedTable(home) ?? self.index(home)?.table)?.partitionCount
        guard let first, let count else { preconditionFailure("a table that is not placed") }
        return first...PartitionID(first.number + UInt64(count) - 1)
    }

    // MARK: Commands

    /// A command that comes late, or twice, does nothing.
    mutating func apply(_ command: LineageCommand) -> LineageChange? {
        switch command {
        case .begin(let reshaping, let cause, let time): return self.begin(reshaping, cause, time)
        case .drain(let id): return self.advance(id, from: .filling, to: .draining)
        case .close(let id): return self.advance(id, from: .draining, to: .closing)
        case .finish(let id, let time):
            return self.place(ofSuccession: id, in: .closing).map { self.finish($0, at: time) }
        case .abandon(let id, let time):
            let place = self.lineage.underWay.firstIndex { $0.id == id && $0.phase != .closing }
            return place.map { self.abandon($0, at: time) }
        case .discharge(let id, let discharge): return self.discharge(id, discharge)
        case .forget(let id):
            guard let retired = self.lineage.retirement(of: id) else { return nil }
            self.lineage.retired.removeAll { $0.id == id }
            self.map.removeAside(id)
            self.sealed.map.removeAside(id)
            return LineageChange(home: retired.home, dropped: [id])
        }
    }

    /// The table is deleted: heirs have not taken a write, so nothing of them is needed.
    ///
    /// - Returns: the partitions that are gone.
    mutating func abandonSuccessions(of home: TableID, at time: WallTime) -> [PartitionID] {
        var dropped: [PartitionID] = []
        while let place = self.lineage.underWay.firstIndex(where: { $0.home == home }) {
            dropped += self.abandon(place, at: time).dropped
        }
        return dropped
    }

    private func place(ofSuccession id: PartitionID, in phase: Succession.Phase) -> Int? {
        self.lineage.underWay.firstIndex { $0.id == id && $0.phase == phase }
    }

    private mutating func advance(_ id: PartitionID, from: Succession.Phase, to: Succession.Phase)
        -> LineageChange?
    {
        guard let place = self.place(ofSuccession: id, in: from),
            self.isSettled(self.lineage.underWay[place].home)
        else { return nil }
        self.lineage.underWay[place].phase = to
        return LineageChange(home: self.lineage.underWay[place].home)
    }

    private mutating func begin(_ reshaping: Reshaping, _ cause: Succession.Cause, _ time: WallTime)
        -> LineageChange?
    {
        guard let (home, ranges) = try? self.ranges(after: reshaping) else { return nil }
        let parents = reshaping.parents.compactMap { self.map.partition($0) }
        let generation = parents.reduce(0) { max($0, $1.generation) }
        let heirs = self.addHeirs(of: home, ranges, generation: min(generation, .max - 1) + 1)
        let halves = ranges.count > 1 ? ranges : parents.map(\.range)
        self.lineage.underWay.append(
            Succession(
                home: home,
                parents: reshaping.parents,
                heirs: heirs,
                range: halves[0].joined(with: halves[1])!,
                boundary: halves[1].start,
                cause: cause,
                beganAt: time
            )
        )
        return LineageChange(home: home, founded: heirs)
    }

    private mutating func finish(_ place: Int, at time: WallTime) -> LineageChange {
        let succession = self.lineage.end(place, as: .done, at: time)
        self.map.succeed(succession.parents, by: succession.heirs)
        for parent in succession.parents.compactMap({ self.map.partition($0) }) {
            self.lineage.retired.append(
                RetiredPartition(
                    id: parent.id,
                    home: succession.home,
                    range: parent.range,
                    retiredAt: time
                )
            )
        }
        return LineageChange(home: succession.home)
    }

    private mutating func abandon(_ place: Int, at time: WallTime) -> LineageChange {
        let succession = self.lineage.end(place, as: .abandoned, at: time)
        for heir in succession.heirs { self.map.removeAside(heir) }
        return LineageChange(home: succession.home, dropped: succession.heirs)
    }

    private mutating func discharge(_ id: PartitionID, _ discharge: Discharge) -> LineageChange? {
        guard let place = self.lineage.retired.firstIndex(where: { $0.id == id }) else {
            return nil
        }
        self.lineage.retired[place] = self.discharged(self.lineage.retired[place], discharge)
        return LineageChange(home: self.lineage.retired[place].home)
    }

    /// What is done stays done; triggers that are gone are not kept.
    public func discharged(_ retired: RetiredPartition, _ discharge: Discharge) -> RetiredPartition
    {
        var next = retired
        if discharge.indexes { next.owesIndexes = false }
        if discharge.regions { next.owesRegions = false }
        let triggers = self.streamedTable(retired.home)?.streamReaders.map(\.number) ?? []
        next.triggersDone = triggers.filter {
            retired.triggersDone.contains($0) || discharge.triggers.contains($0)
        }
        return next
    }

    // MARK: What is refused

    /// The table or index, and the ranges of the heirs.
    private func ranges(after reshaping: Reshaping) throws(ReshapingRefusal) -> (
        TableID, [KeyRange]
    ) {
        let parents = reshaping.parents.filter(self.map.serves).compactMap(self.map.partition)
        guard parents.count == reshaping.parents.count,
            let home = self.map.table(of: parents[0].id)
        else { throw .unknown }
        guard self.isSettled(home) else { throw .unsettled }
        guard self.table(home)?.isStrong != true else { throw .strong }
        guard parents.allSatisfy({ self.lineage.succession(of: $0.id) == nil }) else {
            throw .underWay
        }
        let ranges: [KeyRange]
        switch reshaping {
        case .split(_, let boundary):
            guard let halves = parents[0].range.split(at: boundary),
                boundary.rest.count <= KeyBoundary.restBytesMax
            else { throw .outside }
            guard boundary.rest.isEmpty || self.table(home)?.options.locals.isEmpty != false else {
                throw .localIndex
            }
            let growing = self.lineage.underWay.count { $0.home == home && !$0.isMerge }
            guard self.partitions(of: home).count + growing < PlacementLimits.partitionsPerTableMax
            else { throw .partitions }
            ranges = [halves.lower, halves.upper]
        case .merge(_, let upper):
            guard self.map.table(of: upper) == home,
                let joined = parents[0].range.joined(with: parents[1].range)
            else { throw .apart }
            ranges = [joined]
        }
        guard self.lineage.retired.count(where: { $0.home == home }) < Lineage.retiredMax else {
            throw .retired
        }
        guard self.lineage.underWay.count < Lineage.underWayMax else { throw .busy }
        return (home, ranges)
    }

    /// Whether a table or index serves, and is neither being made nor deleted.
    func isSettled(_ home: TableID) -> Bool {
        let index = self.index(home)
        guard let table = index?.table ?? self.table(home) else { return false }
        return table.serves(in: self.region) && !table.isBeingMade(in: self.region)
            && index?.index.status != .creating && index?.index.status != .deleting
    }

    func checkLineage(_ broken: inout BrokenInvariants) {
        let named = self.lineage.underWay.flatMap(\.heirs) + self.lineage.retired.map(\.id)
        let aside = (self.map.tables + self.sealed.map.tables).flatMap(\.aside).map(\.id)
        broken.expect(named.sorted() == aside.sorted(), "groups that neither serve nor are named")
        for parent in self.lineage.underWay.flatMap(\.parents) {
            broken.expect(self.map.serves(parent), "parent \(parent.number) does not serve")
        }
    }
}
