import DataModel
import DynamoAPI
import NodeCore
import Primitives
import Simulation
import Testing

@Suite("Lag that a node cannot measure") struct LagGapTests {
    private static let hour: Nanoseconds = .seconds(3_600)

    @Test(
        "only a backlog that spans a sleep or a reboot is reported as a gap",
        arguments: [
            Fault.sleep(Self.hour), .reboot(away: Self.hour, uptime: 1),
            .reboot(away: Self.hour, uptime: .seconds(600)),
        ],
        [false, true]
    )
    func downtime(fault: Fault, hasBacklog: Bool) {
        var plan = Cluster.Plan(seed: 1)
        (plan.regions, plan.partitionsPerTable) = (2, 1)
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<2)
        cluster.run(for: .seconds(20))
        let cut = cluster.injectFault(.regionIsolate(region: 0))
        if !hasBacklog { cluster.healFault(cluster.injectFault(fault)) }
        cluster.run(for: .seconds(1))
        cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
        if hasBacklog { cluster.healFault(cluster.injectFault(fault)) }
        cluster.run(for: .seconds(1))
        cluster.healFault(cut)
        cluster.run(for: .seconds(8))
        #expect(cluster.hasConverged(on: "music", in: 0..<2))
        let gaps = cluster.machines.compactMap { $0.process?.loop.node.latestLagGap }
        #expect(gaps.isEmpty != hasBacklog)
    }
}
