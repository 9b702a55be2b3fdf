public import CommandKit
public import ControlAPI
import DNSFailover
import Primitives

/// Renders the response of `GET /v1/route`.
public struct GlobalEndpointView {
    private static let eventsShown = 12

    private let routing: GatewayAPI.RoutingStatus
    private let style: TextStyle

    public init(_ routing: GatewayAPI.RoutingStatus, _ style: TextStyle) {
        (self.routing, self.style) = (routing, style)
    }

    /// The output of `atoll route`.
    public var text: String {
        func formatMilliseconds(_ span: UInt64) -> String {
            DisplayFormat.duration(.milliseconds(span))
        }
        let events = self.routing.events.suffix(Self.eventsShown).map { event in
            self.style.dim("\(self.formatAge(since: event.at)) ago: ") + Self.describeEvent(event)
                + "\n"
        }
        let read = self.routing.table.map {
            "each health check is a strongly consistent Scan of \($0) and counts toward its "
                + "metrics and cost\n"
        }
        return self.endpoints + (read ?? "")
            + "health checks every \(formatMilliseconds(self.routing.intervalMs)), failure "
            + "threshold \(self.routing.threshold); "
            + "DNS TTL \(formatMilliseconds(self.routing.ttlMs))\n\n"
            + self.table
            + (events.isEmpty ? "" : "\n" + events.joined())
    }

    /// The lines that explain how to reach the global endpoint.
    public var endpoints: String {
        "global endpoint \(self.url), \(self.routing.policy) routing\n  dig "
            + "@127.0.0.1 -p \(self.routing.dnsPort) \(EndpointDNSName.global.text)\n"
    }

    /// The line of `atoll status`.
    public var summary: String {
        let regions = self.routing.regions
        guard !regions.isEmpty else { return "" }
        let answered = Set(self.routing.answers.flatMap { $0.regions }).sorted()
        let target =
            answered.isEmpty
            ? self.style.red("no address") : NameListFormatter.format(answered, max: 4)
        let problems = ["unhealthy", "switched off", "joining", "leaving"].map { word in
            let names = regions.filter { Self.problemLabels(of: $0).contains(word) }.map(\.region)
            return names.isEmpty
                ? ""
                : "; " + self.style.yellow("\(word): \(NameListFormatter.format(names, max: 4))")
        }
        return "global endpoint \(self.url) routes to \(target)\(problems.joined())\n"
    }

    private static func problemLabels(of region: GatewayAPI.RoutingStatus.Region) -> [String] {
        (region.healthy ? [] : ["unhealthy"])
            + (region.on ? [] : [region.withheld.flatMap { $0 } ?? "switched off"])
    }

    private var url: String { "http://127.0.0.1:\(self.routing.proxyPort)" }

    private var table: String {
        var table = ReportTable(
            headings: [
                "region", "address", "health", "for", "control", "DNS answer",
                "cached by proxy",
            ],
            shrinking: [.drop("address"), .drop("for")]
        )
        for (region, response) in zip(self.routing.regions, self.routing.answers) {
            let resolved = response.regions.joined(separator: ", ")
            let cached = response.heldForMs.map {
                "\(response.held ?? "nothing") for \(DisplayFormat.duration(.milliseconds($0)))"
            }
            let off = "off" + (region.withheld?.map { " while \($0)" } ?? "")
            table.addRow([
                .plain(region.region),
                region.emptyRecord
                    ? .bad("none") : .plain(region.address),
                self.healthCell(for: region), .number(self.formatAge(since: region.since)),
                region.on ? .plain("on") : .warning(off),
                resolved.isEmpty ? .bad("nothing") : .plain(resolved), .plain(cached ?? "–"),
            ])
        }
        return table.rendered(self.style)
    }

    private func healthCell(for region: GatewayAPI.RoutingStatus.Region) -> TableCell {
        let isHealthy = region.healthy
        guard region.streak > 0 else {
            return isHealthy ? .good("healthy") : .bad("unhealthy")
        }
        let run = "\(region.streak) of \(self.routing.threshold)"
        return isHealthy ? .warning("healthy, \(run) failed") : .bad("unhealthy, \(run) passed")
    }

    private func formatAge(since time: UInt64) -> String {
        let now = self.routing.now
        return DisplayFormat.duration(now - min(now, time))
    }

    private static func describeEvent(_ event: GatewayAPI.RoutingStatus.Event) -> String {
        guard let kind = RouteEvent.Kind(rawValue: event.kind) else { return "?" }
        let region = event.region
        let clients = "clients" + (event.from.map { " in \($0)" } ?? "")
        return switch kind {
        case .checkFailed: "health check of \(region) failed"
        case .checkPassed: "health check of \(region) passed"
        case .healthy, .unhealthy: "\(region) is marked \(kind.rawValue)"
        case .switchedOff: "\(region) is switched off"
        case .switchedOn: "\(region) is switched on"
        case .recordEmptied: "the DNS record of \(region) is empty"
        case .recordRestored: "the DNS record of \(region) is restored"
        case .responseChanged: "DNS returns \(region.isEmpty ? "no address" : region) to \(clients)"
        case .redirected: "the proxy sends \(clients) to \(region)"
        }
    }
}
