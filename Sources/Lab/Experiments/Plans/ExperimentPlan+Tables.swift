import CommandKit
import ExperimentMetrics
import Services
public import TableTemplates
import Topology

/// The regions and the consistency mode of an experiment's tables.
extension ExperimentPlan {
    /// Applies a policy, or the file's; with `never`, a template's tables get load in one region.
    public mutating func selectReplicaPolicy(_ policy: ReplicaPolicy?) {
        self.replicaPolicy = policy ?? self.replicaPolicy
        guard self.replicaPolicy == .never, self.loadsTemplateTables,
            case .load(var load) = self.traffic
        else { return }
        let declared = load.definitions.first?.declaredRegions ?? load.rates.prefix(1).map(\.region)
        load.rates.removeAll { !declared.contains($0.region) }
        self.traffic = .load(load)
    }

    func tableCreationPlans(for load: GeneratedLoadPlan, in regions: [String]) throws(ClusterError)
        -> [TableCreationPlan]
    {
        try ([load.table] + load.idleTables).map { (name) throws(ClusterError) in
            var table = load.tableCreationPlan(name, in: regions)
            if self.loadsTemplateTables { table.declaredRegions = [regions[0]] }
            table = load.definitions.first { $0.name == name } ?? table
            if self.replicaPolicy == .never {
                table.regions = table.declaredRegions ?? table.regions
            }
            return try self.applyingConsistency(to: table)
        }
    }

    /// Returns a table with this experiment's consistency mode and witness.
    func applyingConsistency(to table: TableCreationPlan) throws(ClusterError) -> TableCreationPlan
    {
        var table = table
        if self.consistency != nil { (table.isStrong, table.witness) = (false, nil) }
        guard self.isStrong, !table.staysRegional else { return table }
        table.regions = self.topology.regions.map(\.name).filter { $0 != self.witness }
        table.protected.removeAll { $0 == self.witness }
        (table.isStrong, table.witness) = (true, self.witness)
        guard self.replicaPolicy == .never, let region = table.addedReplicas.first else {
            return table
        }
        throw ClusterError(
            "strong consistency needs a replica of \(table.name) in \(region), but add-replicas "
                + "is never",
            hint: "Declare the replica in the table's file, or pass --add-replicas auto."
        )
    }

    /// Returns a sentence for each service that has a copy in a witness region of these tables.
    ///
    /// Such a copy is no error, because it may use other tables or call another region.
    func describeCopiesAtWitnesses(of tables: [TableCreationPlan]) -> [String] {
        let services = self.services.filter { self.servicesThatUseTables.contains($0.name) }
        return services.compactMap { service in
            let table = tables.first { $0.witness.map(service.regions.contains) == true }
            guard let table, let witness = table.witness else { return nil }
            return "The service \(service.name) has a copy in \(witness), which is only the "
                + "witness of the table \(table.name) and serves none of its items. If the copy "
                + "needs the table there, give the service regions: "
                + "[\(table.regions.joined(separator: ", "))]."
        }
    }
}
