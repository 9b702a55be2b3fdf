import ClusterFiles
public import CommandKit
import ControlAPI
public import ControlServer
public import DNSFailover
import HTTPClient
public import JSON
import Topology

/// Owns the routing controls, which outlast a gateway and a start, and speaks for the global
/// endpoint, which runs in the gateway.
@MainLoop public final class RouteDesk {
    public enum Refusal: Error {
        case noEndpoint
        case control(RoutingControls.Refusal)
        /// The switches are set, and the gateway is told of them when it answers again.
        case gatewaySilent
    }

    private static let file = "routing-controls"

    private unowned let processes: Processes
    private var cluster: ClusterContext { self.processes.cluster }
    private let shelf: ServiceShelf
    public private(set) var controls: RoutingControls
    private var checks = false
    /// The orders that the gateway has confirmed; nil while nobody knows which it has.
    private var told: JSONValue?
    /// Orders must reach the gateway in their order.
    private let turn = Turnstile()

    /// Not before the directory is prepared.
    init(of processes: Processes) {
        self.processes = processes
        self.shelf = processes.cluster.store.makeShelf()
        self.controls = RoutingControls(off: self.shelf.load(Self.file)?.texts("off") ?? [])
    }

    /// Those that have a control: none without a global endpoint.
    public var regions: [String] {
        self.cluster.topology.routing == nil ? [] : self.cluster.regionNames
    }

    /// The body of the gateway's `POST /_atoll/route`.
    public var orders: JSONValue {
        let withheld = self.withheld.keys.sorted()
        // With all off the router would choose among all, also those that are withheld.
        let isLastResort =
            self.fit.count < self.regions.count && !self.fit.contains(where: self.controls.isOn)
        let off = withheld + (isLastResort ? [] : self.controls.off)
        return ["off": .array(off.map { .string($0) }), "checks": .bool(self.checks)]
    }

    /// Whether the gateway may go by other orders.
    public var isBehind: Bool { self.checks && !self.regions.isEmpty && self.told != self.orders }

    /// The regions that are off whatever their control says, and why; none if that would be all.
    ///
    /// One that is gone stays among them, as the gateway has it until its reload.
    private var withheld: [String: String] {
        var reasons: [String: String] = [:]
        // Of two regions of one name the later one counts.
        for region in self.cluster.charter.regions {
            reasons[region.name] =
                switch region.standing {
                case .new: "joining"
                case .settled: region.awaitedTables.isEmpty ? nil : "joining"
                case .leaving, .gone: "leaving"
                }
        }
        return self.regions.contains { reasons[$0] == nil } ? reasons : [:]
    }

    /// The regions that clients may be sent to.
    private var fit: [String] {
        let withheld = self.withheld
        return self.regions.filter { withheld[$0] == nil }
    }

    /// Lets health checks begin, once the regions serve.
    public func begin() async {
        self.checks = true
        await self.catchUp()
    }

    /// Sends the orders unless the gateway has them.
    public func catchUp() async {
        if self.isBehind { _ = await self.tellGateway() }
    }

    /// Sets all or none; returns how the endpoint stands then.
    public func set(_ states: [(region: String, isOn: Bool)], overridesRule: Bool)
        async throws(Refusal) -> JSONValue
    {
        guard !self.regions.isEmpty else { throw .noEndpoint }
        let before = self.controls
        var controls = before
        do throws(RoutingControls.Refusal) {
            try controls.set(states, among: self.regions, overridesRule: overridesRule)
        } catch {
            throw .control(error)
        }
        guard overridesRule || self.fit.contains(where: controls.isOn) else {
            throw .control(.noneWouldBeOn)
        }
        self.controls = controls
        self.shelf.save(["off": .array(controls.off.map { .string($0) })], as: Self.file)
        for region in self.regions where before.isOn(region) != self.controls.isOn(region) {
            self.cluster.note(
                "routing to \(region) is switched \(before.isOn(region) ? "off" : "on")"
            )
        }
        _ = await self.processes.gateway.serves(withinMilliseconds: 2_000)
        guard let status = await self.tellGateway() else { throw .gatewaySilent }
        return status
    }

    /// Nil without a global endpoint, or without an answer.
    public func status(withinMilliseconds patience: UInt64 = 2_000) async -> JSONValue? {
        self.regions.isEmpty ? nil : await self.ask("GET", nil, patience)
    }

    private func tellGateway() async -> JSONValue? {
        await self.turn.enter()
        defer { self.turn.leave() }
        let orders = self.orders
        self.told = nil
        let status = await self.ask("POST", orders, 2_000)
        if status != nil { self.told = orders }
        return status
    }

    private func ask(_ method: String, _ body: JSONValue?, _ patience: UInt64) async -> JSONValue? {
        let port = self.cluster.ports.gateway
        let result = await self.cluster.http.send(
            .init(method, "/_atoll/route", port: port, body: body, timeoutMilliseconds: patience)
        )
        guard var json = result.okJSON else { return nil }
        let withheld = self.withheld
        let regions = json.list("regions").map { region in
            let reason = withheld[region["region"]?.string ?? ""]
            return region.adding(["withheld": reason.map { .string($0) } ?? .null])
        }
        json["regions"] = .array(regions)
        return json
    }

    // MARK: The control API

    public func report() async -> ControlAnswer {
        if let status = await self.status() { return ControlAnswer(200, status) }
        return self.answer(self.regions.isEmpty ? .noEndpoint : .gatewaySilent)
    }

    /// `{"region", "on", "force"}`.
    public func change(_ body: JSONValue) async -> ControlAnswer {
        guard let region = body["region"]?.string, let isOn = body["on"]?.bool else {
            return .error(400, "the body must be {\"region\", \"on\"}")
        }
        do throws(Refusal) {
            let isForced = body["force"]?.bool ?? false
            return ControlAnswer(200, try await self.set([(region, isOn)], overridesRule: isForced))
        } catch {
            return self.answer(error)
        }
    }

    private func answer(_ refusal: Refusal) -> ControlAnswer {
        switch refusal {
        case .noEndpoint: ControlAnswer(409, APIError.noGlobalEndpoint.json)
        case .control(.unknownRegion(let name)):
            self.cluster.unknown([name]) ?? .error(400, "there is no region \(name)")
        case .control(.noneWouldBeOn):
            .error(
                409,
                "at least one region must stay on, not counting regions that are joining or "
                    + "leaving",
                hint: "Switch another one on first: atoll route on REGION; or add --force."
            )
        case .gatewaySilent:
            .error(
                503,
                "the gateway does not respond",
                hint: "Routing controls are saved and apply when the gateway is back. See: atoll "
                    + "status"
            )
        }
    }
}
