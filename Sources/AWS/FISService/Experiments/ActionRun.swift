import AWSProtocols
import JSON
import Primitives

/// An action while its experiment runs.
///
/// ```
/// pending ─▶ initiating ─▶ running ─▶ completed       any of them ─▶ failed
///    │            └───────────┴─▶ stopping ─▶ stopped
///    └─▶ skipped, cancelled
/// ```
struct ActionRun: Sendable {
    /// What it does in this cluster.
    enum Work: Equatable, Sendable {
        case wait
        case assertAlarms([String], states: [String])
        case disrupt(Disruption)
        /// For this reason.
        case nothing(String)
    }

    let action: Action
    /// Known once the targets are resolved.
    var work = Work.wait
    private(set) var status = Status.pending
    private var reason = "Initial state."
    private(set) var startedAt: WallTime?
    private var endedAt: WallTime?
    /// What its host told of its fault.
    var fault: JSONValue?

    init(_ action: Action) { self.action = action }

    mutating func become(_ status: Status, _ reason: String, at now: WallTime) {
        precondition(!self.status.isFinal)
        self.status = status
        self.reason = reason
        if status != .skipped, status != .cancelled { self.startedAt = self.startedAt ?? now }
        if status.isFinal { self.endedAt = now }
    }

    /// Finds its work, given what its target stands for.
    mutating func plan(for resources: [String], in inventory: Inventory) {
        let region = inventory.region
        switch self.action.intent {
        case .wait: self.work = .wait
        case .assertAlarms(let arns, let states): self.work = .assertAlarms(arns, states: states)
        case .foreign(let reason): self.work = .nothing(reason)
        case .pauseReplication: self.work = .disrupt(.pauseReplication(of: resources, in: region))
        case .disrupt(let scope):
            if scope != "dynamodb", resources.count == 1, inventory.zones.count > 1 {
                self.work = .disrupt(.isolate(zone: resources[0]))
            } else if scope == "availability-zone" {
                self.work = .nothing("Only one zone of several can be cut off.")
            } else {
                self.work = .disrupt(.silence(region))
            }
        case .disruptRegions(let named):
            let others = inventory.regions.filter { $0 != region }
            guard let other = others.first(where: { $0 == named ?? $0 }) else {
                self.work = .nothing("The cluster has no other Region \(named ?? "at all").")
                return
            }
            self.work = .disrupt(.cut(region, from: other))
        case .errors(let plan, let named):
            let place = named ?? region
            self.work =
                inventory.regions.contains(place)
                ? .disrupt(.errors(plan, in: place))
                : .nothing("The cluster has no Region \(place).")
        }
    }

    /// Adds how it stands to what the template says of it; `atollFault` is ours.
    func describe(into json: inout JSONValue) {
        json["state"] = ["status": .string(self.status.rawValue), "reason": .string(self.reason)]
        json["startTime"] = self.startedAt.map { .seconds($0) }
        json["endTime"] = self.endedAt.map { .seconds($0) }
        json["atollFault"] = self.fault
    }
}
