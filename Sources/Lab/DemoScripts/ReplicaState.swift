import DemoCatalog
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

    /// Applies a pending change by last writer wins.
    mutating func deliver(_ change: Change) -> DiagramEvent {
        self.pending.removeAll { $0 == change }
        let new = change.version
        let old = self.stores[change.destination][new.key] ?? Version(key: new.key)
        let (winner, loser) =
            (new.time, new.region) > (old.time, old.region) ? (new, old) : (old, new)
        self.stores[change.destination][new.key] = winner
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
    func makeEvents(for request: DemoScript.Request, result: Int, versions: [ReplicaState.Version])
        -> [DiagramEvent]
    {
        guard !versions.isEmpty else {
            let text = self.describe(result: result, isRead: request.isRead)
            let isFailure = self[result]["error"] != nil
            return [
                DiagramEvent(
                    .read,
                    region: request.region,
                    label: request.isRead && !isFailure ? "reads \(text)" : text
                )
            ]
        }
        return versions.map {
            DiagramEvent(
                .write,
                region: request.region,
                id: $0.id,
                label: self.describe(item: $0.item, key: $0.key)
            )
        }
    }

    func describe(_ change: ReplicaState.Change, regions: [String]) -> String {
        "deliver \(self.describe(item: change.version.item, key: change.version.key)) "
            + "from \(regions[change.version.region]) to \(regions[change.destination])"
    }
}
