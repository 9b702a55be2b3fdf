import Authorization
import ControlAPI
import EventLoop
import Gateway
import JSON

/// What is known of the tables that requests name: their keys, tags and policies.
///
/// What a client changes through this gateway counts from its next request on. What changes
/// otherwise counts within two seconds, and while no node answers, what was last known stays.
final class TableWatch {
    private struct Known {
        /// Nil for a table that is not there.
        var facts: TableFacts?
        var catalogVersion: UInt64
        var askedAt: UInt64
        var epoch: UInt64
    }

    /// Those who ask after a change must not be given an answer from before it.
    private struct Lookup: Hashable {
        var place: TablePlace
        var epoch: UInt64
    }

    private let loop: EventLoop
    @exclusivity(unchecked) private var known: [TablePlace: Known] = [:]
    private var waiting: [Lookup: [(_ facts: TableFacts?, _ isKnown: Bool) -> Void]] = [:]
    /// Counts the calls that may have changed a table.
    @exclusivity(unchecked) private var epoch: UInt64 = 0

    /// Beyond this age nodes are asked again, beyond twice as much requests wait for them.
    private static let freshFor: UInt64 = 1_000_000_000
    /// With more, all are looked up anew.
    private static let knownMax = 10_000

    init(on loop: EventLoop) { self.loop = loop }

    func doubtAll() { self.epoch += 1 }

    /// Hands over the facts of each place, at once if it can; `isKnown` is false when nothing at
    /// all is known of one.
    func facts(
        of places: [TablePlace?],
        _ regions: RegionDirectory,
        _ done: @escaping (_ tables: [TableFacts?], _ isKnown: Bool) -> Void
    ) {
        let tables = places.map { $0.flatMap { self.fresh($0, regions) } }
        guard places.indices.contains(where: { places[$0] != nil && tables[$0] == nil }) else {
            return done(tables, true)
        }
        self.complete(tables, from: 0, of: places, regions, done)
    }

    /// One table after the other: a batch may name a hundred.
    private func complete(
        _ tables: [TableFacts?],
        from start: Int,
        of places: [TablePlace?],
        _ regions: RegionDirectory,
        _ done: @escaping ([TableFacts?], Bool) -> Void
    ) {
        let lacking = places.indices.dropFirst(start).first { index in
            places[index] != nil && tables[index] == nil
                && !places[..<index].contains(places[index])
        }
        guard let lacking, let place = places[lacking] else { return done(tables, true) }
        self.look(for: place, regions) { facts, isKnown in
            guard isKnown else { return done(tables, false) }
            let tables = places.indices.map { places[$0] == place ? facts : tables[$0] }
            self.complete(tables, from: lacking + 1, of: places, regions, done)
        }
    }

    /// That a table is not there is never fresh: it may be made at any moment, with a policy.
    func fresh(_ place: TablePlace, _ regions: RegionDirectory) -> TableFacts? {
        guard let known = self.known[place], known.epoch == self.epoch, known.facts != nil else {
            return nil
        }
        let age = self.loop.now - known.askedAt
        guard age > Self.freshFor else { return known.facts }
        guard age <= 2 * Self.freshFor else { return nil }
        if self.waiting[Lookup(place: place, epoch: self.epoch)] == nil {
            self.look(for: place, regions) { _, _ in }
        }
        return known.facts
    }

    private func look(
        for place: TablePlace,
        _ regions: RegionDirectory,
        _ done: @escaping (TableFacts?, Bool) -> Void
    ) {
        // A request may name a region that there is not; a node will tell it so.
        guard regions.names.contains(place.region) else { return done(nil, true) }
        let (lookup, askedAt) = (Lookup(place: place, epoch: self.epoch), self.loop.now)
        self.waiting[lookup, default: []].append(done)
        guard self.waiting[lookup]?.count == 1 else { return }
        TableQuestion.ask(of: place, at: regions.nodePorts(of: place.region), on: self.loop) {
            told in
            let known = self.note(told, of: lookup, askedAt: askedAt)
            for done in self.waiting.removeValue(forKey: lookup) ?? [] {
                done(known?.facts, known != nil)
            }
        }
    }

    private func note(_ told: TableQuestion.Answer?, of lookup: Lookup, askedAt: UInt64) -> Known? {
        let former = self.known[lookup.place]
        guard former != nil || told != nil else { return nil }
        var known = former ?? Known(facts: nil, catalogVersion: 0, askedAt: 0, epoch: 0)
        guard askedAt >= known.askedAt else { return known }
        // A node that lags, or has lost its disk, must not take a policy away.
        if let told, told.leads || told.catalogVersion >= known.catalogVersion {
            known.facts = TableFacts(JSONValue(encoding: told.table), region: lookup.place.region)
            known.catalogVersion = told.catalogVersion
        }
        // Names that somebody makes up must not push out what is known.
        guard former != nil || known.facts != nil else { return known }
        // Also without an answer: else each request would wait for silent nodes anew.
        (known.askedAt, known.epoch) = (askedAt, lookup.epoch)
        if self.known.count >= Self.knownMax { self.known.removeAll() }
        self.known[lookup.place] = known
        return known
    }
}
