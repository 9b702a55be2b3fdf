public import Overload
import Primitives
public import Topology
public import YAML

/// The keys `capacity` and `shed` of a service or of generated load.
public struct CapacitySettings: Equatable, Sendable {
    /// By region.
    public var limits: [String: ServiceQueue.Limits]
    /// The line of `capacity`, for errors that depend on other settings.
    public var line: Int

    /// Far above any real service, and low enough that a call's turn is many nanoseconds.
    public static let rateMax = 10_000_000
    public static let rateForms = "a rate from 1/s to 10,000,000/s"

    /// Reads a rate of production, which may have thousands separators as in Atoll's output.
    public static func parseRate(_ text: String) -> Int? {
        let groups = text.prefix { $0 != "/" }.filter { !$0.isWhitespace }
            .split(separator: ",", omittingEmptySubsequences: false)
        guard groups.dropFirst().allSatisfy({ $0.count == 3 }),
            let rate = CallRules.parseRate(text.filter { $0 != "," })
        else { return nil }
        return (1...Self.rateMax).contains(rate) ? rate : nil
    }
}

/// The queues of a router, and the calls that stand for production's.
public struct RouterQueues: Equatable, Sendable {
    /// The calls whose rate Atoll knows.
    public enum Sample: Sendable { case journeys, probe, all }

    /// By service, and then by region.
    public var limits: [String: [String: ServiceQueue.Limits]] = [:]
    public var sample = Sample.all
    /// The number of production's calls that each call of the sample stands for.
    public var weight = 1.0
    /// The most calls of the sample that can follow another at once.
    public var burst = 0

    public init() {}

    func weight(of request: MessageHead) -> Double {
        let isSampled =
            switch self.sample {
            case .journeys: request.journey?.isMeasurement == false
            case .probe: request.isProbe
            case .all: true
            }
        return isSampled ? self.weight : 1
    }
}

extension YAMLConfigReader {
    /// Reads `capacity`, as one rate or as one for each region, and `shed`.
    public mutating func readCapacity(_ fields: YAMLFields, regions: [String]) -> CapacitySettings?
    {
        let shed = fields["shed"].flatMap { $0.text == "none" ? nil : $0 }
        let shedAfter = self.readDuration(shed, of: "shed", max: .seconds(60))
        guard let node = fields["capacity"] else {
            if let shed {
                self.reportError(line: shed.line, "shed needs a capacity, such as 1000/s")
            }
            return nil
        }
        let byRegion =
            node.text == nil ? self.readFields(node, of: "capacity", known: regions) : nil
        var rates: [String: Int] = [:]
        for region in node.text == nil ? regions : Array(regions.prefix(1)) {
            if let byRegion, byRegion[region] == nil {
                self.reportError(line: node.line, "capacity has no rate for \(region); add one")
            }
            rates[region] = self.parseScalar(
                node.text == nil ? byRegion?[region] : node,
                of: "capacity",
                allowed: CapacitySettings.rateForms,
                CapacitySettings.parseRate
            )
        }
        var capacity = CapacitySettings(limits: [:], line: node.line)
        for region in regions {
            let rate = rates[node.text == nil ? region : regions[0]]
            capacity.limits[region] = rate.map { .init(capacity: $0, shedAfter: shedAfter) }
        }
        return capacity
    }

    /// Reads the key `retry-budget`, and returns it as a share.
    public mutating func readRetryBudget(_ node: YAMLNode?) -> Double? {
        guard node?.text != "none" else { return nil }
        return self.parseScalar(node, of: "retry-budget", allowed: "a percentage such as 10%") {
            (try? UnitValueParser.parsePartsPerMillion($0)).map { Double($0) / 1e6 }
        }
    }
}
