import CommandKit
import EventLoop
import LabKit
import Services
import TableTemplates
import Topology

/// Creates a run's tables and runs its setup commands.
extension ExperimentRun {
    /// The environment, rebuilt for each command because the setup may have changed keys.
    var environment: RunEnvironment {
        RunEnvironment(
            self.plan,
            self.cluster.state,
            self.directory,
            clustersRoot: self.cluster.isOwn ? self.directory.cluster : ClusterDirectory.root,
            application: self.application,
            adapters: self.adapters
        )
    }

    func prepareCluster() async throws(ClusterError) {
        for note in self.plan.templateNotes { self.progress.log(note) }
        if self.plan.isRouted, self.cluster.state.globalPort == nil {
            throw ClusterError(
                "the experiment needs a global endpoint, but \(self.cluster.state.name) has none",
                hint: "Omit --cluster, or start the cluster with one: atoll up --global-endpoint on"
            )
        }
        if self.environment.isKeyMissing {
            self.progress.log(
                "programs use root credentials: the environment has no access key for this cluster"
            )
        }
        self.adapters = try await RunAdapters.install(
            for: self.plan,
            cluster: self.cluster.state,
            in: self.directory,
            on: self.loop
        )
        for notice in self.adapters?.notices ?? [] { self.progress.log("! " + notice) }
        do throws(FileError) {
            try Files.createDirectory(self.directory.files)
        } catch {
            throw ClusterError(error.description, hint: "Check free disk space: df -h .")
        }
        try self.runbook.switchClientTables(to: [])
        let maker = TableCreator(self.cluster.state, on: self.loop)
        let regions = self.cluster.state.regions.map(\.name)
        if case .load(let load) = self.plan.traffic {
            try await maker.createTables(self.plan.tableCreationPlans(for: load, in: regions))
            for region in try await self.functions.regionsWithoutTrigger(among: load.triggers) {
                try await self.runSetupCommand(WorkloadStreamTriggers.addTriggerCommand(in: region))
            }
        }
        let file = try self.plan.readTableDefinitions(regions: regions)
        if let file {
            let lines = try await maker.createTables(
                in: file,
                transform: self.plan.applyingConsistency
            )
            for line in lines { self.progress.log(line) }
        }
        if let note = maker.addedReplicasNote { self.events.notes.append(note) }
        let unapplied = self.plan.findUnappliedSettings(with: file)
        self.events.unappliedSettings = unapplied
        if let note = unapplied.assumption { self.events.notes.append(note) }
        // A copy that cannot become ready ends the run without a report, so this is also logged.
        for warning in unapplied.warnings
            + self.plan.describeDoubtfulSettings(of: maker.tables, in: file)
        {
            self.progress.log(warning)
            self.events.warnings.append(warning)
        }
        guard let setup = self.plan.setup else { return }
        self.progress.log("setup: \(setup)")
        try await self.runSetupCommand(setup)
    }

    func stopSetups() async { for setup in self.setups { await setup.stop() } }

    func runSetupCommand(_ line: String, key: String = "setup") async throws(ClusterError) {
        let program = try self.startShell(line)
        self.program = program
        self.setups.append(program)
        let end = await program.waitForExit()
        self.program = nil
        guard end == .status(0) else {
            throw ClusterError(
                "the \(key) failed (\(end.text)): \(line)",
                hint: "No fault was injected. Fix the \(key) command and run again."
            )
        }
    }

    func startShell(_ line: String, isClient: Bool = false, variables: [String: String] = [:])
        throws(ClusterError)
        -> ManagedChildProcess
    {
        try ManagedChildProcess(
            [line],
            isLine: true,
            isSupervised: isClient,
            in: self.plan.directory,
            (isClient ? self.environment.program : self.environment.commands).merging(variables),
            output: self.progress.programOutput,
            on: self.loop
        )
    }
}
