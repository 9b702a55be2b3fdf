public import ClusterReports
import CommandKit
public import ControlAPI
public import Topology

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
    public private(set) var accounts: [RegionAccount] = []

    public init(regions: [String?]) {
        self.regions = regions
        self.voices = regions.map { _ in nil }
        self.present = regions.map { _ in false }
        self.settle()
    }

    /// Takes in that nodes have come or gone; all keep their positions.
    public mutating func follow(_ regions: [String?]) {
        let added = regions.dropFirst(self.regions.count)
        self.voices += added.map { _ in nil }
        self.present += added.map { _ in false }
        self.regions = regions
        self.settle()
    }

    /// Takes what all nodes answered to one question; nil where one did not.
    ///
    /// A round that was overtaken by a later one is passed over.
    public mutating func take(_ answers: [NodeAPI.Changes?], askedAt: UInt64, heardAt: UInt64) {
        guard askedAt >= self.askedAt else { return }
        self.askedAt = askedAt
        for (node, answer) in answers.enumerated() {
            self.present[node] = answer != nil
            guard let answer else { continue }
            var voice = NodeVoice(answer, of: node, heardAt: heardAt)
            // Who lost his disk has forgotten which tables there are: they are there still.
            if let former = self.voices[node], former.report.catalogVersion > answer.catalogVersion
            {
                voice.report.catalogVersion = former.report.catalogVersion
                voice.tables = former.tables
                voice.report.triggers = NodeAPI.TriggerProgress {
                    $0.triggers = former.report.triggers?.triggers ?? []
                    $0.readers = answer.triggers?.readers ?? []
                }
                voice.report.successions = former.report.successions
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

    public func account(_ region: String) -> RegionAccount? {
        self.accounts.first { $0.name == region }
    }

    public func isPresent(_ region: String) -> Bool { self.account(region)?.isPresent ?? false }

    /// The tables that a region has, or had when it was last heard of.
    public func tableNames(in region: String) -> [String] {
        self.account(region)?.tables.keys.sorted() ?? []
    }

    /// Once for each region that has a replica, in no order.
    public var strongTables: [Holdings.Strong] {
        self.accounts.flatMap { $0.tables }.filter { !$1.voters.isEmpty }.map {
            Holdings.Strong(name: $0, regions: $1.voters)
        }
    }

    /// How strong tables stand, by those who answer.
    public var strongStandings: [StrongTable] {
        let voices = self.regions.indices.compactMap { node -> StrongTable.Voice? in
            guard let region = self.regions[node], let voice = self.presentVoice(of: node)
            else { return nil }
            let (version, tables) = (voice.report.catalogVersion, voice.report.strongTables ?? [])
            return .init(region: region, catalogVersion: version, tables: tables)
        }
        return StrongTable.all(by: voices)
    }

    /// What a node said when all were asked last; nil when it did not answer.
    public func presentVoice(of node: Int) -> NodeVoice? {
        self.present[node] ? self.voices[node] : nil
    }

    /// How triggers stand: what a node read that does not answer is not known.
    public var triggers: TriggerCensus {
        var census = TriggerCensus()
        for account in self.accounts { census.take(known: account.triggers, of: account.name) }
        for node in self.regions.indices {
            census.take(readers: self.presentVoice(of: node)?.report.triggers?.readers ?? [])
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
                for name in way.linkedTables {
                    let route = LagReport.Route(
                        table: name,
                        source: source.name,
                        destination: destination.name
                    )
                    backlogs[route] = way.backlog(of: name, now)
                }
            }
        }
        return backlogs
    }

    /// By region, what cannot be sent by now and is nowhere else.
    public func stranded(now: UInt64) -> [StrandedChanges] {
        self.accounts.compactMap { source in
            var nearest: [UInt64: Backlog] = [:]
            var unheard: Set<String> = []
            for destination in self.accounts where destination.name != source.name {
                let way = ChangeRoute(source: source, destination: destination)
                for name in way.linkedTables {
                    if source.tables[name] == nil { unheard.insert(name) }
                    for sender in source.senders(of: name)
                    where source.partitions[sender.id]?.lead == nil {
                        let backlog = way.backlog(of: sender, in: name, now)
                        nearest[sender.id] = Self.lesser(nearest[sender.id] ?? backlog, backlog)
                    }
                }
            }
            // A retired partition of which all is elsewhere holds nothing back.
            let stranded =
                nearest.values.filter { $0 != .none }
                + unheard.map { _ in Backlog.unknown(heardAt: source.heardAt) }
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
