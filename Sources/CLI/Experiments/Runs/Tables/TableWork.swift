public import CommandKit
import ControlAPI
public import EventLoop
import HTTPClient
public import JSON
import Primitives
public import TemporaryClusters

/// Works on whole tables of one region as an operator's scripts do: through the endpoint, and
/// trying again while that fails.
@MainLoop public final class TableWork {
    /// The items of a table, by their keys as JSON.
    private typealias Items = [[UInt8]: JSONValue]

    private let cluster: RunCluster
    private let region: String
    private let loop: EventLoop
    private let http: HTTPClient
    private let isStopped: () -> Bool

    /// For which a region may fail before work is given up.
    private static let patience: Nanoseconds = .seconds(30)
    private static let restorePatience: Nanoseconds = .seconds(600)
    /// Requests under way.
    private static let atOnceMax = 16

    public init(
        _ cluster: RunCluster,
        in region: String,
        on loop: EventLoop,
        isStopped: @escaping () -> Bool = { false }
    ) {
        self.cluster = cluster
        self.region = region
        self.loop = loop
        self.http = HTTPClient(loop)
        self.isStopped = isStopped
    }

    // MARK: Backups

    /// Returns when there is a moment to go back to.
    func backUp(_ table: String) async throws(ClusterError) {
        let name: JSONValue = ["TableName": .string(table)]
        let wish: JSONValue = [
            "PointInTimeRecoverySpecification": ["PointInTimeRecoveryEnabled": true]
        ]
        var answer = try await self.ask("UpdateContinuousBackups", name.adding(wish))
        let deadline = self.loop.now + Self.restorePatience
        while answer["ContinuousBackupsDescription"]?["PointInTimeRecoveryDescription"]?[
            "EarliestRestorableDateTime"
        ] == nil {
            try await self.rest(milliseconds: 50, until: deadline, "\(table) has no backup yet")
            answer = try await self.ask("DescribeContinuousBackups", name)
        }
    }

    /// Returns when the new table serves; without a moment it is the latest.
    func restore(_ table: String, as name: String, to moment: WallTime?) async throws(ClusterError)
    {
        var order: JSONValue = [
            "SourceTableName": .string(table), "TargetTableName": .string(name),
        ]
        if let time = moment?.nanoseconds {
            let fraction = String(time % 1_000_000_000 / 1_000 + 1_000_000).dropFirst()
            order["RestoreDateTime"] = .number("\(time / 1_000_000_000).\(fraction)")
        } else {
            order["UseLatestRestorableTime"] = true
        }
        _ = try await self.ask("RestoreTableToPointInTime", order)
        let deadline = self.loop.now + Self.restorePatience
        let client = TableClient(self.cluster.state, on: self.loop)
        while (try? await client.describe(name, in: self.region))?["TableStatus"] != "ACTIVE" {
            // The service does not tell why a restore failed: its table is just gone.
            let jobs = try? await self.cluster.call(SupervisorAPI.backups).jobs
            let job = jobs?.last { $0.table == name && $0.region == self.region }
            if let job, job.status == "failed" {
                throw ClusterError(job.failure?.message ?? "the job failed", hint: "")
            }
            try await self.rest(milliseconds: 20, until: deadline, "\(name) is not active yet")
        }
    }

    /// Adds a replica in each region that has none, one after another as the service demands.
    ///
    /// - Returns: these regions.
    public func replicate(_ table: String) async throws(ClusterError) -> [String] {
        let name: JSONValue = ["TableName": .string(table)]
        let description = try await self.ask("DescribeTable", name)["Table"]
        let replicas = description?.list("Replicas") ?? []
        let present = replicas.compactMap { $0["RegionName"]?.string } + [self.region]
        let lacking = self.cluster.state.regions.map(\.name).filter { !present.contains($0) }
        let client = TableClient(self.cluster.state, on: self.loop)
        for region in lacking {
            let update: JSONValue = [
                "ReplicaUpdates": [ReplicaCreation.action(in: region, of: description)]
            ]
            _ = try await self.ask("UpdateTable", name.adding(update))
            try await client.wait(for: table, in: self.region, replicas: [region])
            try await client.wait(for: table, in: region, replicas: [self.region])
        }
        return lacking
    }

    /// Lifts the local replica's protection, disassociates it, and waits until it stands alone.
    ///
    /// - Returns: the time from the Disassociate request to its completion.
    func disassociate(_ table: String) async throws(ClusterError) -> Nanoseconds {
        let name: JSONValue = ["TableName": .string(table)]
        _ = try await self.ask(
            "UpdateTable",
            name.adding(["DisassociationProtectionEnabled": false])
        )
        _ = try await self.settled(table)
        let start = self.loop.now
        let action: JSONValue = [
            "RegionName": .string(self.region), "DisassociationMode": "WAIT_FOR_REPLICATION",
        ]
        let update: JSONValue = ["ReplicaUpdates": [["Disassociate": action]]]
        _ = try await self.ask("UpdateTable", name.adding(update))
        guard try await self.settled(table).list("Replicas").isEmpty else {
            throw ClusterError(
                "the disassociation was rolled back: a replica lost its permission or its KMS key",
                hint: ""
            )
        }
        return self.loop.now - start
    }

    /// Waits until a table is no longer UPDATING, and returns its description.
    private func settled(_ table: String) async throws(ClusterError) -> JSONValue {
        let deadline = self.loop.now + Self.restorePatience
        while true {
            let answer = try await self.ask("DescribeTable", ["TableName": .string(table)])
            if let found = answer["Table"], found["TableStatus"] != "UPDATING" { return found }
            try await self.rest(milliseconds: 20, until: deadline, "\(table) is still UPDATING")
        }
    }

    // MARK: Items

    /// Leaves of every item only its key, and a name for that write.
    ///
    /// - Returns: how many there were.
    func spoil(_ table: String, naming prefix: String) async throws(ClusterError) -> Int {
        let keys = try await self.keyNames(of: table)
        let puts = try await self.scan(table).enumerated().map { number, item -> JSONValue in
            let name: JSONValue = ["w": ["S": .string("\(prefix)\(number)")]]
            return ["TableName": .string(table), "Item": Self.key(of: item, keys).adding(name)]
        }
        return try await self.ask("PutItem", each: puts).count
    }

    /// Puts what the other table lacks, unless a client is quicker.
    ///
    /// - Returns: how many items were put.
    public func copy(_ table: String, to other: String) async throws(ClusterError) -> Int {
        let keys = try await self.keyNames(of: table)
        let items = try await self.scan(table)
        let present = try await self.items(of: other, keys)
        let puts = items.filter { present[Self.key(of: $0, keys).serialized()] == nil }.map {
            item -> JSONValue in
            [
                "TableName": .string(other), "Item": item,
                "ConditionExpression": "attribute_not_exists(#key)",
                "ExpressionAttributeNames": ["#key": .string(keys[0])],
            ]
        }
        return try await self.ask("PutItem", each: puts).count { $0 != .null }
    }

    /// How many items either table has, and in how many they differ.
    ///
    /// Writes may be on their way: what differs gets so many more `looks`, half a second apart.
    public func compare(
        _ table: String,
        with other: String,
        looks: Int = 6
    ) async throws(ClusterError) -> (items: Int, different: Int) {
        let keys = try await self.keyNames(of: table)
        let (one, two) = (
            try await self.items(of: table, keys), try await self.items(of: other, keys)
        )
        let all = one.merging(two) { first, _ in first }
        var suspects = all.filter { one[$0.key] != two[$0.key] }.map {
            Self.key(of: $0.value, keys)
        }
        for look in 0..<looks where !suspects.isEmpty {
            if look > 0 { await self.loop.sleep(milliseconds: 500) }
            let gets = suspects.flatMap { key in
                [table, other].map { name -> JSONValue in
                    ["TableName": .string(name), "Key": key, "ConsistentRead": true]
                }
            }
            let found = try await self.ask("GetItem", each: gets)
            suspects = suspects.indices.filter { found[2 * $0] != found[2 * $0 + 1] }.map {
                suspects[$0]
            }
        }
        return (all.count, suspects.count)
    }

    /// All items, read consistently.
    public func scan(_ table: String) async throws(ClusterError) -> [JSONValue] {
        var question: JSONValue = ["TableName": .string(table), "ConsistentRead": true]
        var items: [JSONValue] = []
        repeat {
            let page = try await self.ask("Scan", question)
            items += page.list("Items")
            guard items.count <= PlanLimits.itemsMax else {
                throw ClusterError("\(table) has more than \(PlanLimits.itemsMax) items", hint: "")
            }
            question["ExclusiveStartKey"] = page["LastEvaluatedKey"]
        } while question["ExclusiveStartKey"] != nil
        return items
    }

    private func items(of table: String, _ keys: [String]) async throws(ClusterError) -> Items {
        let pairs = try await self.scan(table).map { (Self.key(of: $0, keys).serialized(), $0) }
        return Items(pairs) { first, _ in first }
    }

    private func keyNames(of table: String) async throws(ClusterError) -> [String] {
        let answer = try await self.ask("DescribeTable", ["TableName": .string(table)])
        let names = (answer["Table"]?.list("KeySchema") ?? []).compactMap {
            $0["AttributeName"]?.string
        }
        guard !names.isEmpty else { throw ClusterError("\(table) has no key schema", hint: "") }
        return names
    }

    private static func key(of item: JSONValue, _ names: [String]) -> JSONValue {
        .object(names.map { .init($0, item[$0] ?? .null) })
    }

    // MARK: Asking

    private func ask(_ operation: String, _ body: JSONValue) async throws(ClusterError) -> JSONValue
    {
        try await self.ask(operation, each: [body])[0]
    }

    /// The answers in the order of the questions; null where a condition did not hold.
    private func ask(_ operation: String, each bodies: [JSONValue]) async throws(ClusterError)
        -> [JSONValue]
    {
        let port = self.cluster.state.regions.first { $0.name == self.region }?.port ?? 0
        var answers = [JSONValue](repeating: .null, count: bodies.count)
        for first in stride(from: 0, to: bodies.count, by: Self.atOnceMax) {
            var open = Array(first..<min(bodies.count, first + Self.atOnceMax))
            let deadline = self.loop.now + Self.patience
            while true {
                guard !self.isStopped() else { throw Self.stop }
                let questions = open.map { HTTPClient.Question(operation, bodies[$0], port: port) }
                let results = zip(open, await self.http.dynamoDB(questions))
                open = []
                for (place, result) in results {
                    let answer = try self.outcome(of: operation, try? result.get())
                    if let answer { answers[place] = answer } else { open.append(place) }
                }
                if open.isEmpty { break }
                let trouble = "\(self.region) does not serve \(operation)"
                try await self.rest(milliseconds: 100, until: deadline, trouble)
            }
        }
        return answers
    }

    /// Refusals that an SDK, or a script with some experience, takes for passing.
    private static let passing = [
        "ThrottlingException", "ProvisionedThroughputExceededException", "RequestLimitExceeded",
        "TransactionConflictException", "ContinuousBackupsUnavailableException",
    ]

    /// Nil when it is worth another try.
    private func outcome(of operation: String, _ answer: HTTPAnswer?) throws(ClusterError)
        -> JSONValue?
    {
        guard let answer, answer.status < 500, let json = answer.json else { return nil }
        if answer.status == 200 { return json }
        let error = json.errorName ?? ""
        if Self.passing.contains(error) { return nil }
        if error == "ConditionalCheckFailedException" { return JSONValue.null }
        let message = json.errorMessage ?? ""
        throw ClusterError("\(self.region) rejected \(operation): \(error): \(message)", hint: "")
    }

    private static var stop: ClusterError {
        ClusterError("the run ended before this step finished", hint: "")
    }

    private func rest(milliseconds: UInt64, until deadline: Nanoseconds, _ trouble: String)
        async throws(ClusterError)
    {
        guard !self.isStopped(), !self.cluster.isGone else { throw Self.stop }
        guard self.loop.now < deadline else { throw ClusterError(trouble, hint: "") }
        await self.loop.sleep(milliseconds: milliseconds)
    }
}
