import CommandKit
import Emulators
import HTTP
import HTTPClient
import JSON

/// Reads, replicates and resets the program's tables, without the program's knowledge.
@MainLoop final class ClusterTables {
    struct Name: Hashable, Sendable {
        var region: String
        var table: String
    }

    /// The tables at some time, with their items.
    typealias Snapshot = [Name: Contents]

    struct Contents {
        var keyNames: [String]
        var items: [JSONValue]
    }

    /// The regions for the replicas that exploration adds; they can host an MRSC table.
    private static let standbys = ["us-west-2", "us-east-2", "us-east-1"]
    private static let keptItemsMax = 100_000

    private var state: ClusterState
    private let emulator: Emulator?
    let pool: ConnectionPool
    /// The replicas that exploration has added to each table.
    private(set) var added: [Name: [String]] = [:]

    init(_ state: ClusterState, _ pool: ConnectionPool, like emulator: Emulator?) {
        (self.state, self.pool, self.emulator) = (state, pool, emulator)
    }

    /// The region that serves the program's request; DynamoDB Local shares one database.
    func home(of request: ProxyRequest) -> String {
        self.region(for: self.emulator == .dynamoDBLocal ? "" : request.signedRegion).name
    }

    /// The port at which a request reaches its ``home(of:)``.
    var homePort: UInt16 {
        self.emulator == .dynamoDBLocal ? self.state.regions[0].port : self.state.gatewayPort
    }

    /// Learns of the regions that `--like moto` has added to the cluster.
    func reloadRegions() {
        guard self.emulator == .moto else { return }
        self.state = ClusterState.read(from: .init(path: self.state.directory)) ?? self.state
    }

    /// The region that serves a request which is signed for this name.
    func region(for name: String) -> ClusterState.Region {
        self.state.regions.first { $0.name == name } ?? self.state.regions[0]
    }

    @discardableResult
    func call(_ operation: String, _ name: Name, _ members: JSONValue = [:])
        async
        throws(ClusterError) -> JSONValue
    {
        let body = name.table.isEmpty ? members : members.adding(["TableName": .string(name.table)])
        let bytes = HTTPRequestBuilder.dynamoDB(operation, host: "127.0.0.1")
            .bytes(body: body.serialized())
        let response = await self.pool.send(bytes, to: self.region(for: name.region).port)
        guard let response, response.status == 200 else {
            let cause = response?.json.errorMessage ?? "the cluster did not respond"
            throw ClusterError("\(operation) failed in \(name.region): \(cause)", hint: "")
        }
        return response.json
    }

    func describe(_ name: Name) async throws(ClusterError) -> JSONValue {
        try await self.call("DescribeTable", name)["Table"] ?? .null
    }

    /// Returns the latest version of an item in a region, or null.
    func item(_ key: JSONValue, _ name: Name) async -> JSONValue {
        let response = try? await self.call("GetItem", name, ["Key": key, "ConsistentRead": true])
        return response?["Item"] ?? .null
    }

    // MARK: Replicas

    /// Makes a table global unless it is, and returns a region that can take over from its own.
    func standby(for name: Name, isStrong: Bool) async throws(ClusterError) -> String {
        let description = try await self.describe(name)
        if let other = description.replicaRegions.first(where: { $0 != name.region }) {
            return other
        }
        // A provisioned table can be global only with auto scaling.
        if description["BillingModeSummary"]?["BillingMode"] != "PAY_PER_REQUEST" {
            try await self.call("UpdateTable", name, ["BillingMode": "PAY_PER_REQUEST"])
        }
        let regions = Array(Self.standbys.filter { $0 != name.region }.prefix(isStrong ? 2 : 1))
        let actions = regions.map { ReplicaCreation.action(in: $0, of: description) }
        var update: JSONValue = ["ReplicaUpdates": .array(actions)]
        if isStrong { update["MultiRegionConsistency"] = "STRONG" }
        try await self.call("UpdateTable", name, update)
        self.added[name] = regions
        return regions[0]
    }

    /// Removes the added replicas, so that the program's DeleteTable leaves nothing behind.
    func removeReplicas(of name: Name) async {
        guard let regions = self.added.removeValue(forKey: name) else { return }
        _ = try? await self.call(
            "UpdateTable",
            name,
            ["ReplicaUpdates": Self.actions("Delete", regions)]
        )
    }

    private static func actions(_ action: String, _ regions: [String]) -> JSONValue {
        .array(regions.map { .object([.init(action, ["RegionName": .string($0)])]) })
    }

    // MARK: A clean state

    func snapshot() async throws(ClusterError) -> Snapshot {
        var kept: Snapshot = [:]
        for name in try await self.names() where !self.isAdded(name) {
            let keyNames = try await self.describe(name).keyNames
            kept[name] = Contents(keyNames: keyNames, items: try await self.scan(name))
        }
        return kept
    }

    /// Restores a snapshot's items and deletes other tables; returns false if a table is gone.
    @discardableResult
    func reset(to kept: Snapshot) async throws(ClusterError) -> Bool {
        var (names, attemptsLeft) = (try await self.names(), 10)
        while case let extra = names.filter({ !self.isKept($0, in: kept) }), !extra.isEmpty {
            attemptsLeft -= 1
            for name in extra {
                do throws(ClusterError) {
                    try await self.call("DeleteTable", name)
                } catch {
                    guard attemptsLeft > 0 else { throw error }
                    try? await self.makeDeletable(name)
                }
            }
            names = try await self.names()
        }
        self.added = self.added.filter { kept[$0.key] != nil }
        guard kept.keys.allSatisfy(names.contains) else { return false }
        for (name, contents) in kept { try await self.restore(contents, of: name) }
        return true
    }

    private func isAdded(_ name: Name) -> Bool {
        self.added.contains { $0.key.table == name.table && $0.value.contains(name.region) }
    }

    private func isKept(_ name: Name, in kept: Snapshot) -> Bool {
        kept[name] != nil
            || self.isAdded(name) && kept.keys.contains { $0.table == name.table }
    }

    private func makeDeletable(_ name: Name) async throws(ClusterError) {
        let description = try await self.describe(name)
        if description["DeletionProtectionEnabled"] == true {
            try await self.call("UpdateTable", name, ["DeletionProtectionEnabled": false])
        } else if description.isStrong {
            let others = description.replicaRegions.filter { $0 != name.region }
            var update: JSONValue = ["ReplicaUpdates": Self.actions("Delete", others)]
            let witnesses = description.list("GlobalTableWitnesses").compactMap {
                $0["RegionName"]?.string
            }
            if !witnesses.isEmpty {
                update["GlobalTableWitnessUpdates"] = Self.actions("Delete", witnesses)
            }
            try await self.call("UpdateTable", name, update)
        }
    }

    private func restore(_ contents: Contents, of name: Name) async throws(ClusterError) {
        func byKey(_ items: [JSONValue]) -> [[UInt8]: JSONValue] {
            let keys = items.map { $0.key(contents.keyNames)?.serialized() ?? [] }
            return Dictionary(zip(keys, items)) { first, _ in first }
        }
        let (wanted, present) = (byKey(contents.items), byKey(try await self.scan(name)))
        for (key, item) in present where wanted[key] == nil {
            try await self.call("DeleteItem", name, ["Key": item.key(contents.keyNames) ?? .null])
        }
        for (key, item) in wanted where present[key] != item {
            try await self.call("PutItem", name, ["Item": item])
        }
    }

    private func names() async throws(ClusterError) -> [Name] {
        var names: [Name] = []
        for region in self.state.regions.map(\.name) {
            var pages = ListTablesPaginator()
            let scope = Name(region: region, table: "")
            while let request = pages.nextRequest {
                pages.add(try await self.call("ListTables", scope, request))
            }
            names += pages.names.map { Name(region: region, table: $0) }
        }
        return names
    }

    private func scan(_ name: Name) async throws(ClusterError) -> [JSONValue] {
        var (items, request) = ([JSONValue](), ["ConsistentRead": true] as JSONValue)
        repeat {
            let page = try await self.call("Scan", name, request)
            items += page.list("Items")
            request["ExclusiveStartKey"] = page["LastEvaluatedKey"]
            guard items.count <= Self.keptItemsMax else {
                throw ClusterError(
                    "\(name.table) has more than \(Self.keptItemsMax) items before the first test",
                    hint: "Fill it in a fixture, or pass --whole-command."
                )
            }
        } while request["ExclusiveStartKey"] != nil
        return items
    }
}

/// Table descriptions and items.
extension JSONValue {
    var keyNames: [String] { self.list("KeySchema").compactMap { $0["AttributeName"]?.string } }
    var isStrong: Bool { self["MultiRegionConsistency"] == "STRONG" }
    var replicaRegions: [String] { self.list("Replicas").compactMap { $0["RegionName"]?.string } }

    /// The item's key; nil if it lacks a part.
    func key(_ names: [String]) -> JSONValue? {
        let members = names.compactMap { name in self[name].map { Member(name, $0) } }
        return members.count == names.count && !names.isEmpty ? .object(members) : nil
    }
}
