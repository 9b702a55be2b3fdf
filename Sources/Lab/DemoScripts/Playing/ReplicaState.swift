import JSON

/// The results so far, the versions in each region, and the changes between the regions.
struct ReplicaState: Hashable {
    struct Version: Hashable {
        /// The request that wrote the version; nil for the setup.
        var request: Int?
        var key: Int
        /// Nil for a deletion.
        var item: Int?
        var region = 0
        var time: UInt64 = 0
        /// One bit for each request whose version this one descends from, including its own.
        var ancestors: UInt64 = 0

        var id: String { "\(self.request ?? -1).\(self.key)" }

        func isLater(than other: Version) -> Bool {
            (self.time, self.region) > (other.time, other.region)
        }

        /// Whether both are versions of one item, and neither descends from the other.
        func conflicts(with other: Version) -> Bool {
            self.key == other.key && self.ancestors & ~other.ancestors != 0
                && other.ancestors & ~self.ancestors != 0
        }
    }

    struct Change: Hashable {
        var version: Version
        var destination: Int

        fileprivate var rank: (Int, Int, Int) {
            (self.version.request ?? 0, self.version.key, self.destination)
        }
    }

    var results: [Int?]
    /// The last timestamp that each region issued, if the clocks are skewed.
    var clocks: [Int: UInt64] = [:]
    private(set) var stores: [[Int: Version]]
    private(set) var pending: [Change] = []

    init(items: Items, copies: Int, requests: Int) {
        let store = Dictionary(uniqueKeysWithValues: items.map { ($0, Version(key: $0, item: $1)) })
        self.stores = Array(repeating: store, count: copies)
        self.results = Array(repeating: nil, count: requests)
    }

    func items(in region: Int) -> Items { self.stores[region].compactMapValues(\.item) }

    /// Stores a version in its region, queues it for the others, and returns it with its ancestors.
    mutating func write(_ version: Version) -> Version {
        var version = version
        version.ancestors = self.stores[version.region][version.key]?.ancestors ?? 0
        if let request = version.request { version.ancestors |= 1 << request }
        self.stores[version.region][version.key] = version
        for destination in self.stores.indices where destination != version.region {
            self.pending.append(Change(version: version, destination: destination))
        }
        self.pending.sort { $0.rank < $1.rank }
        return version
    }

    /// Returns the version that all regions will have after the pending deliveries.
    func latestVersion(of key: Int) -> Version {
        self.stores.compactMap { $0[key] }.max { $1.isLater(than: $0) } ?? Version(key: key)
    }

    /// Whether a change would replace the version in its destination.
    func wins(_ change: Change) -> Bool {
        let old = self.stores[change.destination][change.version.key]
        return old.map(change.version.isLater) ?? true
    }

    /// Applies a pending change by last writer wins.
    mutating func apply(_ change: Change) {
        self.pending.removeAll { $0 == change }
        guard self.wins(change) else { return }
        self.stores[change.destination][change.version.key] = change.version
    }

    /// Returns only what can still affect an outcome, if requests remain in the regions `readers`.
    ///
    /// The other regions receive their changes at once, and a version forgets its history. A
    /// version's region matters only if it can break a tie.
    func reduced(to readers: Set<Int>, hasEqualTimes: Bool) -> ReplicaState {
        func reduce(_ one: Version) -> Version {
            let region = hasEqualTimes ? one.region : 0
            return Version(key: one.key, item: one.item, region: region, time: one.time)
        }
        var state = self
        state.pending = []
        for change in self.pending where !readers.contains(change.destination) {
            state.apply(change)
        }
        state.pending = self.pending.filter(state.wins).map {
            Change(version: reduce($0.version), destination: $0.destination)
        }.sorted {
            ($0.destination, $0.version.key, $0.version.time, $0.version.region)
                < ($1.destination, $1.version.key, $1.version.time, $1.version.region)
        }
        state.stores = state.stores.map { $0.mapValues(reduce) }
        state.clocks = state.clocks.filter { readers.contains($0.key) }
        return state
    }

    /// Applies a pending change, and returns its event.
    mutating func deliver(_ change: Change) -> DiagramEvent {
        let new = change.version
        let old = self.stores[change.destination][new.key] ?? Version(key: new.key)
        let (winner, loser) = self.wins(change) ? (new, old) : (old, new)
        self.apply(change)
        var event = DiagramEvent(.deliver, region: change.destination, id: new.id)
        if loser.ancestors & ~winner.ancestors != 0 {
            event.winner = winner.id
            event.loser = loser.id
        }
        return event
    }
}

extension ValueTable {
    /// Returns an event for each version that a request wrote, or else one for its result.
    func makeEvents(for request: DemoScript.Request, result: Int?, versions: [ReplicaState.Version])
        -> [DiagramEvent]
    {
        if versions.isEmpty, let result {
            let text = self.describe(result: result, isRead: request.isRead)
            return [
                DiagramEvent(
                    .read,
                    region: request.region,
                    label: request.isRead && !self.isError(result) ? "reads \(text)" : text
                )
            ]
        }
        return versions.enumerated().map { place, version in
            var event = DiagramEvent(
                .write,
                region: request.region,
                id: version.id,
                label: self.describe(item: version.item, key: version.key)
            )
            event.joinsPrevious = place > 0
            return event
        }
    }

    func describe(_ change: ReplicaState.Change, regions: [String]) -> String {
        "deliver \(self.describe(item: change.version.item, key: change.version.key)) "
            + "from \(regions[change.version.region]) to \(regions[change.destination])"
    }
}
