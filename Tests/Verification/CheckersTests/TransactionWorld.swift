import Checkers
import History
import Primitives

/// A tiny honest cluster with transactions that writes histories, from a seed.
///
/// A transaction looks at all its items at one moment and holds them while it writes them one by
/// one: other transactions and writes are refused meanwhile, plain reads and versions from other
/// regions are not.
struct TransactionWorld {
    struct Settings {
        var regions = 1
        var keys = 4
        var clients = 6
        /// Operations and parts of transactions, about.
        var operations = 150
        /// Replicas tell what they apply.
        var hasLines = true
        var hasDoubts = true
        /// In ten.
        var deletes = 2
    }

    private struct Item {
        var write: InternedWriteID
        var timestamp: HistoryTimestamp
        var isDelete: Bool
    }

    private struct Part {
        var id: UInt64
        var key: Int
        var kind: OperationKind
        var write: InternedWriteID?
        var condition = WriteCondition.none
        var isStrong = true
        var seen = ObservedValue.unknown
        var timestamp: HistoryTimestamp?
        /// It was this part that could not be.
        var isRefused = false
    }

    private struct Request {
        var client: Int
        var region: Int
        var parts: [Part]
        var isTransaction: Bool
        var isDoubtful: Bool
        /// How many parts are written; nil before it is decided.
        var written: Int?
        var error: String?

        var isRead: Bool { self.parts.allSatisfy { $0.kind == .get } }
        var isOver: Bool { self.error != nil || self.written == self.parts.count }
    }

    private struct Region {
        var items: [Item?]
        var isHeld: [Bool]
        var clock: UInt64 = 0
        var sequence: UInt64 = 0
        var inbox: [(key: Int, item: Item)] = []
        var taken = 0
    }

    private let settings: Settings
    private var chance: SplitMix64
    private(set) var history: History
    private var regions: [Region]
    private var requests: [Request?]
    /// Work that continues although its client received an unknown outcome.
    private var orphans: [Request] = []
    private let keys: [InternedKey]
    private let nodes: [InternedNode]
    private var time: UInt64 = 1_000
    private var lastID: UInt64 = 0

    static func history(seed: UInt64, _ settings: Settings = Settings()) -> History {
        var world = TransactionWorld(seed: seed, settings)
        world.run()
        return world.history
    }

    private init(seed: UInt64, _ settings: Settings) {
        self.settings = settings
        self.chance = SplitMix64(seed: seed)
        let names = (0..<settings.regions).map { "region-\($0)" }
        var history = History(
            header: HistoryHeader(host: .simulation, seed: "\(seed)", regions: names)
        )
        self.keys = (0..<settings.keys).map { history.names.internKey("k\($0)", table: "t") }
        self.nodes = names.map { history.names.internNode($0) }
        self.history = history
        let region = Region(
            items: [Item?](repeating: nil, count: settings.keys),
            isHeld: [Bool](repeating: false, count: settings.keys)
        )
        self.regions = [Region](repeating: region, count: settings.regions)
        self.requests = [Request?](repeating: nil, count: settings.clients)
    }

    private mutating func run() {
        while self.lastID < UInt64(self.settings.operations) { self.turn(mayBegin: true) }
        while self.requests.contains(where: { $0 != nil }) || !self.orphans.isEmpty {
            self.turn(mayBegin: false)
        }
        while self.regions.indices.contains(where: { self.land($0) }) {}
        self.tellFinals()
    }

    private mutating func tick() -> UInt64 {
        self.time += UInt64(self.chance.below(3)) * 1_000 + 1
        return self.time
    }

    private mutating func turn(mayBegin: Bool) {
        if self.regions.count > 1, self.chance.oneIn(3) {
            _ = self.land(self.chance.below(self.regions.count))
        }
        if !self.orphans.isEmpty, self.chance.oneIn(4) {
            let index = self.chance.below(self.orphans.count)
            var orphan = self.orphans.remove(at: index)
            self.advance(&orphan)
            if !orphan.isOver { self.orphans.append(orphan) }
        }
        let client = self.chance.below(self.requests.count)
        guard var request = self.requests[client] else {
            if mayBegin { self.begin(client) }
            return
        }
        self.requests[client] = nil
        if request.isDoubtful, self.chance.oneIn(3) {
            // Half of them never arrive.
            if !request.isOver, request.written != nil || self.chance.oneIn(2) {
                self.orphans.append(request)
            }
            return self.end(request)
        }
        if request.isOver { return self.end(request) }
        self.advance(&request)
        self.requests[client] = request
    }

    // MARK: Clients

    private mutating func begin(_ client: Int) {
        let region = client % self.regions.count
        let isTransaction = self.chance.oneIn(2)
        let isRead = self.chance.oneIn(2)
        let count = isTransaction ? 1 + self.chance.below(min(4, self.keys.count)) : 1
        let first = self.chance.below(self.keys.count)
        var parts: [Part] = []
        for offset in 0..<count {
            self.lastID += 1
            let key = (first + offset * 7) % self.keys.count
            guard !parts.contains(where: { $0.key == key }) else { continue }
            var part = Part(id: self.lastID, key: key, kind: .get)
            part.isStrong = isTransaction || !self.chance.oneIn(3)
            if !isRead, !isTransaction || !self.chance.oneIn(5) {
                let isDelete = self.chance.below(10) < self.settings.deletes
                part.kind = isDelete ? .delete : self.chance.oneIn(2) ? .put : .update
                part.write = self.history.names.internWrite("w\(self.lastID)")
            }
            if !isRead, self.chance.oneIn(6) { part.condition = .exists(self.chance.oneIn(2)) }
            parts.append(part)
        }
        for part in parts {
            let invocation = OperationInvocation(
                id: part.id,
                client: UInt32(client),
                region: RegionRank(region),
                operation: part.kind,
                key: self.keys[part.key],
                write: part.write,
                condition: part.condition,
                isConsistent: part.kind == .get && part.isStrong,
                transaction: isTransaction ? parts[0].id : nil,
                time: self.tick()
            )
            self.history.append(.invoke(invocation))
        }
        self.requests[client] = Request(
            client: client,
            region: region,
            parts: parts,
            isTransaction: isTransaction,
            isDoubtful: self.settings.hasDoubts && self.chance.oneIn(15)
        )
    }

    private mutating func end(_ request: Request) {
        let now = self.tick()
        for part in request.parts {
            if request.isDoubtful {
                let error = self.history.names.internString("time-out")
                self.history.append(
                    part.kind == .get
                        ? .fail(FailedOperation(id: part.id, error: error, time: now))
                        : .info(IndeterminateOperation(id: part.id, error: error, time: now))
                )
            } else if let error = request.error {
                let name = part.isRefused ? FailedOperation.conditionFailed : error
                let text = self.history.names.internString(name)
                let seen = part.isRefused ? part.seen : .unknown
                self.history.append(
                    .fail(FailedOperation(id: part.id, error: text, previous: seen, time: now))
                )
            } else {
                let isRead = part.kind == .get
                let completion = SuccessfulOperation(
                    id: part.id,
                    write: isRead ? part.seen : .unknown,
                    previous: isRead ? .unknown : part.seen,
                    timestamp: part.timestamp,
                    time: now
                )
                self.history.append(.ok(completion))
            }
        }
    }

    // MARK: The leader

    private mutating func advance(_ request: inout Request) {
        if let written = request.written {
            self.write(&request.parts[written], in: request.region)
            request.written = written + 1
            if request.isOver { self.hold(request, false) }
            return
        }
        let isPlainRead = request.isRead && !request.isTransaction
        let isHeld = request.parts.contains { self.regions[request.region].isHeld[$0.key] }
        guard isPlainRead || !isHeld else {
            request.error = request.isTransaction ? "TransactionCanceledException" : "Conflict"
            return
        }
        for index in request.parts.indices { self.look(&request.parts[index], request.region) }
        if request.parts.contains(where: \.isRefused) {
            request.error = "TransactionCanceledException"
        } else if request.isRead {
            request.written = request.parts.count
        } else {
            request.written = 0
            if request.isTransaction {
                self.hold(request, true)
            } else {
                self.advance(&request)
            }
        }
    }

    private mutating func hold(_ request: Request, _ isHeld: Bool) {
        for part in request.parts { self.regions[request.region].isHeld[part.key] = isHeld }
    }

    private func look(_ part: inout Part, _ region: Int) {
        let item = self.regions[region].items[part.key]
        part.seen = .nothing
        if let item, !item.isDelete { part.seen = .write(item.write) }
        // A table of one region keeps no tombstones.
        if part.kind == .get, self.regions.count > 1 || part.seen != .nothing {
            part.timestamp = item?.timestamp
        }
        if case .exists(let exists) = part.condition {
            part.isRefused = (part.seen != .nothing) != exists
        }
    }

    private mutating func write(_ part: inout Part, in region: Int) {
        guard let write = part.write, part.kind != .delete || part.seen != .nothing else { return }
        let former = self.regions[region].items[part.key]?.timestamp.time ?? 0
        self.regions[region].clock = max(self.regions[region].clock, former) + 1
        let timestamp = HistoryTimestamp(self.regions[region].clock, RegionRank(region))
        part.timestamp = timestamp
        let item = Item(write: write, timestamp: timestamp, isDelete: part.kind == .delete)
        self.apply(item, to: part.key, in: region)
        for other in self.regions.indices where other != region {
            self.regions[other].inbox.append((part.key, item))
        }
    }

    private mutating func apply(_ item: Item, to key: Int, in region: Int) {
        let held = self.regions[region].items[key]
        let isNewer = held.map { $0.timestamp < item.timestamp } ?? true
        if isNewer { self.regions[region].items[key] = item }
        guard self.settings.hasLines else { return }
        self.regions[region].sequence += 1
        let application = ReplicaApplyEvent(
            node: self.nodes[region],
            region: RegionRank(region),
            partition: UInt64(region),
            sequence: self.regions[region].sequence,
            key: self.keys[key],
            // A deleted item names no writer.
            write: item.isDelete ? .unknown : .write(item.write),
            isDelete: item.isDelete,
            timestamp: item.timestamp,
            decision: isNewer ? .applied : .older,
            comparedWith: held?.timestamp,
            time: self.tick()
        )
        self.history.append(.apply(application))
    }

    /// One version from elsewhere arrives; false if none is on its way.
    private mutating func land(_ region: Int) -> Bool {
        let taken = self.regions[region].taken
        guard taken < self.regions[region].inbox.count else { return false }
        let (key, item) = self.regions[region].inbox[taken]
        self.regions[region].taken += 1
        self.apply(item, to: key, in: region)
        return true
    }

    private mutating func tellFinals() {
        for (rank, region) in self.regions.enumerated() {
            for (key, item) in region.items.enumerated() {
                let isLive = item.map { !$0.isDelete } ?? false
                let state = FinalReplicaState(
                    node: self.nodes[rank],
                    region: RegionRank(rank),
                    key: self.keys[key],
                    write: isLive ? item.map { .write($0.write) } ?? .nothing : .nothing,
                    timestamp: item?.timestamp,
                    isDelete: item?.isDelete ?? false
                )
                self.history.append(.final(state))
            }
        }
    }
}
