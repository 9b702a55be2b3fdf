public import CommandKit
import ExperimentMetrics
import Functions
import Services
public import TableTemplates
import Topology
import UserText

extension ExperimentPlan {
    /// The result of checking an experiment without running it.
    public struct Outline: Sendable {
        public var regions: [String]
        public var tables: [String]
        public var services: [String]
        public var steps: [String]
        public var expectations: [String]
        /// The assumptions that reading the tables made.
        public var notes: [String]
        /// The settings of templates that exclude a pass.
        public var unapplied: [UnappliedSetting]
    }

    /// Returns the warnings about tables and services that are known before a run.
    func describeDoubtfulSettings(of tables: [TableCreationPlan], in file: TableDefinitionFile?)
        -> [String]
    {
        (file?.warnings ?? []) + self.describeCopiesAtWitnesses(of: tables)
            + AWSServiceNames.describeUnknownNames(in: self.services)
    }

    /// Reads the files that a run reads only after its cluster has started.
    public func check() throws(ClusterError) -> Outline {
        let regions = self.topology.regions.map(\.name)
        let file = try self.readTableDefinitions(regions: regions)
        let tables = try (file?.tables ?? []).map(self.applyingConsistency)
        // The setup command may create a service's folder.
        for service in self.services where self.setup == nil {
            _ = try service.resolveDirectory(in: self.directory)
        }
        let unapplied = self.findUnappliedSettings(with: file)
        let emulators =
            self.functionServices.compactMap { $0.describeMissingEmulator(among: self.services) }
        return Outline(
            regions: regions,
            tables: tables.map(\.name),
            services: self.services.map(\.name),
            steps: self.steps.map(\.text),
            expectations: self.expectationsOfAllModes.map(\.text),
            notes: TableNotes.formatNotes(file?.notes ?? [], tables: tables)
                + self.describeDoubtfulSettings(of: tables, in: file) + emulators
                + [unapplied.assumption, unapplied.remedy].compactMap { $0 },
            unapplied: unapplied.open
        )
    }
}
