import ControlAPI
import Primitives
import ServiceRouting
public import Topology
public import YAML

extension YAMLConfigReader {
    /// Reads the key `services`, whose values are commands or mappings.
    public mutating func readServices(_ node: YAMLNode?, regions: [String]) -> [ServiceSettings] {
        guard let node,
            let entries = self.readEntries(node, of: "services", under: " under services")
        else { return [] }
        let countMax = min(32, ApplicationStatus.copiesMax / max(1, regions.count))
        guard (1...countMax).contains(entries.count) else {
            self.reportError(line: node.line, "services must name 1 to \(countMax) services")
            return []
        }
        var ports: Set<UInt16> = []
        var variables: Set = [VariableText.urlName("service")]
        var provided: Set<[String]> = []
        let services = entries.map { entry in
            let service = self.readService(entry, regions: regions)
            if let name = service.provides.first(where: { name in
                service.regions.count { !provided.insert([name, $0]).inserted } > 0
            }) {
                self.reportError(line: entry.line, "two services provide \(name); remove one")
            }
            for port in service.fixedPorts.values where !ports.insert(port).inserted {
                self.reportError(line: entry.line, "two copies use port \(port); give each its own")
            }
            let names =
                [VariableText.urlName(entry.key)]
                + service.regions.map { VariableText.urlName(entry.key, $0) }
            if let name = names.first(where: { !variables.insert($0).inserted }) {
                self.reportError(
                    line: entry.line,
                    "the variable \(Self.quoted(name)) is already in use; rename the service"
                )
            }
            return service
        }
        for (service, entry) in zip(services, entries) {
            self.checkEventSource(of: service, among: services, line: entry.line)
        }
        return services
    }

    /// Reports a key that cannot be part of a variable's name; `name` describes the entry.
    public mutating func checkServiceName(_ entry: YAMLEntry, of name: String) {
        if entry.key.first?.isLetter != true || entry.key.utf8.count > 40
            || !VariableText.isName(entry.key.filter { $0 != "-" })
        {
            self.reportError(
                line: entry.line,
                "\(name): a name starts with a letter and has at most 40 letters, digits, - and _"
            )
        }
    }

    private mutating func readService(_ entry: YAMLEntry, regions: [String]) -> ServiceSettings {
        let name = "service \(Self.quoted(entry.key))"
        self.checkServiceName(entry, of: name)
        var service = ServiceSettings(name: entry.key, command: "", regions: regions)
        if entry.value.text != nil {
            service.command = self.readString(entry.value, of: name, allowed: "a command") ?? ""
            return service
        }
        let known =
            [
                "command", "health", "ready", "env", "regions", "restart", "start-timeout",
                "directory", "port", "extra-ports", "direct-calls", "template", "handler",
                "provides", "capacity", "shed",
            ] + Self.functionKeys.map(\.key)
        guard let fields = self.readFields(entry.value, of: name, known: known) else {
            return service
        }
        let kinds = ["command", "template", "handler"].filter { fields[$0] != nil }
        if kinds.isEmpty {
            self.reportError(line: entry.line, "\(name) needs a command, a template or a handler")
        } else if kinds.count > 1 {
            self.reportError(line: entry.line, "\(name): use \(kinds[0]) or \(kinds[1]), not both")
        }
        service.command =
            self.readString(fields["command"], of: "command", allowed: "a command") ?? ""
        service.healthPath = self.readURLPath(fields["health"], of: "health")
        service.readyPath = self.readURLPath(fields["ready"], of: "ready")
        service.environment = self.readVariables(fields["env"], of: "env")
        service.restartsOnExit = self.readBoolean(fields, key: "restart")
        service.allowsDirectCalls = self.readBoolean(fields, key: "direct-calls")
        service.startTimeout =
            self.readDuration(fields["start-timeout"], of: "start-timeout", max: .seconds(3_600))
            ?? service.startTimeout
        service.directory =
            self.readString(fields["directory"], of: "directory", allowed: "a folder")
        if let node = fields["regions"] {
            let allowed = "one of " + regions.joined(separator: ", ")
            service.regions =
                self.readNames(node, of: "regions", allowed: allowed) { regions.contains($0) }
        }
        if let node = fields["extra-ports"] {
            let allowed = "a variable of your own, such as ADMIN_PORT"
            service.extraPorts = self.readNames(node, of: "extra-ports", allowed: allowed) {
                VariableText.isName($0) && !VariableText.isReserved($0)
            }
        }
        service.fixedPorts = self.readFixedPorts(fields["port"], regions: service.regions)
        service.capacity = self.readCapacity(fields, regions: service.regions)
        service.provides = fields["provides"].map { self.readProvidedServices($0) } ?? []
        service.functions = self.readFunctionSettings(fields, regions: service.regions)
        if service.functions != nil {
            service.extraPorts.append(FunctionSettings.invocationPortVariable)
            // A copy imports all its functions before it listens.
            if fields["start-timeout"] == nil { service.startTimeout = .seconds(120) }
        }
        if service.environment["PORT"] != nil {
            self.reportError(line: fields["env"]?.line, "env cannot set PORT; use the key port")
        }
        return service
    }

    private mutating func readProvidedServices(_ node: YAMLNode) -> [String] {
        let allowed = "an AWS service other than DynamoDB, such as sqs or secrets-manager"
        return self.readNames(node, of: "provides", allowed: allowed) {
            VariableText.isName($0.filter { $0 != "-" })
                && ($0 == $0.lowercased() || !AWSServiceNames.variables(for: $0).isEmpty)
                && !$0.hasPrefix("dynamodb")
        }
    }

    /// Reads a mapping from names of environment variables to their values.
    ///
    /// With `allowsAddresses`, a name can also be the address of a value in a template.
    public mutating func readVariables(
        _ node: YAMLNode?,
        of key: String,
        allowsAddresses: Bool = false
    ) -> [String: String] {
        guard let node, let entries = self.readEntries(node, of: key, under: " under \(key)") else {
            return [:]
        }
        let (countMax, bytesMax) = (200, 16_384)
        if entries.count > countMax {
            self.reportError(line: node.line, "\(key) has more than \(countMax) names")
        }
        var variables: [String: String] = [:]
        for entry in entries.prefix(countMax) {
            let name = "\(Self.quoted(entry.key)) under \(key)"
            // An address is Terraform's `a.b`, or a variable such as `ssm:/name`.
            let isAddress = allowsAddresses && entry.key.contains { $0 == "." || $0 == ":" }
            if !VariableText.isName(entry.key), !isAddress {
                self.reportError(
                    line: entry.line,
                    "\(name) cannot be an environment variable; use letters, digits and _"
                )
            } else if let text = entry.value.text, text.utf8.count <= bytesMax,
                !text.utf8.contains(0)
            {
                variables[entry.key] = text
            } else {
                self.reportError(line: entry.line, "\(name) must be a text of at most 16 KiB")
            }
        }
        return variables
    }

    private mutating func readURLPath(_ node: YAMLNode?, of key: String) -> String? {
        let allowed = "a path such as /health"
        guard let path = self.readString(node, of: key, allowed: allowed) else { return nil }
        if !path.hasPrefix("/") || !path.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) {
            self.reportError(
                line: node?.line,
                "\(key) is \(Self.quoted(path)); expected \(allowed)"
            )
        }
        return path
    }

    private mutating func readFixedPorts(_ node: YAMLNode?, regions: [String]) -> [String: UInt16] {
        guard let node else { return [:] }
        if node.text != nil, regions.count > 1 {
            self.reportError(
                line: node.line,
                "copies cannot share a port; write port: {\(regions[0]): 8081, \(regions[1]): 8082}"
            )
            return [:]
        }
        let fields = node.text == nil ? self.readFields(node, of: "port", known: regions) : nil
        var ports: [String: UInt16] = [:]
        for region in regions {
            let value = node.text == nil ? fields?[region] : node
            ports[region] = self.readInteger(value, of: "port", in: 1...65_535).map { UInt16($0) }
        }
        return ports
    }
}
