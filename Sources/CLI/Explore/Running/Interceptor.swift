import ClusterCommands
import CommandKit
import ControlAPI
import Emulators
import EventLoop
import HTTP
import JSON
import Primitives
import RequestFaults
import TemporaryClusters

/// Handles the program's requests during one run: records each, and applies the trial's faults.
///
/// Item requests execute one at a time, so the images around a write are exactly its own.
@MainLoop final class Interceptor {
    struct Settings {
        var injections: [Injection] = []
        /// Makes tables global as the injections would, but injects nothing.
        var isControlRun = false
        /// Makes every table an MRSC table when it is first used.
        var isStrong = false
    }

    private struct Table {
        var number: Int
        var keyNames: [String]
    }

    private static let exchangesMax = 5_000
    private static let imageBytesMax = 32 << 20
    private static let delayMilliseconds: UInt64 = 100

    private let settings: Settings
    private let cluster: RunCluster
    private let tables: ClusterTables
    private let loop: EventLoop
    private let split: RegionSplit
    private let turnstile = Turnstile()

    private var run = Run()
    private var phase = Phase.call
    private var known: [ClusterTables.Name: Table] = [:]
    private var tableCount = 0
    private var streamTable: String?
    private var occurrences: [String: Int] = [:]
    private var imageBytes = 0
    /// The first attempts of the requests whose latest attempt got an injected error, by digest.
    private var awaitedRetries: [UInt64: Int] = [:]
    private var lateWrites: [(request: ProxyRequest, index: Int, isOvertaken: Bool)] = []
    /// Whether tables are made global, and the request since which the standby serves.
    private var isSplit = false
    private var diversion: (effect: Effect, statement: Int?)?
    private var duplicateDelivery: (injection: Injection, fault: String)?
    private var isFinished = false
    private var failure: ClusterError?

    init(_ settings: Settings, _ cluster: RunCluster, _ tables: ClusterTables, on loop: EventLoop) {
        (self.settings, self.cluster, self.tables, self.loop) = (settings, cluster, tables, loop)
        self.split = RegionSplit(cluster, tables)
    }

    func enter(_ phase: Phase) async {
        await self.turnstile.enter()
        defer { self.turnstile.leave() }
        if phase == .teardown { await self.settle() }
        self.phase = phase
    }

    /// Ends all faults and returns the record; throws if the cluster has failed.
    func finish() async throws(ClusterError) -> Run {
        await self.enter(.teardown)
        self.isFinished = true
        if let failure = self.failure { throw failure }
        return self.run
    }

    func respond(to request: ProxyRequest) async -> ProxyResponse? {
        if request.path == Emulator.resetPath {
            for name in self.known.keys { await self.forget(name) }
        }
        guard let operation = request.operation, let body = try? JSONValue(parsing: request.body)
        else { return await self.forward(request) }
        let summary = RequestSummary(operation: operation, body: body)
        let home = self.tables.home(of: request)
        let names = summary.tables.sorted().map { ClusterTables.Name(region: home, table: $0) }
        await self.turnstile.enter()
        let (response, isDelayed) =
            summary.parts.isEmpty && operation != "GetRecords"
            ? (await self.manage(request, operation, names.first), false)
            : await self.intercept(request, summary, names)
        self.turnstile.leave()
        if isDelayed { await self.loop.sleep(milliseconds: Self.delayMilliseconds) }
        return response
    }

    private func forward(
        _ request: ProxyRequest,
        to region: String? = nil,
        effect: RequestEffect? = nil
    )
        async -> ProxyResponse?
    {
        // The program of a run that is over must not change the next run's tables.
        guard !self.isFinished else { return nil }
        return await self.tables.pool.send(
            request.forwarded(query: effect.map { "\(RequestEffect.parameter)=\($0.rawValue)" }),
            to: region.map { self.tables.region(for: $0).port } ?? self.tables.homePort,
            keepsAlive: request.message.keepsAlive
        )
    }

    // MARK: Requests on tables

    /// Hides the replicas that exploration has added.
    private func manage(_ request: ProxyRequest, _ operation: String, _ name: ClusterTables.Name?)
        async -> ProxyResponse?
    {
        guard let name else { return await self.forward(request) }
        if operation == "GetShardIterator" { self.streamTable = name.table }
        if operation == "DeleteTable", self.known[name] != nil { await self.forget(name) }
        let response = await self.forward(request)
        if name.region != request.signedRegion || operation == "UpdateTable" {
            self.tables.reloadRegions()
        }
        guard operation == "DescribeTable", self.tables.added[name] != nil,
            var table = response?.json["Table"]
        else { return response }
        for member in ["Replicas", "GlobalTableVersion", "MultiRegionConsistency"] {
            table[member] = nil
        }
        return ProxyResponse(["Table": table])
    }

    /// Prepares for the deletion of a table by the program.
    private func forget(_ name: ClusterTables.Name) async {
        await self.settle()
        await self.tables.removeReplicas(of: name)
        self.split.forget(name)
        self.known[name] = nil
    }

    /// Learns the keys of tables, and makes them global if the run calls for that.
    private func prepare(_ names: [ClusterTables.Name]) async {
        for name in names {
            if self.known[name] == nil, let description = try? await self.tables.describe(name) {
                self.known[name] = Table(number: self.tableCount, keyNames: description.keyNames)
                self.tableCount += 1
            }
            guard self.known[name] != nil, self.isSplit || self.settings.isStrong,
                self.run.obstacle == nil
            else { continue }
            do throws(ClusterError) {
                let holds = self.isSplit && !self.settings.isControlRun
                try await self.split.add(name, isStrong: self.settings.isStrong, holds: holds)
            } catch {
                self.run.obstacle = error.message
            }
        }
    }

    /// Ends the faults that have begun, and notes what the regions converge to.
    private func settle() async {
        for late in self.lateWrites { await self.land(late.request, late.index) }
        (self.lateWrites, self.isSplit, self.diversion) = ([], false, nil)
        do throws(ClusterError) {
            if let (injection, id) = self.duplicateDelivery.take() {
                let report = try await self.cluster.call(SupervisorAPI.heal, .init { $0.id = id })
                if report.healed.first?.requests?.hitCount != 0 { self.run.hits.insert(injection) }
            }
            if self.settings.injections.isEmpty, !self.run.hasTriggers, !self.known.isEmpty {
                let triggers = try await self.cluster.call(SupervisorAPI.triggers).triggers
                self.run.hasTriggers = !triggers.isEmpty
            }
            try await self.split.release()
        } catch {
            self.failure = error
        }
        for exchange in self.run.exchanges {
            for change in exchange.changes
            where change.isHeld && self.run.converged[change.item.id] == nil {
                let name = ClusterTables.Name(region: exchange.region, table: change.part.table)
                self.run.converged[change.item.id] = await self.tables.item(change.item.key, name)
            }
        }
    }

    // MARK: Requests on items

    private func intercept(
        _ request: ProxyRequest,
        _ summary: RequestSummary,
        _ names: [ClusterTables.Name]
    ) async -> (ProxyResponse?, isDelayed: Bool) {
        await self.prepare(names)
        if self.run.exchanges.count >= Self.exchangesMax || self.imageBytes > Self.imageBytesMax {
            self.run.isTruncated = true
            return (await self.forward(request, to: self.divertedRegion(request, names)), false)
        }
        var exchange = self.identify(request, summary)
        let index = self.run.exchanges.count
        let injection = exchange.firstAttempt == nil ? await self.begin(exchange, names) : nil
        var effect: RequestEffect?
        if case .request(let single) = injection?.effect { effect = single }
        let region = self.divertedRegion(request, names)
        // The proxy delays responses and writes itself, because it knows what comes next.
        let asked = effect == .lateWrite ? .error : effect == .delay ? nil : effect
        let response = await self.execute(request, &exchange, in: region, effect: asked)
        if let injection, response?.isFaulted == true || effect == .delay {
            exchange.effect = effect
            self.run.hits.insert(injection)
            if exchange.error != nil { self.awaitedRetries[exchange.digest] = index }
        }
        self.run.exchanges.append(exchange)
        await self.landLateWrites(after: exchange)
        if exchange.effect == .lateWrite {
            self.lateWrites.append((request, index, injection?.isOvertaken == true))
        }
        return (response, effect == .delay)
    }

    private func identify(_ request: ProxyRequest, _ summary: RequestSummary) -> Exchange {
        let home = self.tables.home(of: request)
        let tables = summary.parts.map { self.known[.init(region: home, table: $0.table)] }
        let shapes = zip(summary.parts, tables).map { part, table in
            [
                part.kind.rawValue, "t\(table?.number ?? -1)", part.index, part.update,
                part.condition,
            ]
            .compactMap { $0 }.joined(separator: " ")
        }
        let shape = Set(shapes).sorted().joined(separator: "; ")
        var exchange = Exchange(
            id: RequestID(operation: summary.operation, shape: shape, occurrence: 0),
            request: summary,
            digest: XXHash64.hash(Array(summary.operation.utf8) + request.body),
            phase: self.phase,
            site: request.site,
            region: home
        )
        exchange.items = zip(summary.parts, tables).map { part, table in
            guard let table, part.index == nil, let key = part.attributes.key(table.keyNames)
            else { return nil }
            return Exchange.Item(id: ItemID(table: table.number, key: key.serialized()), key: key)
        }
        if summary.parts.isEmpty { exchange.streamTable = self.streamTable }
        if let first = self.awaitedRetries.removeValue(forKey: exchange.digest) {
            (exchange.id, exchange.firstAttempt) = (self.run.exchanges[first].id, first)
        } else {
            exchange.id.occurrence = self.occurrences[exchange.kind, default: 0]
            self.occurrences[exchange.kind] = exchange.id.occurrence + 1
        }
        return exchange
    }

    /// Starts the faults that begin with this request, and returns the one that it is to carry.
    private func begin(_ exchange: Exchange, _ names: [ClusterTables.Name]) async -> Injection? {
        if self.settings.injections.contains(where: { $0.heldFrom == exchange.id }) {
            self.isSplit = true
            await self.prepare(names)
        }
        guard !self.settings.isControlRun else { return nil }
        let duplicate = Effect.request(.duplicateDelivery)
        let injections = self.settings.injections
        // A trigger can run at any time, so this fault lasts from the first request on.
        if self.run.exchanges.isEmpty,
            let injection = injections.first(where: { $0.effect == duplicate })
        {
            do throws(ClusterError) {
                let request = try CommandCatalog.parseFault(["request", "--effect", duplicate.name])
                let fault = try await self.cluster.call(SupervisorAPI.injectFault, request)
                self.duplicateDelivery = (injection, fault.id)
            } catch {
                self.failure = error
            }
        }
        let injection = injections.first { $0.target == exchange.id && $0.effect != duplicate }
        guard let injection else { return nil }
        guard injection.effect.isMultiRegion else { return injection }
        if self.isSplit {
            self.diversion = (injection.effect, exchange.site?.statement)
            self.run.hits.insert(injection)
        }
        return nil
    }

    /// The standby region, if it serves this request.
    private func divertedRegion(_ request: ProxyRequest, _ names: [ClusterTables.Name]) -> String? {
        guard let (effect, statement) = self.diversion, request.operation != "GetRecords" else {
            return nil
        }
        if effect == .activeActive {
            // An operation is one statement of the test, or one request where that is unknown.
            let isSameOperation = request.site?.statement == statement
            if !isSameOperation || statement == nil { self.diversion = nil }
            guard isSameOperation else { return nil }
        }
        return names.first.flatMap { self.split.standbys[$0] }
    }

    /// Sends the request, and records what it did to its items.
    private func execute(
        _ request: ProxyRequest,
        _ exchange: inout Exchange,
        in region: String?,
        effect: RequestEffect?
    ) async -> ProxyResponse? {
        let home = self.tables.home(of: request)
        exchange.region = region ?? home
        var changes: [Exchange.Change] = []
        for case (let part, let item?) in zip(exchange.request.parts, exchange.items)
        where part.kind.isWrite {
            let image = await self.tables.item(
                item.key,
                .init(region: exchange.region, table: part.table)
            )
            let isHeld = self.split.isHeld(.init(region: home, table: part.table))
            changes.append(
                .init(item: item, part: part, before: image, after: image, isHeld: isHeld)
            )
        }
        let response = await self.forward(request, to: region, effect: effect)
        let json = response?.json ?? .null
        exchange.error = response?.status == 200 ? nil : json.errorName ?? "no response"
        exchange.scannedCount = json["ScannedCount"]?.int ?? json.list("Items").count
        let rest: JSONValue = ["RequestItems": json["UnprocessedItems"] ?? [:]]
        let unprocessed = RequestSummary(operation: "BatchWriteItem", body: rest).parts
        let isApplied =
            exchange.error == nil || effect == .lostResponse && response?.isFaulted == true
        for var change in changes where isApplied {
            let keyNames = (change.item.key.members ?? []).map(\.name)
            let isUnprocessed = unprocessed.contains {
                $0.table == change.part.table && $0.attributes.key(keyNames) == change.item.key
            }
            guard !isUnprocessed else {
                exchange.unprocessed.append(change.item.id)
                continue
            }
            let name = ClusterTables.Name(region: exchange.region, table: change.part.table)
            change.after = await self.tables.item(change.item.key, name)
            self.imageBytes += change.before.serialized().count + change.after.serialized().count
            exchange.changes.append(change)
        }
        return response
    }

    /// Applies the late writes that have waited for this request.
    private func landLateWrites(after exchange: Exchange) async {
        let written = Set(exchange.changes.map(\.item.id))
        let waiting = self.lateWrites
        self.lateWrites = []
        for late in waiting {
            let isOvertaken =
                exchange.firstAttempt != late.index
                && self.run.exchanges[late.index].items.contains {
                    $0.map(\.id).map(written.contains) == true
                }
            if late.isOvertaken ? isOvertaken : exchange.request.isWrite {
                await self.land(late.request, late.index)
            } else {
                self.lateWrites.append(late)
            }
        }
    }

    private func land(_ request: ProxyRequest, _ index: Int) async {
        var exchange = self.run.exchanges[index]
        exchange.firstAttempt = index
        _ = await self.execute(request, &exchange, in: nil, effect: nil)
        // The client never sees the result.
        exchange.error = nil
        self.run.exchanges.append(exchange)
    }
}
