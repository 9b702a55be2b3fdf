import ClusterFiles
import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import JSON
import LabKit
import OperatingSystem
import Primitives
import Redaction
import RunReports
import Services
import Topology

/// Runs an experiment on real processes and measures its record.
struct RealClusterRun {
    let plan: ExperimentPlan
    let progress: RunProgress
    /// A cluster that runs already; nil for one of its own.
    let cluster: String?

    typealias Outcome = (report: RunReport, artifacts: Artifacts)

    /// The JSON that other commands need from a run; nil where the cluster did not provide it.
    struct Artifacts: Sendable {
        var timeline: [UInt8]?
        var traffic: [UInt8]?
        var redactor = Redactor()

        /// Writes the files, replacing those of an earlier repetition.
        func write(to directory: RunDirectory) {
            for (bytes, path) in [
                (self.timeline, directory.timeline), (self.traffic, directory.traffic),
            ] {
                try? Files.remove(path)
                if let bytes { try? Files.writeForOwner(self.redact(bytes), to: path) }
            }
        }

        private func redact(_ bytes: [UInt8]) -> [UInt8] {
            guard self.redactor.redact(bytes) != bytes else { return bytes }
            let json = try? JSONValue(parsing: bytes)
            return json.map { self.redactor.redact($0).serialized() } ?? self.redactor.redact(bytes)
        }
    }

    /// Runs the experiment and returns its report and artifacts, then deletes its history and data.
    func runAndReport(
        in directory: RunDirectory,
        identity: RunMetadata
    ) throws(ClusterError) -> Outcome {
        defer { directory.cleanUp(redactor: self.plan.redactor) }
        return try MainLoop.run { loop in
            await self.runExperiment(in: directory, identity: identity, on: loop)
        }.get()
    }

    @MainLoop private func runExperiment(
        in directory: RunDirectory,
        identity: RunMetadata,
        on loop: EventLoop
    ) async -> Result<Outcome, ClusterError> {
        let machine = BusyMachineMonitor(on: loop)
        defer { machine.stop() }
        do throws(ClusterError) {
            let since = loop.now
            let cluster: TestClusterHandle
            var reported: TopologyChoices?
            if let name = self.cluster {
                cluster = try await TestClusterHandle.attach(toCluster: name, on: loop)
                reported = try await self.checkSettings(of: cluster)
            } else {
                cluster = try await self.startCluster(in: directory, on: loop)
            }
            self.progress.log("dashboard  http://127.0.0.1:\(cluster.state.controlPort)")
            let export = LostWriteExport(cluster, redactor: self.plan.redactor)
            defer { export.stopRecording() }
            let run = ExperimentRun(self.plan, directory, cluster, self.progress, on: loop)
            do throws(ClusterError) {
                var events = try await run.run()
                events.recordClusterSettings(
                    topology: self.topology(of: cluster),
                    reported: reported
                )
                await run.verdict.awaitMeasurement()
                let exits = run.unplannedExits
                let record = try await self.measure(
                    events: events,
                    records: cluster.records,
                    since: cluster.isOwn ? 0 : since,
                    on: loop
                )
                let redacted = await BackgroundThreadRunner.run(on: loop) {
                    var report = record.makeReport(identity)
                    report.withdrawVerdict(after: exits)
                    return record.plan.redact(report, inFolder: directory.path)
                }
                var report = redacted.report
                report.warnOfBusyMachine(hasMetSaturation: machine.hasMetSaturation)
                report.lostWriteExport = await export.write(
                    record.measures,
                    events: events,
                    in: directory
                )
                directory.previous?.addAsPreviousRun(to: &report)
                await run.verdict.publishFinalVerdict(report)
                let seconds = cluster.isOwn ? Self.day : (loop.now - since) / 1_000_000_000 + 1
                // The verdict does not depend on the timeline.
                let timeline = await cluster.fetchTimeline(lastSeconds: seconds)
                await run.capacity.stop()
                await run.stopOrHealCluster()
                if self.plan.keepsCluster { self.keep(cluster.state, in: directory) }
                let artifacts = Artifacts(
                    timeline: timeline,
                    traffic: run.trafficUsage,
                    redactor: redacted.applied
                )
                return .success((report, artifacts))
            } catch {
                await run.capacity.stop()
                let cause = run.unplannedExits.error ?? error
                await run.stopOrHealCluster()
                throw cause
            }
        } catch {
            return .failure(error)
        }
    }

    @MainLoop func startCluster(in directory: RunDirectory, on loop: EventLoop)
        async throws(ClusterError) -> TestClusterHandle
    {
        let count = DisplayFormat.pluralize(self.plan.topology.regions.count, "region")
        self.progress.log("starting \(count)")
        try self.prepareRunDirectory(directory)
        return try await TestClusterHandle.start(
            self.plan.topology,
            in: directory,
            isImmediate: self.plan.isImmediate,
            keepsCredentials: self.plan.keepsCredentials,
            options: self.plan.choices.arguments + ["--unmeasured"],
            avoiding: self.plan.probe?.port
                ?? self.plan.services.flatMap(\.fixedPorts.values).max(),
            on: loop
        )
    }

    private func keep(_ cluster: ClusterState, in directory: RunDirectory) {
        do throws(FileError) {
            self.progress.log(try directory.keepCluster(cluster, of: self.plan))
        } catch {
            self.progress.log("✗ cannot keep the cluster: \(error.description)")
        }
    }

    @MainLoop private func topology(of cluster: TestClusterHandle) -> Topology? {
        guard !cluster.isOwn else {
            return self.plan.topology.withoutControlPlaneDelay(if: self.plan.isImmediate)
        }
        let path = ClusterDirectory(path: cluster.state.directory).topologyFile
        return try? Topology.load(nameOrPath: path, defaultName: cluster.state.name)
    }

    /// Rejects a running cluster whose settings contradict the plan, and returns those settings.
    @MainLoop private func checkSettings(of cluster: TestClusterHandle) async throws(ClusterError)
        -> TopologyChoices
    {
        let status = try await cluster.callControlAPI(SupervisorAPI.status)
        let (chosen, reported) = (self.plan.choices, await cluster.fetchLagAndCapacity())
        for (key, wanted, actual) in [
            ("replication", chosen.replication?.name, reported.replication?.name),
            ("capacity", chosen.capacity?.text, reported.capacity?.text),
        ] {
            guard let wanted, wanted != actual else { continue }
            throw ClusterError(
                "the experiment's \(key) is \(wanted), but that of \(cluster.state.name) is "
                    + (actual ?? "unknown"),
                hint: "Omit --cluster, or restart the cluster: atoll up --\(key) \(wanted)"
            )
        }
        // At another scale the times of the file would mean something else.
        let (time, factor) = (self.plan.time, status.time ?? 1)
        guard factor != time.factor else { return reported }
        throw ClusterError(
            "the experiment's time scale is ×\(time.factor), but \(cluster.state.name) "
                + "runs at ×\(factor)",
            hint: "Add --time x\(factor), or restart the cluster: atoll up --time x\(time.factor)"
        )
    }

    /// Measures the run while the cluster is up, so that the dashboard can show the verdict.
    @MainLoop private func measure(
        events: ExperimentRunEvents,
        records: [String],
        since: Nanoseconds,
        on loop: EventLoop
    ) async throws(ClusterError) -> RunRecord {
        let (plan, now) = (self.plan, loop.now)
        return try await BackgroundThreadRunner.run(on: loop) {
            Result { () throws(ClusterError) in
                let found = try Self.computeMetricsFromHistory(
                    files: records,
                    events: events,
                    since: since,
                    now: now
                )
                let measures = plan.addingAlarmResults(to: found)
                return RunRecord(plan: plan, events: events, measures: measures)
            }
        }.get()
    }

    /// A number of seconds that exceeds any timeline's length.
    private static let day: UInt64 = 86_400

    private func prepareRunDirectory(_ directory: RunDirectory) throws(ClusterError) {
        do throws(FileError) {
            try Files.write(self.plan.topologyText, to: directory.topology)
            for folder in [directory.record, directory.cluster, directory.files] {
                try Files.createPrivateDirectory(folder)
            }
        } catch {
            throw ClusterError(error.description, hint: "Check free disk space: df -h .")
        }
    }

    /// Measures the parts of a growing record up to `now`, the time before it is read.
    ///
    /// With `isLive`, a request that is still waiting counts as unanswered until `now`.
    static func computeMetricsFromHistory(
        files records: [String],
        events: ExperimentRunEvents,
        since: Nanoseconds,
        now: Nanoseconds,
        isLive: Bool = false
    ) throws(ClusterError) -> RunMeasurements {
        let now = events.measuredUntil ?? now
        let (log, names) = try ExperimentRunLog.load(files: records, until: now)
        let stoppedAt = events.programStoppedAt ?? .max
        var attempts = (events.attempts ?? log.attempts).filter {
            // Ignore requests that had not timed out by now, or by the time their program was
            // stopped.
            let isOpen = $0.end == .max || $0.outcome == .none && $0.end >= stoppedAt
            return !isOpen || $0.start + ClientAttempt.timeout < min($0.end, now)
        }
        for index in attempts.indices where isLive && attempts[index].end == .max {
            attempts[index].end = now
        }
        var observation = events.observation
        if let tables = events.topology?.tables {
            observation.readsFromFollowers = tables.eventualReads != .leader && !tables.isImmediate
        }
        return RunMeasurements(
            log,
            names,
            attempts: attempts,
            isOpenLoop: events.attempts != nil,
            undelivered: events.undelivered,
            tableStepResults: events.findings,
            caches: events.caches,
            routes: events.routes,
            observation: observation,
            since: max(since, events.firstRequest ?? 0)
        )
    }
}

extension RunDirectory {
    /// Deletes a run's history and data, and redacts the cluster's log, which names its tables.
    func cleanUp(redactor: Redactor) {
        if let log = try? Files.read(self.clusterLog) {
            try? Files.writeForOwner(redactor.redact(log), to: self.clusterLog)
        }
        try? Files.remove(self.record)
        if !self.hasKeptCluster { try? Files.remove(self.cluster) }
        try? Files.remove(self.tablesInUse)
        rmdir(self.files)
    }
}
