import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import Journeys
import LabKit
import Primitives
import Topology
import UserText

/// Deletes expired items before an audit, since a run is usually over before TTL's next sweep.
///
/// The measured history has ended by then, so the deletes count in no metric.
extension ExperimentRun {
    private static let sweepTimeout: Nanoseconds = .seconds(60)
    /// A topology with a longer `ttl-sweep` than the default is meant to keep its expired items.
    private static let sweepPeriodMax: Nanoseconds = .seconds(60)

    /// Sweeps the surviving regions, and waits for replication and triggers to take the deletes.
    func sweepExpiredItems(awaiting triggers: TriggerDrain) async {
        let hasRecheck = self.plan.journey?.hasRecheck == true
        guard hasRecheck || self.plan.verify != nil, self.canAudit, self.events.difference == nil
        else { return }
        precondition(self.events.measuredUntil != nil, "the sweep would be measured")
        let list = try? await self.cluster.callControlAPI(SupervisorAPI.tables)
        if list?.tables.allSatisfy({ $0.ttlAttribute == nil }) == true { return }
        let audit = hasRecheck ? "the recheck" : "verify"
        guard self.environment.topology.tables.expiryPeriod <= Self.sweepPeriodMax else {
            return self.events.notes.append(
                "With the topology's ttl-sweep, \(audit) may see items that have expired."
            )
        }
        self.progress.log("deleting the items whose TTL has expired")
        do throws(ClusterError) {
            try await self.sweepSurvivors()
            try await self.awaitDeletes(by: triggers)
        } catch {
            self.events.warnings.append(
                "The TTL sweep before \(audit) did not finish, so expired items may have "
                    + "passed it: \(TextEscaper.escapeForTerminal(error.message, max: 300))."
            )
        }
        await self.countExpiredItems()
        guard !self.events.expiredItems.isEmpty else { return }
        let tables = NameListFormatter.format(self.events.expiredItems.keys.sorted(), max: 4)
        self.events.notes.append(
            "TTL deleted the expired items of \(tables) before \(audit), as DynamoDB may at any "
                + "time. To keep them, set the topology's ttl-sweep to more than 60s."
        )
    }

    /// The nodes' own sweeps go on after the measurement, so only the recording has every delete.
    private func countExpiredItems() async {
        var events = self.events
        events.measuredUntil = self.loop.now
        await self.loop.sleep(milliseconds: LiveVerdictPublisher.recordingDelay / 1_000_000)
        self.events.allExpiredItems = await self.verdict.computeMetricsFromHistory(events) {
            $0.expiredItemCounts()
        }
    }

    /// Deletes the expired items of every region, and leaves their replication to the caller.
    ///
    /// With `secondsAhead`, each region acts as if that time had passed without replication.
    func sweepTablesWithTTL(secondsAhead: Int?) async throws(ClusterError) {
        let tables = try await self.cluster.callControlAPI(SupervisorAPI.tables).tables
        guard tables.contains(where: { $0.ttlAttribute != nil }) else { return }
        guard let secondsAhead else { return try await self.sweepSurvivors() }
        for region in self.survivingRegions {
            try await self.sweep(region, includesOtherRegions: true, secondsAhead: secondsAhead)
        }
    }

    private var survivingRegions: [String] {
        self.cluster.state.regions.map(\.name).filter { !self.steps.lostRegions.contains($0) }
    }

    /// Lets one region delete each item, so that no two deletes conflict.
    private func sweepSurvivors() async throws(ClusterError) {
        for region in self.survivingRegions {
            try await self.sweep(region, includesOtherRegions: false)
        }
        guard !self.steps.lostRegions.isEmpty else { return }
        // The remaining items were the lost regions' to delete.
        for region in self.survivingRegions {
            try await self.awaitReplicatedDeletes()
            try await self.sweep(region, includesOtherRegions: true)
        }
    }

    private func sweep(_ region: String, includesOtherRegions: Bool, secondsAhead: Int = 0)
        async throws(ClusterError)
    {
        let step = NodeAPI.TTLSweepStep {
            ($0.id, $0.includesOtherRegions) = (self.loop.now, includesOtherRegions)
            $0.secondsAhead = UInt64(secondsAhead)
        }
        let deadline = self.loop.now + Self.sweepTimeout
        var statuses: [String: NodeAPI.TTLSweepStatus] = [:]
        defer {
            for partition in statuses.values.flatMap(\.partitions) where partition.deleted > 0 {
                self.events.expiredItems[partition.table, default: 0] += partition.deleted
            }
        }
        while self.canAudit, self.loop.now < deadline {
            var latest: [NodeAPI.TTLSweepStatus] = []
            for node in self.cluster.state.nodes where node.region == region {
                // The other nodes take over the partitions of one that does not respond.
                let status = try? await self.cluster.callControlAPI(
                    NodeAPI.advanceTTLSweep,
                    step,
                    port: node.port,
                    timeoutMilliseconds: 10_000
                )
                guard let status else { continue }
                statuses[node.name] = status
                latest.append(status)
            }
            guard !latest.isEmpty else {
                throw ClusterError("no node of \(region) accepted the request", hint: "")
            }
            let partitions = latest.flatMap(\.partitions)
            let complete = Set(partitions.filter(\.complete).map(\.id))
            if partitions.allSatisfy({ complete.contains($0.id) }) { return }
            await self.loop.sleep(milliseconds: 10)
        }
        throw ClusterError("\(region) had not swept all its partitions", hint: "")
    }

    /// Waits for the deletes, and for what triggers write in response to them.
    private func awaitDeletes(by triggers: TriggerDrain) async throws(ClusterError) {
        try await self.awaitReplicatedDeletes()
        guard !self.events.expiredItems.isEmpty, await triggers.isNeeded() else { return }
        let outcomes = await triggers.run(
            lostRegions: self.steps.lostRegions,
            log: { self.progress.log($0) },
            isInterrupted: { !self.canAudit }
        )
        for trigger in outcomes {
            guard let problem = trigger.problem, self.events.undelivered == nil else { continue }
            self.events.warnings.append("After the TTL sweep, \(trigger.name) \(problem).")
        }
        await self.drainLateMessages(awaiting: triggers)
        try await self.awaitReplicatedDeletes()
    }

    private func awaitReplicatedDeletes() async throws(ClusterError) {
        let regions = self.survivingRegions
        guard !self.events.expiredItems.isEmpty, regions.count > 1 else { return }
        // The last writes of a lost region may have reached only some survivors. Those differ for
        // good, and each deletes the items that it alone has.
        let mayDiffer = !self.steps.lostRegions.isEmpty
        let result = try await self.cluster.compareRegions(survivors: mayDiffer ? regions : nil)
        if result == .equal || result == .different && mayDiffer { return }
        throw ClusterError("its deletes were not seen in every region", hint: "")
    }
}
