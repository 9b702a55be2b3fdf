public import CommandKit
import DNSFailover
public import JSON
import Primitives

/// What `GET /v1/route` answers, for people.
public struct RouteView {
    private static let eventsShown = 12

    public let json: JSONValue
    public let style: TextStyle

    public init(json: JSONValue, style: TextStyle) {
        self.json = json
        self.style = style
    }

    /// `atoll route`.
    public var text: String {
        func time(_ name: String) -> String {
            Figures.duration(.milliseconds(self.json.count(name)))
        }
        let events = self.json.list("events").suffix(Self.eventsShown).map { event in
            self.style.dim("\(self.age(event["at"])) ago: ") + Self.sentence(event) + "\n"
        }
        let read = self.json["table"]?.string.map {
            "each health check is a strongly consistent Scan of \($0) and counts toward its "
                + "metrics and cost\n"
        }
        return self.doors + (read ?? "")
            + "health checks every \(time("intervalMs")), failure threshold "
            + "\(self.json.count("threshold")); DNS TTL \(time("ttlMs"))\n\n" + self.table
            + (events.isEmpty ? "" : "\n" + events.joined())
    }

    /// How it is reached.
    public var doors: String {
        "global endpoint \(self.url), \(self.json["policy"]?.string ?? "?") routing\n  dig "
            + "@127.0.0.1 -p \(self.json.count("dnsPort")) \(RouteName.global.text)\n"
    }

    /// The line of `atoll status`; none without a global endpoint.
    public var summary: String {
        let regions = self.json.list("regions")
        guard !regions.isEmpty else { return "" }
        let answered = Set(self.json.list("answers").flatMap { $0.texts("regions") }).sorted()
        let target =
            answered.isEmpty ? self.style.red("no address") : NameList.text(answered, max: 4)
        let troubles = ["unhealthy", "switched off", "joining", "leaving"].map { word in
            let names = regions.filter { Self.troubles(of: $0).contains(word) }.compactMap {
                $0["region"]?.string
            }
            return names.isEmpty
                ? "" : "; " + self.style.yellow("\(word): \(NameList.text(names, max: 4))")
        }
        return "global endpoint \(self.url) routes to \(target)\(troubles.joined())\n"
    }

    private static func troubles(of region: JSONValue) -> [String] {
        (region["healthy"]?.bool == false ? ["unhealthy"] : [])
            + (region["on"]?.bool == false ? [region["withheld"]?.string ?? "switched off"] : [])
    }

    private var url: String { "http://127.0.0.1:\(self.json.count("proxyPort"))" }

    private var table: String {
        var table = ReportTable(
            headings: [
                "region", "address", "health", "for", "control", "DNS answer",
                "cached by proxy",
            ],
            conceding: [.drop("address"), .drop("for")]
        )
        for (region, answer) in zip(self.json.list("regions"), self.json.list("answers")) {
            let told = answer.texts("regions").joined(separator: ", ")
            let held = answer["heldForMs"]?.uint64.map {
                "\(answer["held"]?.string ?? "nothing") for \(Figures.duration(.milliseconds($0)))"
            }
            let off = "off" + (region["withheld"]?.string.map { " while \($0)" } ?? "")
            table.row([
                .plain(region["region"]?.string ?? "?"),
                region["emptyRecord"]?.bool == true
                    ? .bad("none") : .plain(region["address"]?.string ?? "?"),
                self.health(region), .number(self.age(region["since"])),
                region["on"]?.bool == true ? .plain("on") : .warning(off),
                told.isEmpty ? .bad("nothing") : .plain(told), .plain(held ?? "–"),
            ])
        }
        return table.rendered(self.style)
    }

    private func health(_ region: JSONValue) -> TableCell {
        let isHealthy = region["healthy"]?.bool == true
        guard region.count("streak") > 0 else {
            return isHealthy ? .good("healthy") : .bad("unhealthy")
        }
        let run = "\(region.count("streak")) of \(self.json.count("threshold"))"
        return isHealthy ? .warning("healthy, \(run) failed") : .bad("unhealthy, \(run) passed")
    }

    private func age(_ time: JSONValue?) -> String {
        let now = self.json.count("now")
        return Figures.duration(now - min(now, time?.uint64 ?? now))
    }

    private static func sentence(_ event: JSONValue) -> String {
        guard let kind = event["kind"]?.string.flatMap(RouteEvent.Kind.init) else { return "?" }
        let region = event["region"]?.string ?? "?"
        let clients = "clients" + (event["from"]?.string.map { " in \($0)" } ?? "")
        return switch kind {
        case .checkFailed: "health check of \(region) failed"
        case .checkPassed: "health check of \(region) passed"
        case .healthy, .unhealthy: "\(region) is marked \(kind.rawValue)"
        case .switchedOff: "\(region) is switched off"
        case .switchedOn: "\(region) is switched on"
        case .recordEmptied: "the DNS record of \(region) is empty"
        case .recordRestored: "the DNS record of \(region) is restored"
        case .answerChanged: "DNS returns \(region.isEmpty ? "no address" : region) to \(clients)"
        case .redirected: "the proxy sends \(clients) to \(region)"
        }
    }
}
