import CommandKit
import ControlAPI

extension DemoScript {
    /// The orders of more requests exceed the search's limit on states.
    private static let searchedRequestsMax: Int = 12

    /// The file on the cluster that a search models: one node in each region, and changes that
    /// wait for their delivery.
    var reducedForSearch: DemoScript {
        var script = self
        (script.cluster, script.seed) = (DemoTopology(), nil)
        script.tables = self.shownTables
        return script
    }

    /// Throws an error that names the first part of the file that a search cannot vary.
    func checkSearchSupport() throws(ClusterError) {
        for step in self.steps {
            guard let (name, hint) = self.findUnsearchablePart(of: step.action) else { continue }
            throw ClusterError(
                "\(self.locate(step.line)): a search cannot vary \(name)",
                hint: hint
            )
        }
        guard (1...Self.searchedRequestsMax).contains(self.requests.count) else {
            throw ClusterError(
                "a search needs 1 to \(Self.searchedRequestsMax) statements, "
                    + "and \(self.path) has \(self.requests.count)",
                hint: "Keep only the statements that race, and move the others into setup."
            )
        }
        if let table = self.tables.first(where: \.isStrong) {
            throw ClusterError(
                "a search needs one consistency for all tables, and \(table.name) has its own",
                hint: "Set consistency for the whole file."
            )
        }
        try self.checkClocks()
    }

    private func findUnsearchablePart(of action: Action) -> (name: String, hint: String)? {
        let remove = "Remove the step from a copy of the file."
        switch action {
        case .request(let index):
            let request = self.requests[index]
            if request.call != nil { return ("the step call", "Write it as PartiQL, with sql.") }
            if request.token != nil { return ("a transaction with a token", "Remove the token.") }
            let hint = "Remove read: eventual, and read no index."
            return request.isConsistent ? nil : ("stale reads within a region", hint)
        case .operate: return ("the step do", remove)
        case .load: return ("the step load", remove)
        case .disturb(_, _, let delay):
            return ("the step \(delay == nil ? "drop" : "delay")", remove)
        case .say, .deliver, .fault, .heal, .wait, .show: return nil
        }
    }

    private func checkClocks() throws(ClusterError) {
        var skewed: Set<Int> = []
        let fix = "Set it once for a whole region, in whole seconds, such as --offset +30s."
        if let setting = self.cluster.settings.first(where: {
            ["clocks", "stamps"].contains($0.key)
        }) {
            throw ClusterError(
                "\(self.locate(setting.line)): a search cannot follow \(setting.key)",
                hint: "Remove it. A step such as fault: clock REGION --offset +30s skews a clock."
            )
        }
        for step in self.steps {
            guard case .fault(let fault) = step.action, case .clock(let clock) = fault.request.spec
            else { continue }
            guard clock.offsetNs % 1_000_000_000 == 0, clock.driftPpm == 0, !fault.isOnNodes,
                skewed.insert(fault.region).inserted
            else {
                throw ClusterError(
                    "\(self.locate(step.line)): a search needs one fixed offset for each clock",
                    hint: fix
                )
            }
        }
    }
}
