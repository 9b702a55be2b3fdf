import Catalog
import DataModel
import DynamoAPI
import Placement
import Primitives
import RaftGroups
import Throttling

/// Says whether there is capacity for a request, and keeps this node's copies of the buckets.
///
/// The catalog says what tables and global indexes are promised, and its leader is the keeper of
/// what they have left. While capacity is off there are no accounts, and nothing is refused.
struct CapacityDesk {
    /// A limit that has nothing left.
    struct Refusal: Error {
        /// The table or the index whose limit it is.
        let home: TableID
        let throttle: Throttle
        let isOfRange: Bool
    }

    private(set) var scale: CapacityScale?
    private var microunitsPerHalfUnit: Int64 = 0
    private let own: NodeID
    private let regionName: String
    private var accounts = Accounts()
    /// Of the catalog from which the accounts have their terms.
    private var version: UInt64 = 0
    private var tendAt = Instant.zero

    /// So often the keeper tells all levels: a node that has started anew may be the next one.
    private static let tendPeriod: Nanoseconds = .seconds(1)

    init(_ settings: NodeSettings) {
        self.own = settings.id
        self.regionName = settings.regionName
        self.follow(settings.capacity)
    }

    mutating func follow(_ scale: CapacityScale?) {
        if scale != self.scale { self.accounts = Accounts() }
        self.scale = scale
        self.microunitsPerHalfUnit = scale?.microunitsPerHalfUnit ?? 0
    }

    // MARK: Requests

    /// The first limit that stands against a request; indexes hold up the writes of their table.
    mutating func refusal(
        _ use: CapacityUse,
        of home: TableID,
        at place: Account.Place,
        _ catalog: Catalog,
        now: Instant
    ) -> Refusal? {
        guard let account = self.open(home, use, catalog, now) else { return nil }
        if let room = account.refusal(at: place, now: now) {
            return self.refusal(room, by: account, catalog)
        }
        guard use == .write, let position = catalog.position(of: home) else { return nil }
        let indexes = catalog.tables[position].options.globals
        for place in indexes.indices where indexes[place].status != .deleting {
            guard let account = self.accounts[indexes[place].id, .write],
                let room = account.refusal(at: nil, now: now)
            else { continue }
            return self.refusal(room, by: account, catalog)
        }
        return nil
    }

    /// So many whole units use up what is left for writes at a place, or in any index.
    ///
    /// Who yields leaves a little for clients, and is refused when there is no more than that.
    mutating func writeUnitsLeft(
        of home: TableID,
        at place: Account.Place,
        yields: Bool,
        _ catalog: Catalog,
        now: Instant
    ) throws(Refusal) -> Int {
        guard let position = catalog.position(of: home) else { return .max }
        if let refusal = self.refusal(.write, of: home, at: place, catalog, now: now) {
            throw refusal
        }
        let unit = 2 * self.microunitsPerHalfUnit
        let indexes = catalog.tables[position].options.globals.filter { $0.status != .deleting }
        var units = Int.max
        for id in [home] + indexes.map(\.id) {
            guard let account = self.open(id, .write, catalog, now) else { continue }
            let room = account.room(
                at: id == home ? place : nil,
                yieldingTo: yields ? unit : nil,
                now: now
            )
            if room.microunits <= 0, let refusal = self.refusal(room, by: account, catalog) {
                throw refusal
            }
            units = min(units, Int((room.microunits + unit - 1) / unit))
        }
        return units
    }

    @inline(__always)
    mutating func spend(_ charge: Charge, now: Instant) {
        self.accounts.spend(
            microunits: Int64(charge.halfUnits) * self.microunitsPerHalfUnit,
            of: charge.home,
            charge.use,
            at: charge.partition.map { Account.Place($0, token: charge.key?.token) },
            now: now
        )
    }

    private func refusal(_ room: Account.Room, by account: Account, _ catalog: Catalog)
        -> Refusal?
    {
        let index = catalog.index(account.table)
        guard let table = index?.table ?? catalog.table(account.table) else { return nil }
        let isOnDemand = if case .onDemand = account.terms.mode { true } else { false }
        let throttle = Throttle(
            account.use,
            room.cause,
            isOnDemand: isOnDemand,
            isIndex: index != nil,
            resource: table.arn(in: self.regionName) + (index.map { "/index/" + $1.name } ?? "")
        )
        return Refusal(home: account.table, throttle: throttle, isOfRange: room.isOfRange)
    }

    // MARK: Terms

    /// Nil while capacity is off, and for what the catalog does not know.
    @discardableResult @inline(__always)
    mutating func open(_ home: TableID, _ use: CapacityUse, _ catalog: Catalog, _ now: Instant)
        -> Account?
    {
        guard self.scale != nil else { return nil }
        if self.version != catalog.version { self.follow(catalog, now) }
        return self.accounts[home, use] ?? self.openAnew(home, use, catalog, now)
    }

    private mutating func openAnew(
        _ home: TableID,
        _ use: CapacityUse,
        _ catalog: Catalog,
        _ now: Instant
    ) -> Account? {
        guard let terms = catalog.terms(of: home, use) else { return nil }
        let account = Account(home, use, terms, now: now)
        self.accounts.open(account)
        return account
    }

    private mutating func follow(_ catalog: Catalog, _ now: Instant) {
        self.version = catalog.version
        self.accounts.close { account in
            let terms = catalog.terms(of: account.table, account.use)
            if let terms { account.follow(terms, now: now) }
            return terms == nil
        }
    }

    // MARK: Other nodes

    /// News should not wait for the next tick.
    var isPressing: Bool { self.accounts.isPressing }

    /// The keeper tells all others, and anybody else tells the keeper.
    mutating func share(keeper: NodeID?, _ catalog: Catalog, _ turn: Turn, _ outbox: inout Outbox) {
        let isKeeper = keeper == self.own
        guard let news = self.news(isKeeper: isKeeper, catalog, now: turn.now) else { return }
        for peer in turn.peers.liveness.peers where isKeeper || peer.node == keeper {
            guard turn.peers.isReachable(peer.node, now: turn.now) else { continue }
            outbox.send(.capacity(news), to: peer.node)
        }
    }

    private mutating func news(isKeeper: Bool, _ catalog: Catalog, now: Instant) -> CapacityNews? {
        if self.version != catalog.version { self.follow(catalog, now) }
        let isDue = self.tendAt <= now
        if isDue {
            self.tendAt = now + Self.tendPeriod
            for account in self.accounts.all { account.tend(now: now) }
        }
        return self.accounts.news(
            isKeeper ? .levels : .spending,
            ofAll: isKeeper && isDue,
            now: now
        )
    }

    /// Levels count only from the keeper, and spending only at the keeper.
    mutating func take(
        _ news: CapacityNews,
        from sender: NodeID,
        keeper: NodeID?,
        _ catalog: Catalog,
        now: Instant
    ) {
        guard keeper == (news.kind == .levels ? sender : self.own) else { return }
        for entry in news.entries {
            guard let account = self.open(entry.table, entry.use, catalog, now) else { continue }
            self.accounts.take(entry, news.kind, of: account, now: now)
        }
    }
}

extension Catalog {
    fileprivate func terms(of home: TableID, _ use: CapacityUse) -> Terms? {
        guard let table = self.table(home) ?? self.index(home)?.table,
            let capacity = table.capacity(of: home, in: self.region)
        else { return nil }
        let isRead = use == .read
        let provisioned = isRead ? capacity.provisioned.readUnits : capacity.provisioned.writeUnits
        let maximum = isRead ? capacity.maxima.readUnitsMax : capacity.maxima.writeUnitsMax
        let warm = isRead ? capacity.warm.readUnits : capacity.warm.writeUnits
        let mode: Terms.Mode =
            capacity.mode == .provisioned
            ? .provisioned(provisioned) : .onDemand(maximum: maximum.map { UInt64(clamping: $0) })
        return Terms(mode, warm: warm, partitions: table.partitionCount)
    }
}
