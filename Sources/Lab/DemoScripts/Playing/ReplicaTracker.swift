import CommandKit
import ControlAPI
import JSON

/// Follows the versions of a demo's items through the regions, and records the diagram's events.
///
/// Where steps deliver the changes, it learns of a write from the pending changes. Where they
/// arrive by themselves, it reads each region's recent versions of every item.
@MainLoop final class ReplicaTracker {
    private struct Arrival {
        var version: StoredItemVersion
        var key, region: Int
        var id: String { "\(self.key) \(self.version.timestamp)" }
        var time: UInt64 { UInt64(self.version.timestamp.prefix { $0 != "." }) ?? 0 }
    }

    /// A diagram of more items is unreadable.
    private static let keysMax: Int = 12

    private let backend: any ScriptBackend
    private let values: ValueTable
    var script: DemoScript {
        didSet {
            let added = self.script.requests.count - self.state.results.count
            self.state.results += repeatElement(nil, count: max(0, added))
        }
    }
    var state: ReplicaState = ReplicaState(items: [:], copies: 0, requests: 0)
    var events: [DiagramEvent] = []
    private var changeIDs: [ReplicaState.Change: String] = [:]
    private var keys: [Int] = []
    private var setup: [Arrival] = []
    /// The versions whose write has been drawn, and the IDs of those that each region has had.
    private var written: [String: ReplicaState.Version] = [:]
    private var seen: [Set<String>]

    init(_ script: DemoScript, on backend: any ScriptBackend, values: ValueTable) {
        (self.script, self.backend, self.values) = (script, backend, values)
        self.seen = script.regions.map { _ in [] }
    }

    /// Begins with the items of the setup, which the diagram omits.
    func start(with items: Items) async throws(ClusterError) {
        let (copies, requests) = (self.script.regions.count, self.script.requests.count)
        self.state = ReplicaState(items: items, copies: copies, requests: requests)
        self.setup = Array(try await self.readArrivals(of: items.keys.sorted()).joined())
        for arrival in self.setup {
            for region in self.seen.indices { self.seen[region].insert(arrival.id) }
        }
    }

    // MARK: Changes that wait for a step

    /// Records the changes that have appeared in a request's region, or else the request's result.
    func collectWrites(of index: Int, isRegionUp: Bool, drawsResult: Bool)
        async throws(ClusterError)
    {
        let request = self.script.requests[index]
        let changes = isRegionUp ? try await self.readHeldChanges(from: request.region) : []
        var versions: [ReplicaState.Version] = []
        for change in changes.sorted(by: { $0.writtenAtNs < $1.writtenAtNs }) {
            guard !self.changeIDs.values.contains(change.id),
                let destination = self.script.regions.firstIndex(of: change.destination)
            else { continue }
            let key = self.values.internKey(of: change.key, in: change.table)
            // A version has one change for each destination.
            let known = versions.first { ($0.key, $0.time) == (key, change.writtenAtNs) }
            let item = change.item == .null ? nil : self.values.intern(change.item)
            let version =
                known
                ?? self.state.write(
                    .init(
                        request: index,
                        key: key,
                        item: item,
                        region: request.region,
                        time: change.writtenAtNs
                    )
                )
            if known == nil { versions.append(version) }
            self.changeIDs[.init(version: version, destination: destination)] = change.id
        }
        guard request.call?.isOnItems != false, drawsResult || !versions.isEmpty else { return }
        versions.sort { ($0.key, $0.time) < ($1.key, $1.time) }
        var events = self.values.makeEvents(
            for: request,
            result: self.state.results[index],
            versions: versions
        )
        for (place, version) in versions.enumerated() {
            events[place].timestamp = DiagramEvent.formatTimestamp(version.time)
        }
        self.events += events
    }

    private func readHeldChanges(from region: Int) async throws(ClusterError) -> [PendingChange] {
        try await self.backend.pendingChanges(from: region).filter {
            $0.kind == .replication && !self.isFromSetup($0)
        }
    }

    /// A new leader can list a change again that arrived before the first step.
    private func isFromSetup(_ change: PendingChange) -> Bool {
        let table = self.script.tables.first { $0.name == change.table }
        if table?.isProbe(change.key, regions: self.script.regions.count) == true { return true }
        // A clock that has been set back repeats its last time, so the time alone is not enough.
        return self.setup.contains {
            $0.time == change.writtenAtNs && $0.version.item == change.item
        }
    }

    /// Returns false if the change's partition has no leader that could send it.
    func deliver(_ change: ReplicaState.Change) async throws(ClusterError) -> Bool {
        guard let id = self.changeIDs[change] else {
            preconditionFailure("a change waits on each link")
        }
        let source = change.version.region
        let isListed = try await self.readHeldChanges(from: source).contains { $0.id == id }
        // A real cluster waits for its leaders, so there a user has delivered it on the dashboard.
        guard isListed || !self.script.isSimulated else { return false }
        if isListed { try await self.backend.deliver([id], from: source) }
        self.events.append(self.state.deliver(change))
        return true
    }

    // MARK: Changes that arrive by themselves

    /// Records the writes and arrivals since the last call, and the requests that have finished.
    func observe(keys: [Int], finished: [Int]) async throws(ClusterError) {
        let start = self.events.count
        let writers = finished.map { self.script.requests[$0] }.filter { !$0.isRead }
        var queues = try await self.readArrivals(of: keys)
        var items: [String: JSONValue] = [:]
        while let next = self.chooseNext(among: queues) {
            let arrival = queues[next].removeFirst()
            let id = self.record(arrival, writer: writers.last)
            items[id] = arrival.version.item
        }
        for index in finished { self.recordResult(of: index, from: start, items: items) }
    }

    /// Returns, for each item in each region, the versions that are new there, oldest first.
    private func readArrivals(of keys: [Int]) async throws(ClusterError) -> [[Arrival]] {
        self.keys += keys.filter { !self.keys.contains($0) }.prefix(Self.keysMax - self.keys.count)
        var queues: [[Arrival]] = []
        for key in self.keys {
            let (table, attributes) = (
                self.values[key]["TableName"]?.string, self.values[key]["Key"]
            )
            // A step may have deleted the table.
            let found = try? await self.backend.readVersions(
                of: attributes ?? .null,
                in: table ?? ""
            )
            for (region, versions) in (found ?? []).enumerated() {
                let all = versions.reversed().map { Arrival(version: $0, key: key, region: region) }
                queues.append(all.filter { !self.seen[region].contains($0.id) })
            }
        }
        return queues
    }

    /// Prefers the earliest write, then an arrival whose write is known, and then any other.
    private func chooseNext(among queues: [[Arrival]]) -> Int? {
        let rank = { (arrival: Arrival) -> (Int, UInt64) in
            let isAtOrigin = self.script.regions[arrival.region] == arrival.version.writtenIn
            return (self.written[arrival.id] != nil ? 1 : isAtOrigin ? 0 : 2, arrival.time)
        }
        return queues.indices.filter { !queues[$0].isEmpty }.min {
            rank(queues[$0][0]) < rank(queues[$1][0])
        }
    }

    /// Returns the version's ID in the diagram.
    private func record(_ arrival: Arrival, writer: DemoScript.Request?) -> String {
        let name = self.values[arrival.key]["TableName"]?.string
        let isStrong = self.script.tables.contains { $0.name == name && self.script.isStrong($0) }
        // An MRSC write has the timestamp of the region that ordered it, wherever it was sent.
        let origin =
            (isStrong ? writer?.region : nil)
            ?? self.script.regions.firstIndex(of: arrival.version.writtenIn) ?? arrival.region
        let version =
            self.written[arrival.id]
            ?? self.recordWrite(arrival, in: origin, isJoined: writer?.isTransaction == true)
        if self.seen[arrival.region].insert(arrival.id).inserted {
            var event = self.state.deliver(.init(version: version, destination: arrival.region))
            if isStrong { (event.winner, event.loser) = (nil, nil) }
            self.events.append(event)
        }
        return version.id
    }

    private func recordWrite(_ arrival: Arrival, in region: Int, isJoined: Bool)
        -> ReplicaState.Version
    {
        let item = arrival.version.item == .null ? nil : self.values.intern(arrival.version.item)
        // Ancestors are compared within one item, so its count of versions can stand for a request.
        let number = self.written.values.count { $0.key == arrival.key }
        let version = self.state.write(
            .init(request: number, key: arrival.key, item: item, region: region, time: arrival.time)
        )
        self.written[arrival.id] = version
        self.seen[region].insert(arrival.id)
        let label = self.values.describe(item: item, key: arrival.key)
        var event = DiagramEvent(.write, region: region, id: version.id, label: label)
        if self.script.regions.count > 1 {
            event.timestamp = DiagramEvent.formatTimestamp(version.time)
        }
        event.joinsPrevious =
            isJoined && self.events.last?.kind == .write && self.events.last?.region == region
        self.events.append(event)
        return version
    }

    /// Draws a read or a failure.
    ///
    /// A read follows only the new versions that it returned.
    private func recordResult(of index: Int, from start: Int, items: [String: JSONValue]) {
        let request = self.script.requests[index]
        guard let result = self.state.results[index], request.call?.isOnItems != false,
            request.isRead || self.values.isError(result)
        else { return }
        let returned = self.values[result].arrayMember("items").compactMap(\.members)
        let last = self.events[start...].lastIndex { event in
            guard event.region == request.region, let item = items[event.id] else { return false }
            return !request.isRead
                || returned.contains { $0.allSatisfy { item[$0.name] == $0.value } }
        }
        let events = self.values.makeEvents(for: request, result: result, versions: [])
        self.events.insert(contentsOf: events, at: last.map { $0 + 1 } ?? start)
    }
}
