import DynamoAPI
import JSON
import NodeCore
import PartitionStore
public import Primitives

/// A long rule that somebody watches in a simulated cluster.
public struct PlannedWatch: Equatable, Sendable {
    /// After clients began.
    var at: Nanoseconds
    var rule: RuleWatch.Rule
    /// Nil for the clients' own.
    var table: String?
    /// By name, which stays when a scenario is made smaller.
    var region: String

    public init(at: Nanoseconds, _ rule: RuleWatch.Rule, table: String?, in region: String) {
        self.at = at
        self.rule = rule
        self.table = table
        self.region = region
    }

    var json: JSONValue {
        [
            "at": .integer(self.at), "rule": .string(self.rule.rawValue),
            "table": self.table.map { .string($0) } ?? .null, "region": .string(self.region),
        ]
    }

    init(json: JSONValue) throws(ScenarioError) {
        guard let rule = json["rule"]?.string.flatMap(RuleWatch.Rule.init),
            let region = json["region"]?.string
        else { throw ScenarioError("a watch needs \"rule\" and \"region\"") }
        self.init(at: try json.number("at"), rule, table: json["table"]?.string, in: region)
    }
}

/// The host of a ``RuleWatch`` in virtual time.
final class Watcher {
    private let errands: Errands
    /// Nil while it goes on.
    private(set) var result: (outcome: RuleWatch.Outcome, at: Instant)?
    private let at: Nanoseconds
    private let regions: [String]
    private var watch: RuleWatch

    init(_ plan: PlannedWatch, _ clients: Clients, seed: UInt64) {
        let world = clients.world
        self.errands = Errands(clients, seed: seed)
        self.at = plan.at
        self.regions = world.plan.regions.map(\.name)
        self.watch = RuleWatch(
            plan.rule,
            table: plan.table ?? RequestForms.table,
            in: plan.region,
            of: self.regions,
            world.plan.time
        )
    }

    func start() { self.errands.after(self.at) { [unowned self] in self.go(after: .null) } }

    private func go(after answer: JSONValue) {
        let move = self.watch.next(after: answer, now: self.errands.now)
        switch move {
        case .end(let outcome): self.result = (outcome, self.errands.world.now)
        case .countTombstones:
            self.errands.after(RuleWatch.pause) { [unowned self] in self.go(after: self.tombstones)
            }
        case .ask(let target, let body, let region):
            self.errands.after(RuleWatch.pause) { [unowned self] in self.ask(target, body, region) }
        }
    }

    private func ask(_ target: String, _ body: JSONValue, _ region: String) {
        let bytes = Array(target.utf8) + body.serialized()
        let operation = try? OperationDecoder.decode(
            target: 0..<target.utf8.count,
            body: target.utf8.count..<bytes.count,
            in: bytes
        )
        guard let operation, let rank = self.regions.firstIndex(of: region) else {
            return self.go(after: .null)
        }
        self.errands.ask(operation, in: rank) { [unowned self] result in
            let answer: [UInt8] =
                switch result {
                case .success(let response): ResponseEncoder.encode(response)
                case .failure(let error): ResponseEncoder.encode(error)
                case nil: []
                }
            self.go(after: (try? JSONValue(parsing: answer)) ?? .null)
        }
    }

    /// On all disks of the region together; null while one cannot be looked at.
    private var tombstones: JSONValue {
        let world = self.errands.world
        guard let rank = self.regions.firstIndex(of: self.watch.region),
            world.machines(in: rank).allSatisfy(\.isAlive)
        else { return .null }
        let versions = world.machines(in: rank).flatMap {
            world.versions(on: $0, of: self.watch.table)
        }
        return .integer(versions.count(where: \.record.isTombstone))
    }
}
