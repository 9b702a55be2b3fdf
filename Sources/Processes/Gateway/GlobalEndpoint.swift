import ControlAPI
import DNSFailover
import EventLoop
import HTTP
import HTTPClient
import JSON
import Primitives

/// The host of a ``Router``: checks the regions as a client would, and runs the name server.
///
/// The ports of the proxy and of the regions' addresses are the gateway's, so that their requests
/// meet the same faults and are recorded and counted like any other.
final class GlobalEndpoint {
    /// What makes `GET /`, or the operation below, a health check, which a node must answer.
    static let checkQuery = "health-check"
    static let checkOperation = "DynamoDB_20120810.Scan"

    private let loop: EventLoop
    private var router: Router
    let port: UInt16
    private let dnsPort: UInt16
    /// Where a client is that does not say.
    private var home: String
    private var orders: GatewayAPI.RoutingRequest
    private var nameServer: NameServer?
    private var timer: LoopTimer?

    init(_ routes: GatewayConfiguration.Routes, home: String, on loop: EventLoop) {
        self.loop = loop
        self.port = routes.port
        self.dnsPort = routes.dnsPort
        self.home = home
        self.orders = routes.orders
        let now = Instant(nanoseconds: loop.now)
        self.router = Router(routes.settings, regions: routes.regions, seed: loop.now, now: now)
    }

    private var now: Instant { Instant(nanoseconds: self.loop.now) }

    func start() throws(LoopError) {
        self.nameServer = try NameServer(port: self.dnsPort, on: self.loop) { message, asker in
            // As on Route 53, a client is where its resolver's address is.
            let origin = self.router.regions.first { $0.addressText == asker.text }
            return self.router.reply(to: message, from: origin?.name ?? self.home)
        }
        self.obey(self.orders)
    }

    func stop() {
        self.nameServer?.close()
        self.timer?.cancel()
    }

    /// Goes on with other settings or regions.
    func follow(_ routes: GatewayConfiguration.Routes, home: String) {
        if routes.settings.interval != self.router.settings.interval { self.timer.take()?.cancel() }
        self.home = home
        self.router.follow(routes.settings, regions: routes.regions, now: self.now)
        self.obey(self.orders)
    }

    func obey(_ orders: GatewayAPI.RoutingRequest) {
        self.orders = orders
        let names = self.router.regions.map(\.name)
        // On before off: else for a moment none might be on, which the events would tell.
        for name in names where !orders.off.contains(name) {
            self.router.set(name, isOn: true, now: self.now)
        }
        for name in orders.off { self.router.set(name, isOn: false, now: self.now) }
        guard orders.checks != false, self.timer == nil else { return }
        let interval = self.router.settings.interval
        self.timer = self.loop.timer(afterNanoseconds: interval, everyNanoseconds: interval) {
            for name in self.router.regions.map(\.name) { self.check(name) }
        }
    }

    func noteFaults(of region: Region) {
        self.router.set(region.name, hasEmptyRecord: region.faults.hasEmptyRecord, now: self.now)
    }

    /// Where the name of a region leads.
    func address(of region: String) -> ListenAddress? {
        self.router.regions.first { $0.name == region }.flatMap { ListenAddress($0.addressText) }
    }

    /// The region for a request to the proxy; nil when the name leads nowhere.
    func route(from origin: Region?, connectedTo: Region?) -> String? {
        let origin = origin?.name ?? self.home
        return self.router.route(from: origin, connectedTo: connectedTo?.name, now: self.now)
    }

    var status: JSONValue {
        self.router.json(now: self.now)
            .adding(["proxyPort": .integer(self.port), "dnsPort": .integer(self.dnsPort)])
    }

    private func check(_ region: String) {
        guard let address = self.address(of: region) else { return }
        let request = self.question(to: RouteName.regional(region).text)
        let timeout = self.router.settings.timeout
        self.loop.exchange(request, port: self.port, at: address, timeout: timeout) {
            self.router.checked(region, passed: (try? $0.get())?.status == 200, now: self.now)
        }
    }

    private func question(to host: String) -> [UInt8] {
        let target = "/?" + Self.checkQuery
        guard let table = self.router.settings.table else {
            return HTTPRequestBuilder(method: "GET", target: target, host: host).bytes()
        }
        var request = HTTPRequestBuilder.amazonJSON(Self.checkOperation, host: host)
        request.target = target
        // As cheap as a GetItem, and needs no key. Without a segment an empty table would be
        // walked to its end, with a trip to another region for each partition of a strong one.
        let scan: JSONValue = [
            "TableName": .string(table), "ConsistentRead": true, "Select": "COUNT", "Limit": 1,
            "Segment": 0, "TotalSegments": 1_000_000,
        ]
        return request.bytes(body: scan.serialized())
    }
}
