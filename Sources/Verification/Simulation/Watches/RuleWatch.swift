public import JSON
public import Primitives

/// A client that gives a long rule its cause, and then looks again and again until it takes effect.
///
/// It only decides what to ask next, in the service's JSON. Its hosts ask, a simulated cluster or
/// a real one, so that both are measured alike.
public struct RuleWatch: Sendable {
    public enum Rule: String, CaseIterable, Sendable {
        /// From the time that DescribeTable gives for its denial until other regions go without it.
        case replica
        /// From a deletion in a global table until nothing is left of the item.
        case tombstone
        /// From a write until a consumer is refused its record.
        case stream
        /// From the time at which an item expires until it is gone.
        case expiry
    }

    public enum Move: Equatable, Sendable {
        /// The answer is the body, also of an error; null without one.
        case ask(target: String, JSONValue, region: String)
        /// No client sees them; the answer is their number in the table and region of the watch.
        case countTombstones
        case end(Outcome)
    }

    /// Spans are as they passed here, and not as on the service.
    public enum Outcome: Equatable, Sendable {
        case tookEffect(after: Nanoseconds)
        case notYet(after: Nanoseconds, why: String)
        /// The rule was never given its cause.
        case failed(String)
    }

    /// What is asked until its answer is the one that is waited for.
    private enum Stage: Equatable {
        case create, replicate, active, switchOnExpiry, put, delete, tombstoneThere
        case denied
        case shards
        /// Shards that may have the record, and an iterator of the first.
        case search([JSONValue], iterator: JSONValue?)
        case effect
    }

    /// Between an answer and the next question.
    public static let pause: Nanoseconds = .milliseconds(20)
    private static let setupPatience: Nanoseconds = .seconds(60)

    public let table: String
    public let region: String
    private let rule: Rule
    /// Another region.
    private let other: String
    private let time: TimeScale
    private var stages: [Stage]
    private var begunAt: WallTime?
    private var causeAt = WallTime(nanoseconds: 0)
    private var stream = JSONValue.null
    private var iterator = JSONValue.null

    /// But for ``Rule/replica`` it makes the table.
    public init(
        _ rule: Rule,
        table: String,
        in region: String,
        of regions: [String],
        _ time: TimeScale
    ) {
        self.rule = rule
        self.table = table
        self.region = region
        self.other = regions.first { $0 != region } ?? region
        self.time = time
        switch rule {
        case .replica: self.stages = [.denied]
        case .tombstone:
            self.stages = [.create, .active, .replicate, .active, .put, .delete, .tombstoneThere]
        case .stream: self.stages = [.create, .active, .put, .shards]
        case .expiry: self.stages = [.create, .active, .switchOnExpiry, .put]
        }
        self.stages.append(.effect)
    }

    /// Takes the answer to the last move, which is null before the first.
    public mutating func next(after answer: JSONValue, now: WallTime) -> Move {
        let begunAt = self.begunAt ?? now
        self.begunAt = begunAt
        guard self.stages[0] == .effect else {
            if answer != .null, answer.errorName == nil { self.take(answer) }
            guard now.nanoseconds < begunAt.nanoseconds + Self.setupPatience else {
                let said = answer["message"]?.string.map { ": " + $0 } ?? ""
                let isIdle = self.rule == .replica
                return .end(
                    .failed((isIdle ? "no replica was denied" : "the watch could not start") + said)
                )
            }
            return self.question(now: now)
        }
        let passed = now.nanoseconds - min(now.nanoseconds, self.causeAt.nanoseconds)
        if self.showsEffect(answer) { return .end(.tookEffect(after: passed)) }
        if self.replica(in: answer)?["ReplicaStatus"] == "ACTIVE" {
            return .end(.notYet(after: passed, why: "the permission was restored in time"))
        }
        guard passed < self.patience else {
            return .end(.notYet(after: passed, why: "the watch timed out"))
        }
        return self.question(now: now)
    }

    /// Far more than the rule allows.
    private var patience: Nanoseconds {
        let rule: LongRule =
            switch self.rule {
            case .replica: .strongDenial
            case .tombstone: .tombstoneAge
            case .stream: .streamRetention
            case .expiry: .expiry
            }
        return 2 * self.time.span(of: rule) + .seconds(10)
    }

    // MARK: Questions

    private mutating func question(now: WallTime) -> Move {
        let key: JSONValue = ["pk": ["S": "watched"]]
        switch (self.stages[0], self.rule) {
        case (.create, _):
            return self.ask(
                "CreateTable",
                [
                    "BillingMode": "PAY_PER_REQUEST",
                    "KeySchema": [["AttributeName": "pk", "KeyType": "HASH"]],
                    "AttributeDefinitions": [["AttributeName": "pk", "AttributeType": "S"]],
                    "StreamSpecification": [
                        "StreamEnabled": true, "StreamViewType": "NEW_AND_OLD_IMAGES",
                    ],
                ]
            )
        case (.replicate, _):
            let update: JSONValue = ["Create": ["RegionName": .string(self.other)]]
            return self.ask("UpdateTable", ["ReplicaUpdates": [update]])
        case (.active, _): return self.ask("DescribeTable", [:])
        case (.switchOnExpiry, _):
            let expiry: JSONValue = ["Enabled": true, "AttributeName": "expires"]
            return self.ask("UpdateTimeToLive", ["TimeToLiveSpecification": expiry])
        case (.put, _):
            // Items expire by whole seconds, and this one shall be there for a while.
            let second = now.nanoseconds / .seconds(1) + 2
            self.causeAt = self.rule == .expiry ? WallTime(nanoseconds: .seconds(second)) : now
            var item = key
            item["expires"] = ["N": .string("\(second)")]
            return self.ask("PutItem", ["Item": item])
        case (.delete, _):
            self.causeAt = now
            return self.ask("DeleteItem", ["Key": key])
        case (.tombstoneThere, _), (.effect, .tombstone): return .countTombstones
        case (.denied, _), (.effect, .replica):
            return self.ask("DescribeTable", [:], in: self.other)
        case (.shards, _): return self.askStream("DescribeStream", ["StreamArn": self.stream])
        case (.search(let shards, nil), _):
            return self.askStream(
                "GetShardIterator",
                [
                    "StreamArn": self.stream, "ShardId": shards[0],
                    "ShardIteratorType": "TRIM_HORIZON",
                ]
            )
        case (.search(_, let iterator?), _):
            return self.askStream("GetRecords", ["ShardIterator": iterator])
        case (.effect, .stream):
            return self.askStream("GetRecords", ["ShardIterator": self.iterator])
        case (.effect, .expiry): return self.ask("GetItem", ["Key": key, "ConsistentRead": true])
        }
    }

    private func ask(_ operation: String, _ body: JSONValue, in region: String? = nil) -> Move {
        var body = body
        body["TableName"] = .string(self.table)
        return .ask(target: "DynamoDB_20120810." + operation, body, region: region ?? self.region)
    }

    private func askStream(_ operation: String, _ body: JSONValue) -> Move {
        .ask(target: "DynamoDBStreams_20120810." + operation, body, region: self.region)
    }

    // MARK: Answers

    /// Goes on to the next stage, if this answer is the one that was waited for.
    private mutating func take(_ answer: JSONValue) {
        switch self.stages[0] {
        case .create, .replicate, .switchOnExpiry, .put, .delete, .effect: break
        case .active:
            guard answer["Table"]?["TableStatus"] == "ACTIVE" else { return }
            self.stream = answer["Table"]?["LatestStreamArn"] ?? .null
        case .tombstoneThere: guard answer.int != 0 else { return }
        case .denied:
            let since = self.replica(in: answer)?["ReplicaInaccessibleDateTime"]?.numberText
            guard let parts = since?.split(separator: ".") else { return }
            let fraction = (String(parts.dropFirst().joined()) + "000000000").prefix(9)
            guard let nanoseconds = UInt64(parts[0] + fraction) else { return }
            self.causeAt = WallTime(nanoseconds: nanoseconds)
        case .shards:
            let shards = answer["StreamDescription"]?["Shards"]?.array ?? []
            return self.search(shards.compactMap { $0["ShardId"] })
        case .search(let shards, nil):
            self.stages[0] = .search(shards, iterator: answer["ShardIterator"])
            return
        case .search(let shards, let iterator?):
            guard answer["Records"]?.array?.isEmpty == false else {
                return self.search(Array(shards.dropFirst()))
            }
            self.iterator = iterator
        }
        self.stages.removeFirst()
    }

    private mutating func search(_ shards: [JSONValue]) {
        self.stages[0] = shards.isEmpty ? .shards : .search(shards, iterator: nil)
    }

    private func showsEffect(_ answer: JSONValue) -> Bool {
        switch self.rule {
        case .replica: answer["Table"] != nil && self.replica(in: answer) == nil
        case .tombstone: answer.int == 0
        case .stream: answer.errorName == "TrimmedDataAccessException"
        case .expiry: answer == [:]
        }
    }

    private func replica(in answer: JSONValue) -> JSONValue? {
        answer["Table"]?["Replicas"]?.array?.first { $0["RegionName"]?.string == self.region }
    }
}
