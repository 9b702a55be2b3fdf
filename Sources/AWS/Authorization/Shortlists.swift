import IAMPolicy
import Primitives

/// The shortlists that work on items has lately needed.
///
/// None can be stale. An identity and a table's facts never change: other keys, tags or policies
/// are other objects, and a shortlist is found by the objects that it was made of. It holds on to
/// them, so no other can come to have their address.
public struct Shortlists {
    private struct Pair: Hashable {
        let identity: ObjectIdentifier
        let table: ObjectIdentifier

        init(_ identity: Identity, _ table: TableFacts) {
            self.identity = ObjectIdentifier(identity)
            self.table = ObjectIdentifier(table)
        }
    }

    final class Entry {
        let identity: Identity
        let table: TableFacts
        let action: String
        let index: String?
        let shortlist: Shortlist
        /// Of the same pair; a table has few indexes, and items have few actions.
        let next: Entry?
        /// Its conditions have asked for more than a ``Glance`` sees.
        @exclusivity(unchecked) var needsHearing = false

        init(_ point: Point, _ identity: Identity, _ table: TableFacts, next: Entry?) {
            self.identity = identity
            self.table = table
            self.action = point.need.action
            self.index = point.need.use?.index
            self.shortlist = point.shortlist(for: identity)
            self.next = next
        }
    }

    private var entries: [Pair: Entry] = [:]
    /// Of all entries, in the steps that made them.
    private var weight = 0
    private var second = 0

    private static let weightMax = 4_000_000
    /// So there are some 4,000 at most.
    private static let entryWeight = 1_000

    public init() {}

    /// Between requests: facts are renewed each second, and what was made of the former ones only
    /// takes room.
    mutating func tidy(now: WallTime) {
        guard now.epochSecond != self.second || self.weight > Self.weightMax else { return }
        self = Shortlists()
        self.second = now.epochSecond
    }

    func entry(of identity: Identity, _ table: TableFacts, _ action: String, index: String?)
        -> Entry?
    {
        var next = self.entries[Pair(identity, table)]
        while let entry = next {
            if entry.action == action, entry.index == index { return entry }
            next = entry.next
        }
        return nil
    }

    mutating func shortlist(of point: Point, for identity: Identity) -> Shortlist {
        guard let use = point.need.use, let table = point.table else {
            return point.shortlist(for: identity)
        }
        if let entry = self.entry(of: identity, table, point.need.action, index: use.index) {
            return entry.shortlist
        }
        // Names that somebody makes up are not kept.
        guard table.keys(of: use.index) != nil else { return point.shortlist(for: identity) }
        let pair = Pair(identity, table)
        let entry = Entry(point, identity, table, next: self.entries[pair])
        self.entries[pair] = entry
        self.weight += Self.entryWeight + entry.shortlist.steps
        return entry.shortlist
    }
}
