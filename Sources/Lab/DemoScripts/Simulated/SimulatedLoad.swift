import ControlAPI
import DynamoAPI
import JSON
import NodeCore
import Primitives
import Simulation

/// The load of a simulated demo: evenly spaced reads and writes, which take turns among regions.
final class SimulatedLoad {
    /// As many as `atoll load` uses.
    private static let keyCount: UInt64 = 1_000

    private let cluster: ScriptedCluster
    private(set) var settings: SupervisorAPI.LoadGeneratorRequest?
    /// Rises with each change of the settings, which ends the requests that they had planned.
    private var generation: Int = 0
    private var sentCount: Int = 0
    /// The requests that have ended in the last second, and some earlier ones.
    private var ended: [(at: Instant, isServed: Bool)] = []

    init(on cluster: ScriptedCluster) { self.cluster = cluster }

    func set(_ settings: SupervisorAPI.LoadGeneratorRequest?) {
        self.settings = settings
        self.generation += 1
        self.planRequest()
    }

    /// The requests that have ended in the last second.
    var rates: LoadRates {
        let recent = self.ended.filter { self.cluster.now.since($0.at) < .seconds(1) }
        return LoadRates(
            served: recent.count(where: \.isServed),
            failed: recent.count { !$0.isServed }
        )
    }

    private func planRequest() {
        guard let rate = self.settings?.rate else { return }
        self.cluster.schedule(after: .seconds(1) / UInt64(rate)) { [unowned self, generation] in
            guard generation == self.generation else { return }
            self.sendRequest()
            self.planRequest()
        }
    }

    private func sendRequest() {
        self.sentCount += 1
        let isHot = Int(self.cluster.random.next(below: 100)) < self.settings?.hotPercent ?? 0
        let isRead = Int(self.cluster.random.next(below: 100)) < self.settings?.readPercent ?? 50
        let number = 1 + self.cluster.random.next(below: Self.keyCount)
        var item: JSONValue = ["id": ["S": .string(isHot ? "load-hot" : "load-\(number)")]]
        if !isRead { item["n"] = ["N": .string("\(self.sentCount)")] }
        let body: JSONValue = [
            "TableName": .string(DemoScript.Table.forLoad.name), isRead ? "Key" : "Item": item,
        ]
        guard let operation = try? DynamoAPI.Operation(isRead ? "GetItem" : "PutItem", body) else {
            preconditionFailure("the request is valid")
        }
        let region = self.sentCount % self.cluster.plan.regions.count
        guard let node = self.cluster.routeRequest(in: region) else {
            return self.record(.unavailable)
        }
        self.cluster.send(operation, toNode: node) { [unowned self] in self.record($0) }
    }

    private func record(_ reply: ScriptedCluster.Reply) {
        let now = self.cluster.now
        if let first = self.ended.first, now.since(first.at) > .seconds(2) {
            self.ended.removeAll { now.since($0.at) >= .seconds(1) }
        }
        let isServed = if case .answered(.success) = reply { true } else { false }
        self.ended.append((now, isServed))
    }
}
