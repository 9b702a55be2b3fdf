public import ClusterProcesses
public import CommandKit
public import ControlAPI
import EventLoop
public import FaultModel
public import Telemetry

/// Injects and heals faults: it connects the ``FaultScheduler`` to a cluster's processes.
@MainLoop public final class FaultController {
    public let telemetry: Telemetry
    public let settings: FaultSettingsSender
    public private(set) lazy var scheduler = FaultScheduler(
        FaultPlan(self.cluster.topology),
        host: self,
        wipeLock: self.cluster.changeLock,
        on: self.cluster.loop
    )
    /// Each receives every change in the state of an occurrence.
    public var observers: [(FaultOccurrence, ActiveFault) -> Void] = []
    /// The latest faults that selected requests and have ended, kept for their hits.
    var endedRules: [ActiveFault] = []

    static let endedRulesMax = 100

    public init(_ telemetry: Telemetry) {
        self.telemetry = telemetry
        self.settings = FaultSettingsSender(of: telemetry)
        telemetry.processes.faultProvider = self
        telemetry.processes.application.onEnd = { [weak self] in self?.scheduler.endServiceFaults()
        }
        self.settings.onRules = { [unowned self] in self.recordRuleHits($0, after: $1, from: $2) }
    }

    public var processes: ClusterProcessManager { self.telemetry.processes }
    public var cluster: ClusterContext { self.telemetry.cluster }
    public var probes: ClusterProbes { ClusterProbes(processes: self.processes) }
    public var starter: NodeStarter {
        NodeStarter(telemetry: self.telemetry, settings: self.settings)
    }

    /// The active faults, the oldest first.
    public var activeFaults: [FaultStatus] {
        let now = self.cluster.loop.now
        return self.scheduler.faults.map { $0.status(now: now) }
    }

    /// Starts a fault, unless `isWanted` returns false by then, and returns when it is verified.
    public func injectFault(_ request: FaultRequest, isWanted: @escaping @MainLoop () -> Bool)
        async throws(APIError) -> FaultStatus
    {
        do throws(FaultError) {
            guard self.cluster.phase == .ready else {
                throw FaultError(
                    "the cluster is still starting",
                    hint: "Try again when it is ready: atoll status"
                )
            }
            let active = try await self.scheduler.inject(request, isWanted: isWanted)
            var status = active.status(now: self.cluster.loop.now)
            status.ended = active.ending != nil
            if active.ending != nil, active.schedule.duration > 0 { status.remainingMs = 0 }
            return status
        } catch {
            let details = FaultInjectionFailure { $0.measurements = error.measurements }
            throw APIError(409, error.message, hint: error.hint, details: details)
        }
    }
}

extension FaultController: FaultPlanProvider {
    public var plan: FaultPlan { self.scheduler.plan }

    public func nodeWillStart(_ node: NodeProcess) {
        // The node gets the clock settings of faults once it responds.
        let clocks = [(node: node, effect: self.plan.baseClockSettings(of: node.index))]
        self.telemetry.clockSkews.willSetClocks(clocks)
        self.telemetry.clockSkews.didSetClocks(clocks)
    }

    public func daxNodeDidLeave(_ name: String) { self.scheduler.remove(daxNode: name) }

    public func resendSettings(toNodes nodes: Set<Int>) async -> Bool {
        await self.settings.sendAll(toNodes: nodes).isEmpty
    }
}
