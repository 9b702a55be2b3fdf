import CommandKit
import ControlAPI
import EventLoop
import JSON
import LabKit
import Primitives

/// Runs a demo file on real processes, through the control API.
@MainLoop final class ClusterBackend: ScriptBackend {
    /// A fault ends by itself after this time, in case the player dies.
    private static let faultMillisecondsMax: UInt64 = 3_600_000

    let regions: [String]
    private let tables: [String]
    /// Sets the demo's tables apart on a cluster that others use too; nil on a temporary one.
    private let runID: String?
    private let loop: EventLoop
    private let http: HTTPClient
    private let port: UInt16
    private var faultIDs: [String] = []
    private var pauseIDs: [String] = []
    private var addedNodes: [String] = []
    private var hasLoad: Bool = false
    private(set) var hasChangedNodes: Bool = false
    /// Makes every wait fail.
    var isCanceled: Bool = false

    init(_ script: DemoScript, runID: String?, controlPort: UInt16, on loop: EventLoop) {
        (self.regions, self.tables, self.runID) = (script.regions, script.declaredTables, runID)
        (self.loop, self.http, self.port) = (loop, HTTPClient(loop), controlPort)
    }

    @discardableResult func call<Request, Response>(
        _ route: Route<Request, Response>,
        _ request: Request = Request()
    ) async throws(ClusterError) -> Response {
        try await self.http.callControlAPI(route, request, port: self.port)
    }

    /// Returns the name that a table of the file has on the cluster.
    func storedName(of table: String) -> String {
        self.runID.map { "atoll-demo-\(table)-\($0)" } ?? table
    }

    var now: Nanoseconds { self.loop.now }

    func sleep(for span: Nanoseconds) async throws(ClusterError) {
        let end = self.now + span
        repeat {
            guard !self.isCanceled else { throw ClusterError("the demo was ended", hint: "") }
            // Short sleeps notice the end of the demo.
            await self.loop.sleep(
                milliseconds: min(100, 1 + (end - min(end, self.now)) / 1_000_000)
            )
        } while self.now < end
    }

    // MARK: Requests and changes

    func send(_ request: EncodedRequest, in region: Int, as sender: RequestSender)
        async throws(ClusterError) -> SupervisorAPI.DynamoDBResponse
    {
        var message = SupervisorAPI.DynamoDBRequest()
        (message.region, message.operation) = (self.regions[region], request.operation)
        (message.asClient, message.viaDax) = (sender != .player, sender == .clientOfCache)
        message.request = request.body.mappingTableNames(self.storedName).mappingStrings {
            guard let runID = self.runID else { return .string($1) }
            // DynamoDB remembers a token for ten minutes, so each run needs its own.
            if $0 == "ClientRequestToken" { return .string("\($1)-\(runID)") }
            guard $0 == "Statement", request.operation.hasPrefix("Execute") else {
                return .string($1)
            }
            return .string(StatementText($1).renamingTable(self.storedName).statement)
        }
        return try await self.call(SupervisorAPI.dynamoDB, message)
    }

    func readItems(of table: String, in region: Int, isConsistent: Bool)
        async throws(ClusterError) -> [JSONValue]?
    {
        try await self.scan(table, in: region, isConsistent: isConsistent)
    }

    func pendingChanges(from region: Int) async throws(ClusterError) -> [PendingChange] {
        var changes: [PendingChange] = []
        for table in self.tables {
            var request = PendingChangesRequest()
            (request.source, request.table) = (self.regions[region], self.storedName(of: table))
            request.limit = 1_000
            var list = PendingChanges()
            try await self.wait(for: "the pending changes") { () throws(ClusterError) in
                list = try await self.call(SupervisorAPI.pending, request)
                return list.unknown.isEmpty
            }
            for index in list.changes.indices { list.changes[index].table = table }
            changes += list.changes
        }
        return changes
    }

    func deliver(_ ids: [String], from region: Int) async throws(ClusterError) {
        try await self.call(SupervisorAPI.deliver, .init { $0.ids = ids })
    }

    // MARK: Faults

    func pauseReplication(of tables: [String]) async throws(ClusterError) {
        for region in self.regions.dropLast() {
            let pause = FaultSpec.PauseReplication { ($0.a, $0.tables) = (region, tables) }
            self.pauseIDs.append(try await self.start(FaultRequest(.pauseReplication(pause))).id)
        }
    }

    func inject(_ fault: DemoScript.Fault) async throws(ClusterError) -> String {
        let status = try await self.start(fault.request)
        self.faultIDs.append(status.id)
        return fault.request.spec.leader == nil ? fault.text : status.title
    }

    private func start(_ fault: FaultRequest) async throws(ClusterError) -> FaultStatus {
        var request = fault.mappingTableNames(self.storedName)
        (request.timing.forMs, request.timing.isUnscaled) = (Self.faultMillisecondsMax, true)
        return try await self.call(SupervisorAPI.injectFault, request)
    }

    func healFaults() async throws(ClusterError) {
        // A request fault may have ended by itself.
        let active = try await self.call(SupervisorAPI.faults).faults.map(\.id)
        for id in self.faultIDs.reversed() where active.contains(id) {
            try await self.call(SupervisorAPI.heal, .init { $0.id = id })
        }
        self.faultIDs = []
    }

    // MARK: Operations

    func setLoad(_ load: SupervisorAPI.LoadGeneratorRequest?) async throws(ClusterError) {
        guard var load else {
            if self.hasLoad { try await self.call(SupervisorAPI.stopLoad) }
            self.hasLoad = false
            return
        }
        if !self.hasLoad, try await self.call(SupervisorAPI.load).isRunning {
            throw ClusterError("the cluster has generated load", hint: "Stop it: atoll load --stop")
        }
        load.table = load.table.map(self.storedName)
        self.hasLoad = true
        try await self.call(SupervisorAPI.startLoad, load)
    }

    func operate(_ operation: DemoScript.Operation) async throws(ClusterError) -> String {
        switch operation {
        case .addNode(let region):
            let name = try await self.addNode(to: self.regions[region])
            return "node add \(self.regions[region]) → \(name)"
        case .removeNode(let named):
            guard let name = named ?? self.addedNodes.last else { throw .noAddedNode }
            // A demo must leave a shared cluster as it found it.
            guard self.runID == nil || self.addedNodes.contains(name) else {
                let hint = "Play the file in the terminal, on a cluster of its own."
                throw ClusterError(
                    "this demo did not add \(name), and will not remove it",
                    hint: hint
                )
            }
            try await self.removeNode(name)
            return "node remove \(name)"
        case .split(let table, let region, let key):
            try await self.split(table, in: region, at: key)
            return "partition split \(table) --at \(key)"
        case .flushCache(let region):
            for table in self.tables.map(self.storedName) {
                let filter = SupervisorAPI.TableFilter {
                    ($0.table, $0.region) = (table, self.regions[region])
                }
                try await self.call(SupervisorAPI.flushDax, filter)
            }
            return "dax flush --region \(self.regions[region])"
        }
    }

    private func addNode(to region: String) async throws(ClusterError) -> String {
        let listNodes = { () async throws(ClusterError) -> [String] in
            try await self.call(SupervisorAPI.ring, .init { $0.region = region }).nodes.map(\.name)
        }
        let old = try await listNodes()
        try await self.call(
            SupervisorAPI.startChange,
            .init { ($0.kind, $0.region) = ("add", region) }
        )
        self.hasChangedNodes = true
        // This wait ignores the end of the demo, whose cleanup needs the node's name.
        let deadline = self.now + Self.timeout
        while self.now < deadline {
            if let name = try await listNodes().first(where: { !old.contains($0) }) {
                self.addedNodes.append(name)
                try await self.waitForChange()
                return name
            }
            await self.loop.sleep(milliseconds: 20)
        }
        throw ClusterError("no new node has appeared in \(region)", hint: "See atoll status.")
    }

    private func removeNode(_ name: String) async throws(ClusterError) {
        // The node may still be joining, if the demo was ended during that step.
        try await self.wait(for: "the change of nodes") { () throws(ClusterError) in
            try await self.call(SupervisorAPI.change)?.isInProgress != true
        }
        try await self.call(
            SupervisorAPI.startChange,
            .init { ($0.kind, $0.node) = ("remove", name) }
        )
        self.hasChangedNodes = true
        self.addedNodes.removeAll { $0 == name }
        try await self.waitForChange()
    }

    private func waitForChange() async throws(ClusterError) {
        var change: TopologyChangeStatus?
        try await self.wait(for: "the change of nodes") { () throws(ClusterError) in
            change = try await self.call(SupervisorAPI.change)
            return change?.isInProgress != true
        }
        if let change, change.state == "failed" {
            throw ClusterError(
                "\(change.title) failed",
                hint: change.failures.joined(separator: " ")
            )
        }
    }

    private func split(_ table: String, in region: Int, at key: String) async throws(ClusterError) {
        let before = try await self.readRing(of: table, in: region).partitions.count
        var request = SupervisorAPI.SplitOrMergeRequest()
        (request.table, request.region) = (self.storedName(of: table), self.regions[region])
        request.at = key
        try await self.call(SupervisorAPI.splitPartition, request)
        try await self.wait(for: "the split") { () throws(ClusterError) in
            try await self.readRing(of: table, in: region).partitions.count > before
        }
    }

    /// Ends the demo's load and faults, and removes the nodes that it added.
    func revert() async throws(ClusterError) {
        self.isCanceled = false
        try await self.setLoad(nil)
        (self.faultIDs, self.pauseIDs) = (self.pauseIDs + self.faultIDs, [])
        try await self.healFaults()
        for name in self.addedNodes.reversed() { try await self.removeNode(name) }
    }
}

extension ClusterError {
    static let noAddedNode: ClusterError = ClusterError(
        "no added node is left to remove",
        hint: "Name a node, as in do: node remove us-east-1-c"
    )
}
