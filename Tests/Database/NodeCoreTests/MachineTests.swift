import DynamoAPI
import GlobalReplication
import NodeCore
import Primitives
import Simulation
import Testing

/// A laptop sleeps and is restarted, and its clocks are not what they were.
@Suite("The machine under a cluster") struct MachineTests {
    private static let night: Nanoseconds = .seconds(8 * 3_600)

    private static func twoRegions() -> Cluster {
        var plan = Cluster.Plan(seed: 1)
        plan.regions = 2
        plan.partitionsPerTable = 1
        let cluster = Cluster.withTable("music", plan)
        cluster.spread("music", to: 1..<2)
        return cluster
    }

    private static func conflicts(_ cluster: Cluster) throws -> [ConflictRecord] {
        try cluster.machines.flatMap { machine in
            let process = try #require(machine.process)
            return try process.loop.node.reporter.groupsLed.flatMap { id in
                try process.loop.node.reporter.conflicts(of: id, after: 0, max: 10)?.map(\.record)
                    ?? []
            }
        }
    }

    @Test(
        "no clock is blamed for a conflict, and its time is right",
        arguments: [Fault.sleep(Self.night), .reboot(away: Self.night, uptime: 1)],
        [false, true]
    )
    func conflict(fault: Fault, isBetweenWrites: Bool) throws {
        let cluster = Self.twoRegions()
        cluster.run(for: .seconds(20))
        let cut = cluster.injectFault(.regionIsolate(region: 0))
        if !isBetweenWrites { cluster.healFault(cluster.injectFault(fault)) }
        cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
        if isBetweenWrites { cluster.healFault(cluster.injectFault(fault)) }
        cluster.insist(Requests.put("music", Requests.item("a", value: 2)), of: 3)
        let healedAt = cluster.machines[0].clock.time(at: cluster.now)
        cluster.healFault(cut)
        #expect(
            cluster.run(within: .seconds(5)) { cluster.hasConverged(on: "music", in: 0..<2) } != nil
        )
        cluster.run(for: .seconds(1))
        let conflicts = try Self.conflicts(cluster)
        #expect(!conflicts.isEmpty)
        for conflict in conflicts {
            #expect(conflict.decidedAtWall >= healedAt)
            for lead in [conflict.winnerLead, conflict.loserLead] {
                #expect((lead ?? 0).magnitude < .milliseconds(10))
            }
        }
    }

    /// The tombstones on the disks of all nodes.
    private static func tombstones(_ cluster: Cluster) -> Int {
        cluster.machines.indices.reduce(0) { $0 + cluster.tombstoneCount(of: "music", on: $1) }
    }

    @Test(
        "a tombstone waits for what another region wrote before, however old it is",
        arguments: [
            Fault.sleep(9 * Self.night), .regionClock(region: 0, by: Int64(9 * Self.night)),
        ]
    )
    func lateWrite(fault: Fault) {
        let cluster = Self.twoRegions()
        cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
        cluster.run(for: .seconds(1))
        let pause = cluster.injectFault(.pauseReplication(from: 1, to: 0))
        cluster.insist(Requests.put("music", Requests.item("a", value: 2)), of: 3)
        cluster.insist(Requests.delete("music", Requests.key("a")), of: 0)
        _ = cluster.injectFault(fault)
        // A leader that is new goes through its tombstones at once.
        cluster.run(for: .milliseconds(200))
        cluster.healFault(cluster.injectFault(.regionCrash(region: 0)))
        cluster.run(for: .seconds(10))
        cluster.healFault(pause)
        cluster.run(for: .seconds(3))
        for machine in [0, 3] {
            let read = cluster.send(Requests.get("music", Requests.key("a")), toNode: machine)
            #expect(read.isSuccess && read.item == nil, "\(machine): \(read)")
        }
    }

    @Test("old tombstones are dropped while both regions write without a pause")
    func underLoad() {
        let cluster = Self.twoRegions()
        cluster.insist(Requests.put("music", Requests.item("a", value: 1)), of: 0)
        cluster.insist(Requests.delete("music", Requests.key("a")), of: 0)
        cluster.run(for: .seconds(1))
        #expect(Self.tombstones(cluster) == 6)
        cluster.healFault(cluster.injectFault(.reboot(away: 9 * Self.night, uptime: 1)))
        let dropped = cluster.run(within: .seconds(20), every: .milliseconds(10)) {
            for machine in [0, 3] {
                let put = Requests.put("music", Requests.item("b\(machine)", value: 1))
                cluster.send(put, toNode: machine) { _ in }
            }
            return Self.tombstones(cluster) == 0
        }
        #expect(dropped != nil)
    }
}
