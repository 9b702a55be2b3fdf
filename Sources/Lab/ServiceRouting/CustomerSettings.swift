import DNSFailover
public import Topology
public import YAML

/// The key `customers` of an experiment.
public struct CustomerSettings: Equatable, Sendable {
    /// The customers' locations.
    public var regions: [String] = []
    public var count = 100
    /// Whether calls take the round trip between their location and their region.
    public var paysDistance = true
    /// Whether the file leaves the customers to Atoll.
    public var isDefault = true

    fileprivate static let countMax = 10_000
}

extension YAMLConfigReader {
    /// Reads `customers`: a mapping, or `single` for one customer who pays for no distance.
    public mutating func readCustomers(
        _ node: YAMLNode?,
        of router: RouterSettings,
        in topology: Topology
    ) -> CustomerSettings {
        let home = topology.region(topology.defaultRegion).name
        let all = [home] + topology.regions.map(\.name).filter { $0 != home }
        var customers = CustomerSettings(regions: router.routing.policy == .latency ? all : [home])
        guard let node else { return customers }
        if node.text == "single" {
            return CustomerSettings(
                regions: [home],
                count: 1,
                paysDistance: false,
                isDefault: false
            )
        }
        customers.isDefault = false
        guard case .mapping = node.content else {
            let found = Self.describeNode(node)
            self.reportError(
                line: node.line,
                "customers is \(found); expected single, or a mapping such as {regions: all}"
            )
            return customers
        }
        let fields = self.readFields(
            node,
            of: "customers",
            known: ["regions", "count", "journey", "others", "rate", "retry-budget"]
        )
        if let list = fields?["regions"] {
            let allowed = "one of " + all.joined(separator: ", ")
            customers.regions =
                list.text == "all"
                ? all : self.readNames(list, of: "regions", allowed: allowed) { all.contains($0) }
        }
        let counts = max(1, customers.regions.count)...CustomerSettings.countMax
        customers.count =
            self.readInteger(fields?["count"], of: "count", in: counts) ?? customers.count
        return customers
    }
}
