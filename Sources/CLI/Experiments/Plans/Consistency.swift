import ExperimentMetrics
import TableTemplates
import Topology
import YAML

/// How the regions of a global table keep each other up to date.
public enum Consistency: String, CaseIterable, Sendable {
    /// A region answers by itself, and tells the others afterwards.
    case eventual
    /// A write is answered when a second region has it.
    case strong

    /// What a file's `consistency` and `--consistency` may say.
    enum Choice: String, CaseIterable, Sendable {
        case eventual, strong, both

        var kinds: [Consistency] {
            Consistency(rawValue: self.rawValue).map { [$0] } ?? Consistency.allCases
        }
    }
}

extension ExperimentPlan {
    var isStrong: Bool { self.consistency == .strong }

    /// The same on one kind of table, with what is expected of that kind.
    func on(_ kind: Consistency) -> ExperimentPlan {
        var plan = self
        plan.consistency = self.consistency.map { _ in kind == .strong ? .strong : .eventual }
        plan.expectations += self.expectationsByKind[kind] ?? []
        plan.expectationsByKind = [:]
        return plan
    }

    /// Why its tables cannot be strong; nil when they can.
    var obstacleToStrength: String? {
        let regions = self.topology.regions.map(\.name)
        guard regions.count == 3 else {
            return "an MRSC table needs exactly three regions, but the experiment has "
                + "\(regions.count)"
        }
        guard self.witness != regions[0] else {
            return "the first region creates the tables, so it cannot be the witness"
        }
        guard case .load(let load) = self.traffic else {
            return self.tables.isEmpty
                ? "consistency applies to load or tables, but the experiment has neither" : nil
        }
        return load.rates.first { $0.region == self.witness }.map {
            "the load uses \($0.region), but a witness serves no requests"
        }
    }

    /// A table as this experiment has it.
    func shaped(_ table: TableDescription) -> TableDescription {
        var table = table
        if self.consistency != nil { (table.isStrong, table.witness) = (false, nil) }
        guard self.isStrong else { return table }
        table.regions = self.topology.regions.map(\.name).filter { $0 != self.witness }
        table.protected.removeAll { $0 == self.witness }
        (table.isStrong, table.witness) = (true, self.witness)
        return table
    }
}

extension PlanReader {
    /// The keys `consistency` and `witness`.
    mutating func readConsistency(_ fields: FileFields, into plan: inout ExperimentPlan) {
        let node = fields["consistency"]
        plan.consistency = self.choice(node, of: "consistency", Consistency.Choice.self)
        if let line = fields["witness"]?.line,
            let name = self.text(fields["witness"], of: "witness", allowed: "a region"),
            self.isRegion(name, among: plan.topology.regions.map(\.name), line)
        {
            plan.witness = name
            if node == nil { self.report(line, "witness requires consistency: strong") }
        }
        if plan.consistency?.kinds.contains(.strong) == true, let why = plan.obstacleToStrength {
            self.report(node?.line, why)
        }
    }
}
