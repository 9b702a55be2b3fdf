import YAML

extension Topology {
    /// Whether agents run the nodes on other hosts, in which case every node has a host.
    public var hasHosts: Bool { self.nodes.contains { $0.host != nil } }

    /// The distinct hosts, in the order of their nodes.
    public var hostNames: [String] { self.nodes.compactMap(\.host).distinct }

    /// The host of each port of its nodes and their agents; nothing on one machine.
    public func hostsByPort(portOffset: Int) -> [UInt16: String] {
        var hosts: [UInt16: String] = [:]
        for node in self.presentNodes {
            for port in [node.clientPort, node.peerPort, node.agentPort] {
                hosts[UInt16(clamping: Int(port) + portOffset)] = node.host
            }
        }
        return hosts
    }
}

extension TopologyNameValidator {
    /// Whether text is a DNS name or an IPv4 address.
    ///
    /// Such text cannot be mistaken for an option, and has no shell metacharacters.
    static func isValidHost(_ text: String) -> Bool {
        let labels = text.split(separator: ".", omittingEmptySubsequences: false)
        if labels.allSatisfy({ $0.allSatisfy(\.isNumber) }) {
            return labels.count == 4 && labels.allSatisfy { UInt8($0).map(String.init) == "\($0)" }
        }
        return text.utf8.count <= 253
            && labels.allSatisfy { label in
                (1...63).contains(label.utf8.count) && label.first != "-" && label.last != "-"
                    && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || $0 == "-" }
            }
    }
}

extension TopologyReader {
    /// Reads each node's host, with node entries overriding region entries; empty without the key.
    mutating func readHosts(_ node: YAMLNode?) -> [String: String] {
        guard let node, let entries = self.readEntries(node, of: "hosts", under: " under hosts")
        else { return [:] }
        let errorsBefore = self.errors.count
        let names = self.regions.map(\.nodeNames)
        let known = self.regions.map(\.name) + names.joined()
        var assigned: [String: String] = [:]
        for entry in entries {
            if !known.contains(entry.key) { self.reportUnknownTarget(entry, under: "hosts") }
            assigned[entry.key] = self.readHost(entry)
        }
        var hosts: [String: String] = [:]
        for (region, names) in zip(self.regions, names) {
            for name in names { hosts[name] = assigned[name] ?? assigned[region.name] }
        }
        let lacking = names.joined().filter { hosts[$0] == nil }
        if let first = lacking.first, self.errors.count == errorsBefore {
            let more = lacking.count > 1 ? ", nor do \(lacking.count - 1) more nodes" : ""
            self.reportError(
                line: node.line,
                "\(first) has no host\(more); assign a host to every node, by node name or "
                    + "region name"
            )
        }
        return hosts
    }

    private mutating func readHost(_ entry: YAMLEntry) -> String? {
        let (what, allowed) = ("the host of \(entry.key)", "a host name or an IPv4 address")
        guard let text = self.readString(entry.value, of: what, allowed: allowed) else {
            return nil
        }
        if TopologyNameValidator.isValidHost(text) { return text }
        self.reportError(line: entry.line, "\(what) is \(Self.quoted(text)); expected \(allowed)")
        return nil
    }

    mutating func checkHosts(_ node: YAMLNode?, with security: SecuritySettings) {
        guard let node, security.atRest == .encrypted else { return }
        self.reportError(
            line: node.line,
            "hosts cannot be combined with at-rest: encrypted, whose keys stay on one machine; "
                + "remove at-rest and encrypt the hosts' disks instead"
        )
    }
}
