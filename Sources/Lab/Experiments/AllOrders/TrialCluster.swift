import CommandKit
import ControlAPI
import EventLoop
import LabKit
import Primitives
import RunReports
import UserText

/// The cluster of the trials, whose changes move only when they are delivered.
///
/// MRSC tables replicate within each write. Their streams are paused instead, so that a play on one
/// copy can keep its changes from the functions of the other regions. A stream with a trigger is
/// paused too, so that its function cannot run before a delivery.
@MainLoop final class TrialCluster {
    let handle: TestClusterHandle
    private(set) var tables: [SupervisorAPI.TableSummary] = []
    private(set) var hasTriggers = false
    private var cursor: UInt64?
    private var returnedRequests: [LoggedRequest] = []
    private var pausedStreams: [String] = []
    private var indexPauses: [String] = []

    private static let drainTimeout: Nanoseconds = .seconds(30)

    init(_ handle: TestClusterHandle) { self.handle = handle }

    var eventualTables: [String] {
        self.tables.filter { $0.replicas.count > 1 && $0.consistency != "STRONG" }.map(\.name)
    }

    private var regions: [String] { self.handle.state.regions.map(\.name) }

    private func call<Request, Response>(_ route: Route<Request, Response>, _ request: Request)
        async throws(CheckStopped) -> Response
    {
        do { return try await self.handle.callControlAPI(route, request) } catch {
            throw CheckStopped("the cluster failed: \(error.message)")
        }
    }

    /// Pauses replication for the rest of the run.
    ///
    /// The services must have created their tables.
    func takeControl() async throws(CheckStopped) {
        self.tables = try await self.call(SupervisorAPI.tables, NoParameters()).tables
        let triggers = try await self.call(SupervisorAPI.triggers, NoParameters()).triggers
        self.hasTriggers = !triggers.isEmpty
        self.pausedStreams = self.tables.filter { table in
            table.consistency == "STRONG" && table.stream != nil
                || triggers.contains { $0.table == table.name }
        }.map(\.name)
        for region in self.regions.dropLast() where !self.eventualTables.isEmpty {
            let pause = FaultSpec.PauseReplication {
                ($0.a, $0.tables) = (region, self.eventualTables)
            }
            try await self.inject(.pauseReplication(pause))
        }
        for table in self.pausedStreams {
            try await self.inject(.pauseStream(.init { $0.table = table }))
        }
        self.cursor = try await self.call(SupervisorAPI.requests, .init { $0.limit = 1 }).next
    }

    /// Returns the requests that have ended since the last call.
    func takeRequests() async throws(CheckStopped) -> [LoggedRequest] {
        let query = RequestLogQuery {
            ($0.after, $0.limit) = (self.cursor, RequestLogQuery.limitMax)
        }
        let page = try await self.call(SupervisorAPI.requests, query)
        guard page.missed == 0 else {
            throw CheckStopped(
                "the services sent over \(RequestLogQuery.limitMax) requests during one call"
            )
        }
        self.cursor = page.next
        defer { self.returnedRequests = [] }
        return self.returnedRequests + page.requests
    }

    /// Makes requests part of the next result of ``takeRequests()``.
    func putBack(_ requests: [LoggedRequest]) { self.returnedRequests += requests }

    // MARK: Moving changes

    /// Delivers all pending replication, and returns the first hundred changes to each region.
    func replicate() async throws(CheckStopped) -> [PendingChange] {
        guard !self.eventualTables.isEmpty else { return [] }
        let isOnlyPause = self.indexPauses.isEmpty && self.pausedStreams.isEmpty
        var changes: [PendingChange] = []
        for destination in isOnlyPause ? [nil] : self.regions.map(Optional.some) {
            let request = DeliverChangesRequest { ($0.all, $0.destination) = (true, destination) }
            changes += try await self.call(SupervisorAPI.deliver, request).delivered
        }
        return changes.filter { $0.kind == .replication }
    }

    func listPendingChanges(to region: String) async throws(CheckStopped) -> [PendingChange] {
        let request = PendingChangesRequest { $0.destination = region }
        return try await self.call(SupervisorAPI.pending, request).changes
    }

    func deliver(_ changes: [PendingChange]) async throws(CheckStopped) {
        let request = DeliverChangesRequest { $0.ids = changes.map(\.id) }
        _ = try await self.call(SupervisorAPI.deliver, request)
    }

    /// Lets the paused streams of one region, or of all, have their changes.
    private func feedStreams(of region: String?) async throws(CheckStopped) -> Bool {
        guard !self.pausedStreams.isEmpty else { return false }
        let request = DeliverChangesRequest {
            ($0.all, $0.source, $0.destination) = (true, region, "stream")
        }
        return try await self.call(SupervisorAPI.deliver, request).count > 0
    }

    /// Waits until the triggers have processed their streams, and returns whether any had not.
    ///
    /// Of the paused streams, only those of `region` move; nil moves all.
    func drainStreams(of region: String?, isInterrupted: () -> Bool) async throws(CheckStopped)
        -> Bool
    {
        let (loop, start) = (self.handle.loop, self.handle.loop.now)
        var hasWaited = false
        while !isInterrupted() {
            let hasFed = try await self.feedStreams(of: region)
            guard self.hasTriggers else { break }
            hasWaited = hasWaited || hasFed
            let triggers = try await self.call(SupervisorAPI.triggers, NoParameters()).triggers
            let pending = triggers.first {
                $0.enabled && !$0.deleted && (!$0.known || $0.behind || $0.waiting ?? 0 > 0)
                    && ($0.region == region ?? $0.region || !self.pausedStreams.contains($0.table))
            }
            guard let pending else { break }
            guard loop.now < start + Self.drainTimeout else {
                throw CheckStopped(
                    "the function for \(pending.table) in \(pending.region) did not process its "
                        + "records within \(DisplayFormat.duration(Self.drainTimeout))"
                        + (pending.lastError.map { ": " + $0.prefix(300) } ?? "")
                )
            }
            hasWaited = true
            await loop.sleep(milliseconds: 3)
        }
        return hasWaited
    }

    // MARK: Faults

    @discardableResult func inject(_ spec: FaultSpec) async throws(CheckStopped) -> String {
        try await self.call(SupervisorAPI.injectFault, FaultRequest(spec)).id
    }

    func heal(_ id: String) async throws(CheckStopped) {
        _ = try await self.call(SupervisorAPI.heal, HealFaultsRequest { $0.id = id })
    }

    func holdIndexes() async throws(CheckStopped) {
        for table in self.tables where table.indexes.contains(where: { $0.kind == "global" }) {
            self.indexPauses.append(
                try await self.inject(.pauseIndex(.init { $0.table = table.name }))
            )
        }
    }

    func releaseIndexes() async throws(CheckStopped) {
        guard !self.indexPauses.isEmpty else { return }
        // A delivery responds when the indexes have applied the changes, and a heal does not.
        _ = try await self.call(SupervisorAPI.deliver, DeliverChangesRequest { $0.all = true })
        while let id = self.indexPauses.popLast() { try await self.heal(id) }
    }

    /// Cuts the calls of every copy to other regions, and returns the faults' IDs.
    func cutCopies() async throws(CheckStopped) -> [String] {
        var ids: [String] = []
        for region in self.regions.dropLast() {
            let cut = FaultSpec.partition(
                .init { ($0.a, $0.b, $0.servicesOnly) = (region, "rest", true) }
            )
            ids.append(try await self.inject(cut))
        }
        return ids
    }

    func restart(_ copy: String) async throws(CheckStopped) {
        try await self.inject(.restart(.init { $0.target = copy }))
    }

    /// Makes one write fail, and returns the fault's ID.
    ///
    /// The write gets an error that no SDK retries, or with `isSilent` no response.
    func failWrite(at position: Int, isSilent: Bool) async throws(CheckStopped) -> String {
        let options = FaultSpec.RequestFaultOptions {
            ($0.effect, $0.error) = ("error", isSilent ? "timeout" : "AccessDeniedException")
            ($0.selector.operations, $0.selector.nth) = (["writes"], UInt64(position))
        }
        return try await self.inject(.request(options))
    }
}
