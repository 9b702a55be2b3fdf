public import AWSProtocols
import ClusterFiles
import ClusterProcesses
public import CommandKit
import DaxControl
import EventLoop
import JSON
public import Primitives
import Topology

/// Hosts the control plane of DAX in every region, and has the keeper run what it orders.
@MainLoop public final class DaxHost: ServiceHost {
    /// The cluster as it is now, and what moves its ports.
    typealias Layout = (topology: Topology, ports: ClusterPorts, offset: Int)

    public let signingName = "dax"
    private let context: ServiceContext
    private let keeper: DaxKeeper
    private let layout: () -> Layout
    private var services: [String: DaxService] = [:]
    /// What is on the shelf, by region.
    private var shelved: JSONValue

    /// From the top of those that lie within 500 of the gateway, the step between clusters on one
    /// machine, so that regions which join find theirs free.
    private static let slots = (0..<14).reversed() + Array(14..<DaxQuotas.slots)

    init(_ context: ServiceContext, _ keeper: DaxKeeper, layout: @escaping () -> Layout) {
        self.context = context
        self.keeper = keeper
        self.layout = layout
        self.shelved = context.shelf.load("dax") ?? [:]
        for region in context.regions() {
            self.services[region] = self.shelved[region].map {
                DaxService(region: region, saved: $0)
            }
        }
    }

    /// Starts the clusters that were made before this start.
    public func resume() async throws(ClusterError) {
        let (topology, own, _) = self.layout()
        let ports = self.plans.flatMap(\.ports)
        let running = self.keeper.clusters.filter { $0.plan.origin == .api }.map(\.plan.port)
        // A request during the start may have been faster.
        guard running.isEmpty, !ports.isEmpty else { return }
        let reserved = own.all(topology)
        for (port, purpose) in ports {
            guard let other = reserved.first(where: { $0.port == port }) else { continue }
            throw ClusterError(
                "\(other.purpose) and \(purpose) would both use port \(port)",
                hint: "Start the cluster with its previous settings and delete that DAX cluster: "
                    + "aws dax delete-cluster"
            )
        }
        if let taken = await PortCheck(on: self.context.loop).taken(ports).first {
            throw ClusterError(taken.text, hint: "Stop that process; or choose a --port-offset.")
        }
        self.keeper.keep(self.plans, from: .api)
    }

    public func answer(_ call: ServiceCall) async -> ServiceReply {
        guard let input = call.json else {
            let failure = ServiceFailure("SerializationException", "The request cannot be read.")
            return ServiceReply(failure, .json11)
        }
        let region = call.region
        await self.keeper.look(at: self.keeper.clusters.filter { $0.plan.region == region })
        var service = self.services[region] ?? DaxService(region: region)
        let sight = self.sight(of: region, withSlot: call.operation == "CreateCluster")
        let reply: ServiceReply
        do throws(ServiceFailure) {
            let output = try service.answer(call.operation, input, sight, at: self.context.now)
            reply = ServiceReply(output, .json11)
        } catch {
            reply = ServiceReply(error, .json11)
        }
        for (cluster, place) in service.takeReboots() {
            let name = DaxSettings.nodeName(region: region, cluster: cluster, place: place)
            self.keeper.nodes.first { $0.name == name }?.kill()
            self.context.note("\(name) was rebooted")
        }
        self.services[region] = service
        self.follow()
        // What was changed or taken away is so when the client hears of it.
        await self.keeper.brief()
        await self.keeper.waitForEnds()
        return reply
    }

    /// What was made in a region leaves with it.
    public func tick(now: WallTime) {
        let present = self.context.regions()
        guard !self.services.keys.allSatisfy(present.contains) else { return }
        self.follow()
    }

    private func follow() {
        let present = self.context.regions()
        self.services = self.services.filter { present.contains($0.key) }
        let saved = JSONValue.object(
            present.compactMap { region in
                self.services[region].map { JSONValue.Member(region, $0.saved) }
            }
        )
        if saved != self.shelved { self.context.shelf.save(saved, as: "dax") }
        self.shelved = saved
        let names = { self.keeper.clusters.map { "\($0.plan.name) in \($0.plan.region)" } }
        let before = names()
        self.keeper.keep(self.plans, from: .api)
        for name in Set(before).symmetricDifference(names()).sorted() {
            let deed = before.contains(name) ? "deleted" : "created"
            self.context.note("DAX cluster \(name) was \(deed)")
        }
    }

    private var plans: [DaxPlan] {
        let (topology, ports, offset) = self.layout()
        return topology.presentRegions.flatMap { region in
            (self.services[region.name]?.orders ?? []).map { order in
                var settings = DaxSettings()
                settings.nodeCount = order.nodes.count
                settings.itemLifetime = order.lifetimes.item
                settings.pageLifetime = order.lifetimes.page
                let port = UInt16(clamping: topology.daxPort(slot: order.slot) + offset)
                return DaxPlan(
                    order.name,
                    in: region.name,
                    from: .api,
                    ports: (port, ports.regions[Int(region.id.rank)]),
                    settings,
                    nodes: order.nodes.map { ($0.place, $0.zone) }
                )
            }
        }
    }

    private func sight(of name: String, withSlot: Bool) -> DaxSight {
        let (topology, _, offset) = self.layout()
        var sight = DaxSight(firstPort: topology.daxPort(slot: 0) + offset)
        guard let region = topology.region(named: name) else { return sight }
        if !region.zones.isEmpty { sight.zones = region.zones }
        if withSlot { sight.freeSlot = self.freeSlot() }
        sight.elsewhere = self.services.filter { $0.key != name }.flatMap(\.value.orders)
        for cluster in self.keeper.clusters where cluster.plan.region == name {
            let plan = cluster.plan
            sight.serving[plan.name] = cluster.nodes.filter(cluster.serves).map(\.node.place)
            guard plan.origin == .topology else { continue }
            sight.declared = ClusterOrder(
                name: plan.name,
                slot: topology.daxSlot(of: region),
                nodes: plan.nodes.map { ClusterOrder.Node(place: $0.place, zone: $0.zone) },
                lifetimes: Lifetimes(
                    item: plan.settings.itemLifetime,
                    page: plan.settings.pageLifetime
                )
            )
        }
        return sight
    }

    /// Nodes share their discovery port with whoever asks, so a clash would not show later.
    private func freeSlot() -> Int? {
        let (topology, ports, offset) = self.layout()
        let taken =
            topology.presentRegions.map(topology.daxSlot)
            + self.services.values.flatMap(\.orders).map(\.slot)
        let reserved = Set(ports.all(topology).map { Int($0.port) })
        return Self.slots.first { slot in
            let first = topology.daxPort(slot: slot) + offset
            return !taken.contains(slot)
                && (first..<first + DaxSettings.portsPerCluster).allSatisfy {
                    TopologyLimits.ports.contains($0) && !reserved.contains($0)
                        && !isHeld(port: UInt16($0))
                }
        }
    }
}
