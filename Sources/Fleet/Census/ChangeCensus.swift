public import HTTP

/// What every node said last of the changes that it holds: who lacks what, whoever has died.
///
/// While a region's leaders answer, they count its backlog exactly. A region that fell silent was
/// heard of before, and the others know what they took in of it: the difference is the least that
/// is missing. What nobody ever heard of stays unknown.
public struct ChangeCensus: Sendable {
    /// The region of each node; nil of one that is gone.
    private var regions: [String?]
    private var voices: [NodeVoice?]
    /// Who answered when all were asked last.
    private var present: [Bool]
    private var askedAt: UInt64 = 0
    private(set) var accounts: [RegionAccount] = []

    public init(regions: [String?]) {
        self.regions = regions
        self.voices = regions.map { _ in nil }
        self.present = regions.map { _ in false }
        self.settle()
    }

    /// Takes in that nodes have come or gone; all keep their positions.
    mutating func follow(_ regions: [String?]) {
        let added = regions.dropFirst(self.regions.count)
        self.voices += added.map { _ in nil }
        self.present += added.map { _ in false }
        self.regions = regions
        self.settle()
    }

    /// Takes what all nodes answered to one question; nil where one did not.
    ///
    /// A round that was overtaken by a later one is passed over.
    public mutating func take(_ answers: [JSONValue?], askedAt: UInt64, heardAt: UInt64) {
        guard askedAt >= self.askedAt else { return }
        self.askedAt = askedAt
        for (node, answer) in answers.enumerated() {
            self.present[node] = answer != nil
            guard let answer else { continue }
            var voice = NodeVoice(answer, of: node, heardAt: heardAt)
            // Who lost his disk has forgotten which tables there are: they are there still.
            if let former = self.voices[node], former.catalogVersion > voice.catalogVersion {
                voice.catalogVersion = former.catalogVersion
                voice.tables = former.tables
                voice.triggers = former.triggers
            }
            self.voices[node] = voice
        }
        self.settle()
    }

    private mutating func settle() {
        var accounts: [RegionAccount] = []
        for case (let node, let region?) in self.regions.enumerated() {
            let place = accounts.firstIndex { $0.name == region } ?? accounts.count
            if place == accounts.count { accounts.append(RegionAccount(name: region)) }
            guard let voice = self.voices[node] else { continue }
            accounts[place].take(voice, isPresent: self.present[node])
        }
        self.accounts = accounts
    }

    func account(_ region: String) -> RegionAccount? { self.accounts.first { $0.name == region } }

    public func isPresent(_ region: String) -> Bool { self.account(region)?.isPresent ?? false }

    /// The tables that a region has, or had when it was last heard of.
    func tableNames(in region: String) -> [String] {
        self.account(region)?.tables.keys.sorted() ?? []
    }

    /// What a node said when all were asked last; nil when it did not answer.
    func presentVoice(of node: Int) -> NodeVoice? {
        self.present[node] ? self.voices[node] : nil
    }

    /// How triggers stand: what a node read that does not answer is not known.
    var triggers: TriggerCensus {
        var census = TriggerCensus()
        for account in self.accounts { census.take(known: account.triggers, of: account.name) }
        for node in self.regions.indices {
            census.take(readers: self.presentVoice(of: node)?.triggerReaders ?? [])
        }
        return census
    }

    // MARK: Questions

    /// The backlog of each global table from each of its regions to each other one.
    public func backlogs(now: UInt64) -> [LagReport.Route: Backlog] {
        var backlogs: [LagReport.Route: Backlog] = [:]
        for source in self.accounts {
            for destination in self.accounts where destination.name != source.name {
                let way = ChangeRoute(source: source, destination: destination)
                for (name, positions) in way.linkedTables {
                    let route = LagReport.Route(
                        table: name,
                        source: source.name,
                        destination: destination.name
                    )
                    backlogs[route] = .sum((0..<positions).map { way.backlog(name, $0, now) })
                }
            }
        }
        return backlogs
    }

    /// By region, what cannot be sent by now and is nowhere else.
    public func stranded(now: UInt64) -> [StrandedChanges] {
        self.accounts.compactMap { source in
            var stranded: [Backlog] = []
            var nearest: [String: [Backlog]] = [:]
            for destination in self.accounts where destination.name != source.name {
                let way = ChangeRoute(source: source, destination: destination)
                for (name, positions) in way.linkedTables {
                    let known = nearest[name] ?? []
                    nearest[name] = (0..<positions).map { position in
                        let backlog = way.backlog(name, position, now)
                        return position < known.count
                            ? Self.lesser(known[position], backlog) : backlog
                    }
                }
            }
            for (name, ways) in nearest {
                for (position, way) in ways.enumerated()
                where !source.leads(name, position) { stranded.append(way) }
            }
            let ownTables = source.isPresent ? [] : self.ownTables(of: source)
            guard !stranded.isEmpty || !ownTables.isEmpty else { return nil }
            return StrandedChanges(
                region: source.name,
                isPresent: source.isPresent,
                hasGlobalTables: !stranded.isEmpty,
                backlog: stranded.isEmpty ? .unheard(since: source.heardAt) : .sum(stranded),
                ownTables: ownTables
            )
        }
    }

    /// The tables that are known to be in one region alone.
    ///
    /// Also those that all others have left since: what came later is only there.
    private func ownTables(of source: RegionAccount) -> [String] {
        let others = self.accounts.filter { $0.name != source.name }
        return source.tables.filter { name, table in
            table.regions.keys.allSatisfy { $0 == source.name }
                || others.allSatisfy {
                    $0.tables[name] == nil
                        && !ChangeRoute(source: source, destination: $0).areLinked(in: name)
                }
        }.keys.sorted()
    }

    /// Who lacks less of a partition has the more of it; of whom nothing is known does not count.
    private static func lesser(_ one: Backlog, _ other: Backlog) -> Backlog {
        guard let left = one.changes.least, let right = other.changes.least else {
            return one.changes.least == nil ? other : one
        }
        return left <= right ? one : other
    }
}

/// The way of changes from one region to another.
struct ChangeRoute {
    let source: RegionAccount
    let destination: RegionAccount

    /// The tables that both regions have as one, with how many partitions.
    var linkedTables: [(name: String, positions: Int)] {
        self.witness.tables.compactMap { name, table in
            self.areLinked(in: name) ? (name, table.partitions.count) : nil
        }
    }

    /// Whether both regions have a table as one.
    func areLinked(in table: String) -> Bool {
        let regions = self.witness.tables[table]?.regions ?? [:]
        return regions[self.source.name] != nil && regions[self.destination.name] != nil
    }

    /// Who knows best: a region that does not answer may not know that it is linked no more.
    private var witness: RegionAccount {
        self.source.isPresent || !self.destination.isPresent ? self.source : self.destination
    }

    func backlog(_ table: String, _ position: Int, _ now: UInt64) -> Backlog {
        guard let id = self.source.partition(table, position),
            let counted = self.source.partitions[id]
        else { return .unknown(heardAt: self.source.heardAt) }
        let arrived = self.arrived(id, table, position)
        if let way = counted.lead?.ways[self.destination.name] {
            return Self.backlog(of: way, arrived: arrived, now)
        }
        guard let held = arrived else { return .unknown(heardAt: counted.heardAt) }
        let missing = counted.changes - min(counted.changes, held)
        var age = Measured.unknown
        if missing > 0 {
            let way = counted.formerLead?.ways[self.destination.name]
            if let way, way.acknowledged == held, let oldest = way.oldest {
                age = .exact((now - min(now, oldest)) / 1_000)
            } else {
                age = .atLeast((now - min(now, counted.heardAt)) / 1_000)
            }
        }
        return Backlog(
            changes: .atLeast(missing),
            bytes: .unknown,
            age: age,
            heardAt: counted.heardAt
        )
    }

    /// How many changes of a partition the destination holds; nil when nobody there can say, or
    /// when it joins: then it has much that is not counted as changes.
    func arrived(_ partition: UInt64, _ table: String, _ position: Int) -> UInt64? {
        let destination = self.destination
        guard destination.tables[table]?.regions[destination.name] == false,
            let other = destination.partition(table, position),
            let holder = destination.partitions[other], holder.isPresent
        else { return nil }
        return holder.held[.init(region: self.source.name, partition: partition)] ?? 0
    }

    /// What a leader has no receipt for, less what has arrived all the same.
    private static func backlog(of way: NodeVoice.Way, arrived: UInt64?, _ now: UInt64) -> Backlog {
        let age = way.oldest.map { (now - min(now, $0)) / 1_000 } ?? 0
        let unreceipted = arrived.map { $0 - min($0, way.acknowledged) } ?? 0
        guard way.changes > unreceipted else { return .none }
        let missing = way.changes - unreceipted
        if arrived != nil, unreceipted == 0 {
            return Backlog(changes: .exact(missing), bytes: .exact(way.bytes), age: .exact(age))
        }
        return Backlog(
            changes: arrived == nil ? .atMost(missing) : .exact(missing),
            bytes: .atMost(way.bytes),
            age: .atMost(age)
        )
    }
}

extension RegionAccount {
    func partition(_ table: String, _ position: Int) -> UInt64? {
        guard let partitions = self.tables[table]?.partitions, position < partitions.count else {
            return nil
        }
        return partitions[position]
    }

    func leads(_ table: String, _ position: Int) -> Bool {
        self.partition(table, position).flatMap { self.partitions[$0]?.lead } != nil
    }
}
