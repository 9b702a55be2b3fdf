import ExperimentMetrics
import Services
import Topology
import YAML

/// The consistency mode of a global table.
public enum TableConsistencyMode: String, CaseIterable, Sendable {
    /// MREC: a region responds on its own and replicates afterwards.
    case eventual
    /// MRSC: a write is acknowledged once a second region has it.
    case strong

    /// The values of the key `consistency` and of `--consistency`.
    enum OptionValue: String, CaseIterable, Sendable {
        case eventual, strong, both

        var kinds: [TableConsistencyMode] {
            TableConsistencyMode(rawValue: self.rawValue).map { [$0] }
                ?? TableConsistencyMode.allCases
        }
    }
}

extension ExperimentPlan {
    var isStrong: Bool { self.consistency == .strong }

    /// Returns this plan for one consistency mode, including that mode's expectations.
    func with(consistency kind: TableConsistencyMode) -> ExperimentPlan {
        var plan = self
        plan.consistency = self.consistency.map { _ in kind == .strong ? .strong : .eventual }
        plan.expectations += self.expectationsByKind[kind] ?? []
        plan.expectationsByKind = [:]
        return plan
    }

    /// The reason that the experiment's tables cannot use MRSC, if any.
    var mrscBlocker: String? {
        let regions = self.topology.regions.map(\.name)
        guard regions.count == 3 else {
            return "an MRSC table needs exactly three regions, but the experiment has "
                + "\(regions.count)"
        }
        guard self.witness != regions[0] else {
            return "the first region creates the tables, so it cannot be the witness"
        }
        guard case .load(let load) = self.traffic else {
            return !self.definesTables && self.services.allSatisfy { $0.functions == nil }
                ? "consistency applies to load or tables, but the experiment has neither" : nil
        }
        return load.rates.first { $0.region == self.witness }.map {
            "the load uses \($0.region), but a witness serves no requests"
        }
    }
}

extension ExperimentReader {
    /// The keys `consistency` and `witness`.
    mutating func readConsistency(_ fields: YAMLFields, into plan: inout ExperimentPlan) {
        let node = fields["consistency"]
        plan.consistency = self.readEnum(
            node,
            of: "consistency",
            as: TableConsistencyMode.OptionValue.self
        )
        if let line = fields["witness"]?.line,
            let name = self.readString(fields["witness"], of: "witness", allowed: "a region"),
            self.checkRegion(name, among: plan.topology.regions.map(\.name), line: line)
        {
            plan.witness = name
            if node == nil { self.reportError(line: line, "witness requires consistency: strong") }
        }
        if plan.consistency?.kinds.contains(.strong) == true, let why = plan.mrscBlocker {
            self.reportError(line: node?.line, why)
        }
    }
}
