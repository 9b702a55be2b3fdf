import ClusterCommands
import CommandKit
import ControlAPI
import Emulators
import EventLoop
import HTTP
import JSON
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
        /// The level of the code under test.
        var level: Int?
        /// The tables of the baseline, by number.
        var tableNames: [Int: String] = [:]
        var rival: RivalScript?
        /// Orders the requests of the test's threads and tasks.
        var isScheduled: Bool

        init(like baseline: Run? = nil, level: Int? = nil) {
            (self.tableNames, self.level) = (baseline?.tableNames ?? [:], level)
            self.isScheduled = baseline?.isScheduled == true
        }
    }

    /// An SDK that retries more often than this outlasts a persistent error.
    private static let persistentErrorsMax = 12
    private static let delayMilliseconds: UInt64 = 100

    private let settings: Settings
    private let cluster: RunCluster
    private let tables: ClusterTables
    private let loop: EventLoop
    private let split: RegionSplit
    private let turnstile = AsyncMutex()
    private let tokens = TransactionTokens()
    private var player: RivalPlayer?
    private let scheduler: ClientScheduler?

    private(set) var recorder: RequestRecorder
    private var run: Run {
        get { self.recorder.run }
        _modify { yield &self.recorder.run }
    }
    private var lateWrites: [(request: ProxyRequest, index: Int, isOvertaken: Bool)] = []
    /// Whether tables are made global, and the request since which the standby serves.
    private var isSplit = false
    private var diversion: (effect: Effect, statement: Int?)?
    private var duplicateDelivery: (injection: Injection, fault: String)?
    private var isFinished = false
    private var failure: ClusterError?

    init(
        _ settings: Settings,
        _ cluster: RunCluster,
        _ tables: ClusterTables,
        _ recorder: RequestRecorder,
        scheduler: ClientScheduler?,
        on loop: EventLoop
    ) {
        (self.recorder, self.scheduler) = (recorder, scheduler)
        (self.settings, self.cluster, self.tables, self.loop) = (settings, cluster, tables, loop)
        self.split = RegionSplit(cluster, tables)
        self.player = settings.rival.map {
            RivalPlayer($0, tables, self.split, tokens: self.tokens, isStrong: settings.isStrong)
        }
    }

    func enter(_ phase: Phase) async {
        await self.turnstile.lock()
        defer { self.turnstile.unlock() }
        if phase == .teardown { await self.settle() }
        self.recorder.phase = phase
    }

    /// Ends all faults and returns the record; throws if the cluster has failed.
    func finish() async throws(ClusterError) -> Run {
        await self.enter(.teardown)
        self.isFinished = true
        if let failure = self.failure { throw failure }
        if let player = self.player {
            self.run.race = player.record
            self.run.blocker = self.run.blocker ?? player.blocker
        }
        self.run.isScheduled = self.scheduler != nil
        if let injection = self.settings.injections.first, let planned = injection.preemptions,
            self.scheduler?.preemptions.count ?? .max < planned.count
        {
            self.run.hits.insert(injection)
        }
        return self.run
    }

    func respond(to request: ProxyRequest) async -> ProxyResponse? {
        if request.path == Emulator.resetPath {
            self.noteTableChange()
            for name in self.recorder.tables.keys { await self.forget(name) }
        }
        guard let operation = request.operation, let body = try? JSONValue(parsing: request.body)
        else { return await self.forward(request) }
        let summary = RequestSummary(operation: operation, body: body)
        let home = self.tables.home(of: request)
        let names = summary.tables.sorted().map { ClusterTables.Name(region: home, table: $0) }
        var turn: Turn?
        if let scheduler = self.scheduler, self.recorder.phase == .call, !summary.parts.isEmpty,
            let client = request.site?.client
        {
            turn = await scheduler.turn(of: client)
        }
        await self.turnstile.lock()
        let (response, isDelayed) =
            summary.parts.isEmpty && operation != "GetRecords"
            ? (await self.manage(request, operation, names.first), false)
            : await self.intercept(request, summary, body, names, turn: turn)
        if turn != nil { self.scheduler?.endTurn(of: self.run.exchanges.last) }
        self.turnstile.unlock()
        if isDelayed { await self.loop.sleep(milliseconds: Self.delayMilliseconds) }
        return response
    }

    private func forward(
        _ request: ProxyRequest,
        to region: String? = nil,
        query: String? = nil,
        body: JSONValue? = nil
    )
        async -> ProxyResponse?
    {
        // The program of a run that is over must not change the next run's tables.
        guard !self.isFinished else { return nil }
        var (body, region) = (body, region)
        if request.operation?.hasPrefix("TransactWrite") == true
            || request.operation == "ExecuteTransaction",
            let json = try? JSONValue(parsing: request.body)
        {
            body = self.tokens.replaced(in: json) ?? body
        }
        if body != nil { region = region ?? self.tables.home(of: request) }
        return await self.tables.pool.send(
            request.forwarded(query: query, body: body),
            to: region.map { self.tables.region(for: $0).port } ?? self.tables.homePort,
            keepsAlive: request.message.keepsAlive
        )
    }

    // MARK: Requests on tables

    /// Hides the replicas that exploration has added.
    private func manage(_ request: ProxyRequest, _ operation: String, _ name: ClusterTables.Name?)
        async -> ProxyResponse?
    {
        let isUndoable = ["Describe", "List", "CreateTable"].contains(where: operation.hasPrefix)
        if !isUndoable { self.noteTableChange() }
        if let site = request.site, site.arguments != nil { self.recorder.openingSite = site }
        guard let name else { return await self.forward(request) }
        if operation == "CreateTable" {
            self.run.createdTables.append((name.table, self.run.exchanges.count))
        }
        if operation == "GetShardIterator" { self.recorder.streamTable = name.table }
        if operation == "DeleteTable", self.recorder.tables[name] != nil { await self.forget(name) }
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

    private func noteTableChange() {
        if self.recorder.phase == .call { self.run.lastTableChange = self.run.exchanges.count }
    }

    /// Prepares for the deletion of a table by the program.
    private func forget(_ name: ClusterTables.Name) async {
        await self.settle()
        await self.tables.removeReplicas(of: name)
        self.split.forget(name)
        self.recorder.tables[name] = nil
    }

    /// Learns the keys of tables, and makes them global if the run calls for that.
    private func prepare(_ names: [ClusterTables.Name]) async {
        for name in names {
            if self.recorder.tables[name] == nil,
                let description = try? await self.tables.describe(name)
            {
                let isGlobal =
                    self.tables.added[name] == nil
                    && description.replicaRegions.contains { $0 != name.region }
                self.recorder.add(
                    name,
                    description,
                    isGlobal: isGlobal,
                    usualNames: self.settings.tableNames
                )
            }
            guard self.recorder.tables[name] != nil, self.isSplit || self.settings.isStrong,
                self.run.blocker == nil
            else { continue }
            do throws(ClusterError) {
                let holds = self.isSplit && !self.settings.isControlRun
                try await self.split.add(name, isStrong: self.settings.isStrong, holds: holds)
            } catch {
                self.run.blocker = error.message
            }
        }
    }

    /// Ends the faults that have begun, and notes what the regions converge to.
    private func settle() async {
        for late in self.lateWrites { await self.land(late.request, late.index) }
        (self.lateWrites, self.isSplit, self.diversion) = ([], false, nil)
        do throws(ClusterError) {
            try await self.player?.endCall()
            if let (injection, id) = self.duplicateDelivery.take() {
                let report = try await self.cluster.call(SupervisorAPI.heal, .init { $0.id = id })
                if report.healed.first?.requests?.hitCount != 0 { self.run.hits.insert(injection) }
            }
            if self.settings.injections.isEmpty, !self.run.hasTriggers,
                self.recorder.tables.values.contains(where: {
                    $0.description["LatestStreamArn"] != nil
                })
            {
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
        _ body: JSONValue,
        _ names: [ClusterTables.Name],
        turn: Turn?
    ) async -> (ProxyResponse?, isDelayed: Bool) {
        await self.prepare(names)
        var exchange = self.recorder.identify(
            request,
            summary,
            body,
            home: self.tables.home(of: request)
        )
        if self.settings.isStrong { exchange.isOfStrongTable = true }
        exchange.turn = turn
        let isTarget = self.settings.injections.contains { $0.target == exchange.id }
        guard self.recorder.admits(exchange, isTarget: isTarget) else {
            return (await self.forward(request, to: self.divertedRegion(request, names)), false)
        }
        do throws(ClusterError) { try await self.player?.willSend(exchange, after: self.run) } catch
        { self.failure = error }
        let index = self.run.exchanges.count
        let injection =
            exchange.firstAttempt == nil
            ? await self.begin(exchange, names) : self.injection(forRetry: exchange)
        let region = self.divertedRegion(request, names)
        let response = await self.execute(request, &exchange, in: region, with: injection)
        if let injection, exchange.effect != nil {
            self.run.hits.insert(injection)
            if exchange.error != nil {
                self.recorder.awaitedRetries[exchange.digest] = exchange.firstAttempt ?? index
            }
        }
        self.run.exchanges.append(exchange)
        self.player?.didSend(exchange)
        await self.landLateWrites(after: exchange)
        if exchange.effect == .lateWrite {
            self.lateWrites.append((request, index, injection?.isOvertaken == true))
        }
        return (response, exchange.effect == .delay)
    }

    /// The fault that goes on to hit a retry of its target.
    private func injection(forRetry retry: Exchange) -> Injection? {
        guard let first = retry.firstAttempt,
            let injection = self.run.hits.first(where: { $0.target == retry.id })
        else { return nil }
        let attempts = self.run.exchanges[first...].count { $0.id == retry.id }
        if injection.effect == .transactionInProgress { return attempts == 1 ? injection : nil }
        let isOfSDK = retry.invocation == self.run.exchanges[first].invocation
        return injection.variant == .persistent && isOfSDK && attempts < Self.persistentErrorsMax
            ? injection : nil
    }

    /// Starts the faults that begin with this request, and returns the one that it is to carry.
    private func begin(_ exchange: Exchange, _ names: [ClusterTables.Name]) async -> Injection? {
        if self.settings.injections.contains(where: { $0.heldFrom == exchange.id }) {
            self.isSplit = true
            await self.prepare(names)
        }
        guard !self.settings.isControlRun else { return nil }
        let duplicate = Effect.duplicateDelivery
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
        guard let injection, injection.rival == nil, injection.preemptions == nil else {
            return nil
        }
        guard injection.effect.isMultiRegion else { return injection }
        if self.isSplit {
            if injection.effect == .partialTransaction {
                await self.deliverFirstWrite(of: injection.heldFrom)
            }
            self.diversion = (injection.effect, exchange.site?.statement)
            self.run.hits.insert(injection)
        }
        return nil
    }

    private func deliverFirstWrite(of id: RequestID?) async {
        guard let index = id.flatMap(self.run.index),
            let change = self.run.exchanges[index].changes.first(where: {
                $0.isHeld && $0.before != $0.after
            })
        else { return }
        do throws(ClusterError) { try await self.split.deliverNext(of: change.part.table) } catch {
            self.failure = error
        }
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
        with injection: Injection?
    ) async -> ProxyResponse? {
        let home = self.tables.home(of: request)
        exchange.region = region ?? home
        var changes: [Exchange.Change] = []
        for case (let part, let item?) in zip(exchange.request.parts, exchange.items)
        where part.kind.isWrite && injection?.effect != .error {
            let image = await self.tables.item(
                item.key,
                .init(region: exchange.region, table: part.table)
            )
            let isHeld = self.split.isHeld(.init(region: home, table: part.table))
            changes.append(
                .init(item: item, part: part, before: image, after: image, isHeld: isHeld)
            )
        }
        let response = await self.send(request, exchange, to: region, with: injection)
        if response?.isFaulted == true, let injection { exchange.effect = injection.effect }
        exchange.record(response)
        let isUnconfirmed =
            exchange.effect == .lostResponse
            || exchange.effect == .transactionInProgress && exchange.firstAttempt == nil
        for var change in changes
        where (exchange.error == nil || isUnconfirmed)
            && !exchange.unprocessed.contains(change.item.id)
        {
            let name = ClusterTables.Name(region: exchange.region, table: change.part.table)
            change.after = await self.tables.item(change.item.key, name)
            self.recorder.imageBytes +=
                change.before.serialized().count + change.after.serialized().count
            exchange.changes.append(change)
        }
        return response
    }

    private func send(
        _ request: ProxyRequest,
        _ exchange: Exchange,
        to region: String?,
        with injection: Injection?
    ) async -> ProxyResponse? {
        guard let injection else { return await self.forward(request, to: region) }
        let name = ClusterTables.Name(
            region: exchange.region,
            table: exchange.request.parts.first?.table ?? ""
        )
        let earlier = injection.effect.kind == .staleData ? self.run.exchanges : []
        return await FaultedSend(
            body: (try? JSONValue(parsing: request.body)) ?? [:],
            exchange: exchange,
            table: self.recorder.tables[name]?.description,
            recentWrites: earlier.filter { $0.isOfProgram(at: self.settings.level) }.flatMap(
                \.changes
            )
            .filter { $0.before != $0.after && exchange.concerns($0) }
        ) { query, body in
            await self.forward(request, to: region, query: query, body: body)
        }.response(with: injection)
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
        _ = await self.execute(request, &exchange, in: nil, with: nil)
        // The client never sees the result.
        exchange.error = nil
        self.run.exchanges.append(exchange)
    }
}
