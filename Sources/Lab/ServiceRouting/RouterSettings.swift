public import DNSFailover
import Primitives
public import Topology
public import YAML

/// The key `router` of an experiment.
public struct RouterSettings: Equatable, Sendable {
    /// The name of the service that gets the calls.
    public var service: String
    public var routing = RoutingSettings()
    /// The path of the health checks; nil for the service's own.
    public var healthPath: String?
    /// The port to listen on; nil for any free one.
    public var port: UInt16?
    /// Without health checks, only routing controls move customers.
    public var hasChecks = true
    /// The services that get the calls at and below a path, in place of ``service``.
    public var routes: [String: String] = [:]
    public var customers = CustomerSettings()
    public var queues = RouterQueues()

    public var pathServices: [String] {
        Set(self.routes.values).subtracting([self.service]).sorted()
    }

    /// The most nanoseconds from a change in a copy's health until customers follow it.
    public var switchTime: UInt64 {
        self.hasChecks ? self.routing.switchTime : self.routing.redirectionTime
    }

    fileprivate static let routingKeys = [
        "policy", "interval", "timeout", "threshold", "ttl", "order", "weights", "keep-alive",
    ]
}

extension RouterSettings {
    /// Describes a router with the default settings.
    public init(for service: String) { self.init(service: service) }
}

extension RoutingSettings {
    /// The most nanoseconds from a change in a region's health until clients follow it.
    public var switchTime: UInt64 {
        self.interval * UInt64(self.threshold + 1) + self.timeout + self.redirectionTime
    }

    /// The most nanoseconds from a DNS change until clients follow it.
    ///
    /// No run waits for connections that may stay open for over five minutes.
    public var redirectionTime: UInt64 {
        self.timeToLive + (self.keepAlive.flatMap { $0 <= .seconds(300) ? $0 : nil } ?? 0)
    }
}

extension YAMLConfigReader {
    /// Reads `router`: the name of a service, or a mapping.
    ///
    /// Without `regions`, any region name is accepted.
    public mutating func readRouter(_ node: YAMLNode?, regions: [String]?) -> RouterSettings? {
        guard let node else { return nil }
        guard case .mapping = node.content else {
            let allowed = "a service, or a mapping such as {service: api, ttl: 1s}"
            return self.readString(node, of: "router", allowed: allowed)
                .map { RouterSettings(service: $0) }
        }
        let known = ["service", "health", "port", "checks", "routes"] + RouterSettings.routingKeys
        guard let fields = self.readFields(node, of: "router", known: known) else { return nil }
        let shared = fields.entries.filter { RouterSettings.routingKeys.contains($0.key) }
        let routing = self.readRoutingSettings(
            YAMLNode(line: node.line, content: .mapping(shared)),
            overriding: nil,
            regions: regions
        )
        let port = self.readInteger(fields["port"], of: "port", in: 1...65_535).map { UInt16($0) }
        let path = self.readRouterHealthPath(fields["health"])
        if fields["service"] == nil {
            self.reportError(line: node.line, "router needs a service, such as {service: api}")
        }
        let service = self.readString(fields["service"], of: "service", allowed: "a service's name")
        guard let service, let routing else { return nil }
        return RouterSettings(
            service: service,
            routing: routing,
            healthPath: path,
            port: port,
            hasChecks: self.readHasChecks(fields),
            routes: self.readPathRoutes(fields["routes"])
        )
    }

    private mutating func readHasChecks(_ fields: YAMLFields) -> Bool {
        guard let node = fields["checks"] else { return true }
        if node.text != "none" {
            let found = Self.describeNode(node)
            self.reportError(line: node.line, "checks is \(found); write none, or omit the key")
        }
        for key in ["health", "interval", "timeout", "threshold"]
        where fields[key] != nil && node.text == "none" {
            self.reportError(
                line: fields[key]?.line,
                "\(key) configures health checks, but checks is none; remove one of them"
            )
        }
        return false
    }

    private mutating func readPathRoutes(_ node: YAMLNode?) -> [String: String] {
        guard let node, let entries = self.readEntries(node, of: "routes", under: " under routes")
        else { return [:] }
        if entries.count > 100 { self.reportError(line: node.line, "routes has over 100 paths") }
        var routes: [String: String] = [:]
        for entry in entries.prefix(100) {
            if !RoutedPath.isValid(entry.key) {
                self.reportError(
                    line: entry.line,
                    "routes has \(Self.quoted(entry.key)); expected a path such as /cart, "
                        + "which includes the paths below it, or /users/*/cart"
                )
            }
            routes[entry.key] = self.readString(
                entry.value,
                of: "a route",
                allowed: "a service's name"
            )
        }
        return routes
    }

    private mutating func readRouterHealthPath(_ node: YAMLNode?) -> String? {
        let allowed = "a percent-encoded path, such as /health"
        guard let path = self.readString(node, of: "health", allowed: allowed) else { return nil }
        if path.hasPrefix("/"), path.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) { return path }
        self.reportError(line: node?.line, "health is \(Self.quoted(path)); expected \(allowed)")
        return nil
    }
}
