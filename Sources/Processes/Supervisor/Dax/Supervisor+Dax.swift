import CommandKit
import Dashboard

/// What the keeper of DAX nodes is given of the cluster.
extension Supervisor {
    func makeDaxKeeper() -> DaxKeeper {
        let surroundings = DaxKeeper.Surroundings(
            folder: self.directory.dax,
            isClosedInside: self.locks.isClosedInside,
            program: { [unowned self] () throws(ClusterError) in
                try self.prepareFiles()
                return try self.programs.file(toStart: .own)
            },
            hold: { [unowned self] in self.plan.dax.effect(on: $0) },
            left: { [unowned self] in self.scheduler.forget(daxNode: $0.name) },
            note: { [unowned self] in self.note(CellText.line($0), .node) },
            changed: { [unowned self] in self.saveState() }
        )
        return DaxKeeper(surroundings, on: self.loop)
    }

    func keepDeclaredDax() {
        self.dax.keep(DaxPlan.declared(self.topology, self.ports), from: .topology)
    }
}
