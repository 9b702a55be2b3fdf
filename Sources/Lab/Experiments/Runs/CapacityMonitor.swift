import CommandKit
import ControlAPI
import EventLoop
import LabKit
import Primitives
import Topology

/// Confines throttling to the measured part of a run, and records where it occurred.
@MainLoop final class CapacityMonitor {
    struct Findings: Sendable {
        /// The shortages from the start of the traffic until ``earlyUntil``.
        var early: [CapacityShortage] = []
        /// The time of the first step that can cause a fault, or else the end of the measurement.
        var earlyUntil: Nanoseconds = 0
        /// Whether replicated writes may have waited for capacity at any time.
        var mayHaveDelayedReplication = false
        /// The usage at the start of the traffic, at ``earlyUntil`` and at the end.
        var usage:
            (
                start: CapacityShortage.Usage, early: CapacityShortage.Usage,
                end: CapacityShortage.Usage
            )?
    }

    private let cluster: TestClusterHandle
    private let exemption: ThrottlingExemption
    /// Whether the cluster can throttle; unknown until the run has started.
    private var isEnforced = false
    private var baseline: CapacityShortage.Usage?
    private var early: (usage: CapacityShortage.Usage?, until: Nanoseconds)?
    private var isCollecting = false

    /// The longest wait for the setup's writes, which a fault of the setup may hold back.
    private static let replicationWaitMilliseconds: UInt64 = 5_000

    init(_ cluster: TestClusterHandle) {
        self.cluster = cluster
        self.exemption = ThrottlingExemption(cluster.state, on: cluster.loop)
    }

    /// Suspends throttling for the tables' items, the setup commands and the services' start.
    func beginSetup() async {
        self.isEnforced = await self.fetchUsage()?.capacity != "off"
        if self.isEnforced { await self.exemption.begin() }
    }

    /// Resumes throttling; with `hasWritten`, first lets the setup's writes reach every region.
    func beginMeasurement(hasWritten: Bool) async {
        if hasWritten, self.cluster.state.regions.count > 1 {
            let request = SupervisorAPI.RegionDiffRequest {
                $0.waitMs = Self.replicationWaitMilliseconds
            }
            _ = try? await self.cluster.callControlAPI(SupervisorAPI.diff, request)
        }
        guard self.isEnforced else { return }
        await self.exemption.end()
        self.baseline = await self.fetchUsage()
    }

    /// Ends the period before the faults, without delaying the caller.
    func noteFirstFault() {
        guard self.isEnforced, self.early == nil else { return }
        let now = self.cluster.loop.now
        (self.early, self.isCollecting) = ((nil, now), true)
        MainLoop.startTask {
            self.early = (await self.fetchUsage(), now)
            self.isCollecting = false
        }
    }

    /// Returns the findings, and suspends throttling for the checks that follow.
    func endMeasurement() async -> Findings {
        guard self.isEnforced else { return Findings() }
        while self.isCollecting { await self.cluster.loop.sleep(milliseconds: 10) }
        let (now, end) = (self.cluster.loop.now, await self.fetchUsage())
        await self.exemption.begin()
        let early = self.early ?? (end, now)
        var findings = Findings(
            early: self.findShortages(until: early.usage) ?? [],
            earlyUntil: early.until,
            mayHaveDelayedReplication: self.findShortages(until: end)?.contains { !$0.isRead }
                ?? true
        )
        if let start = self.baseline, let early = early.usage, let end {
            findings.usage = (start, early, end)
        }
        return findings
    }

    /// Leaves a cluster that others use with its own limits.
    func stop() async {
        guard self.isEnforced, !self.cluster.isOwn else { return self.exemption.expire() }
        await self.exemption.end()
    }

    private func findShortages(until usage: CapacityShortage.Usage?) -> [CapacityShortage]? {
        guard let baseline = self.baseline, let usage else { return nil }
        return CapacityShortage.find(from: baseline, to: usage)
    }

    /// Fetches the usage of the whole log, so that every report starts at the same time.
    private func fetchUsage() async -> CapacityShortage.Usage? {
        let request = SupervisorAPI.CapacityRequest { $0.last = Self.logSeconds }
        return try? await self.cluster.callControlAPI(
            SupervisorAPI.capacity,
            request,
            timeoutMilliseconds: 10_000
        )
    }

    /// The time for which the supervisor keeps usage.
    private static let logSeconds: UInt64 = 86_400
}

extension TestClusterHandle {
    /// Returns the settings that the cluster reports; one that it does not report is nil.
    func fetchLagAndCapacity() async -> TopologyChoices {
        let status = try? await self.callControlAPI(SupervisorAPI.status)
        let usage = try? await self.callControlAPI(SupervisorAPI.capacity)
        return TopologyChoices(
            replication: status?.replication.flatMap { try? ReplicationDelay(text: $0) },
            capacity: usage.flatMap { CapacitySetting(text: $0.capacity) }
        )
    }
}
