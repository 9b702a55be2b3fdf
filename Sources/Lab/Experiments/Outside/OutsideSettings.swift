import ExperimentMetrics
import Journeys
import Services
import Topology
import YAML

/// One entry of an experiment's `outside`.
struct OutsideSettings: Sendable {
    var name: String
    var once, idempotent: JSONPath?

    var service: OutsideService {
        OutsideService(
            name: self.name,
            once: self.once?.source,
            idempotent: self.idempotent?.source
        )
    }

    /// The variable with the service's URL, such as `ATOLL_MAIL_URL`.
    var variable: String { VariableText.urlName(self.name) }
}

extension ExperimentReader {
    private static let outsideServicesMax = 8
    private static let keyPathBytesMax = 200

    /// Reads the key `outside`, whose variables must differ from those of the plan's services.
    mutating func readOutside(_ node: YAMLNode?, of plan: ExperimentPlan) -> [OutsideSettings] {
        guard let node, let entries = self.readEntries(node, of: "outside", under: " under outside")
        else { return [] }
        guard (1...Self.outsideServicesMax).contains(entries.count) else {
            let message = "outside must name 1 to \(Self.outsideServicesMax) services"
            self.reportError(line: node.line, message)
            return []
        }
        if plan.services.isEmpty {
            self.reportError(line: node.line, "outside needs services, whose copies call it")
        }
        var variables = Set(
            (["service"] + plan.services.map(\.name)).flatMap { name in
                [VariableText.urlName(name)]
                    + plan.topology.regions.map { VariableText.urlName(name, $0.name) }
            }
        )
        return entries.map { entry in
            let settings = self.readOutsideService(entry)
            if !variables.insert(settings.variable).inserted {
                self.reportError(
                    line: entry.line,
                    "the variable \(Self.quoted(settings.variable)) is already in use; "
                        + "rename the outside service"
                )
            }
            return settings
        }
    }

    private mutating func readOutsideService(_ entry: YAMLEntry) -> OutsideSettings {
        let name = "outside service \(Self.quoted(entry.key))"
        self.checkServiceName(entry, of: name)
        let fields = self.readFields(entry.value, of: name, known: ["once", "idempotent"])
        return OutsideSettings(
            name: entry.key,
            once: self.readKeyPath(fields?["once"], of: "once"),
            idempotent: self.readKeyPath(fields?["idempotent"], of: "idempotent")
        )
    }

    private mutating func readKeyPath(_ node: YAMLNode?, of key: String) -> JSONPath? {
        self.parseScalar(node, of: key, allowed: "a path in the call's body, such as $.order") {
            $0.utf8.count <= Self.keyPathBytesMax ? JSONPath($0) : nil
        }
    }
}
