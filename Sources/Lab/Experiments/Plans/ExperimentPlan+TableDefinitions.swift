import CommandKit
import Functions
import TableTemplates
import Topology
import YAML

extension ExperimentPlan {
    var definesTables: Bool { !self.tables.isEmpty || !self.tableSketches.isEmpty }

    private var tablePaths: [String] {
        self.tables.map { $0.hasPrefix("/") ? $0 : self.directory + "/" + $0 }
    }

    /// Names the tables of the services' templates, for both the tables and the functions.
    mutating func nameDeployedTables() {
        let tables = DeployedTables(
            self.functionServices.flatMap(\.deployments),
            tableFiles: self.tablePaths,
            regions: self.topology.regions.map(\.name),
            parameters: self.templateParameters
        )
        for index in self.functionServices.indices { self.functionServices[index].tables = tables }
        if !self.functionServices.isEmpty { self.deployedTables = tables }
    }

    /// Reads the experiment's tables for a cluster with these regions; nil if it defines none.
    func readTableDefinitions(regions: [String]) throws(ClusterError) -> TableDefinitionFile? {
        guard self.definesTables else { return nil }
        var settings = TableDefinitionFile.Settings(regions: regions)
        (settings.skipsUnreadable, settings.replicaPolicy) = (
            self.skipsUnreadable, self.replicaPolicy
        )
        (settings.parameters, settings.isForExperiment) = (self.templateParameters, true)
        settings.sketches = self.tableSketches
        settings.deployedTables = self.deployedTables
        var file = try TableDefinitionFile.read(self.tablePaths, settings)
        // A short definition declares no regions, so its replicas need no note.
        for (index, table) in file.tables.enumerated()
        where self.tableSketches.contains(where: { $0.name == table.name }) {
            file.tables[index].declaredRegions = table.regions
        }
        return file
    }
}

extension ExperimentReader {
    /// Reads `tables`, whose entries are files or short definitions.
    mutating func readTables(_ node: YAMLNode?, into plan: inout ExperimentPlan) {
        guard let node else { return }
        let entries = if case .sequence(let items) = node.content { items } else { [node] }
        guard entries.count <= ExperimentLimits.listMax else {
            let message = "tables has more than \(ExperimentLimits.listMax) lines"
            return self.reportError(line: node.line, message)
        }
        for entry in entries {
            if case .mapping = entry.content {
                if let sketch = self.readTableSketch(entry) { plan.tableSketches.append(sketch) }
            } else if let path = self.readString(entry, of: "tables", allowed: "a list of files") {
                plan.tables.append(path)
            }
        }
    }

    private mutating func readTableSketch(_ node: YAMLNode) -> TableSketch? {
        let known = ["name", "key", "sort"]
        guard let fields = self.readFields(node, of: "a table", known: known) else { return nil }
        let values = known.map { self.readString(fields[$0], of: $0, allowed: "a name") }
        guard let name = values[0], let key = values[1] else {
            let form = "write a table as {name: orders, key: id}, with an optional sort: day"
            self.reportError(line: node.line, form)
            return nil
        }
        do { return try TableSketch(name: name, key: key, sort: values[2]) } catch {
            self.reportError(line: node.line, "\(error.message). \(error.hint)")
            return nil
        }
    }
}
