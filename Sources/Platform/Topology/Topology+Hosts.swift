import YAML

extension Topology {
    /// Whether its nodes run elsewhere, kept by agents; then each of them has a host.
    public var hasHosts: Bool { self.nodes.contains { $0.host != nil } }

    /// Each once, in the order of their nodes.
    public var hostNames: [String] { self.nodes.compactMap(\.host).distinct }

    /// The host of each port of its nodes and their agents; nothing on one machine.
    public func hosts(portOffset: Int) -> [UInt16: String] {
        var hosts: [UInt16: String] = [:]
        for node in self.presentNodes {
            for port in [node.clientPort, node.peerPort, node.agentPort] {
                hosts[UInt16(clamping: Int(port) + portOffset)] = node.host
            }
        }
        return hosts
    }
}

extension NameRule {
    /// A name as DNS has them, or an IPv4 address.
    ///
    /// It cannot be taken for an option, and means nothing to a shell.
    static func isHost(_ text: String) -> Bool {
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
    /// The host of each node by its name, its own over its region's; nothing without the key.
    mutating func hosts(_ node: YAMLNode?) -> [String: String] {
        guard let node, let entries = self.entries(node, of: "hosts", under: " under hosts")
        else { return [:] }
        let faultsBefore = self.faults.count
        let names = self.regions.map(\.nodeNames)
        let known = self.regions.map(\.name) + names.joined()
        var told: [String: String] = [:]
        for entry in entries {
            if !known.contains(entry.key) { self.reportUnknown(entry, under: "hosts") }
            told[entry.key] = self.host(entry)
        }
        var hosts: [String: String] = [:]
        for (region, names) in zip(self.regions, names) {
            for name in names { hosts[name] = told[name] ?? told[region.name] }
        }
        let lacking = names.joined().filter { hosts[$0] == nil }
        if let first = lacking.first, self.faults.count == faultsBefore {
            let more = lacking.count > 1 ? ", nor do \(lacking.count - 1) more nodes" : ""
            self.report(
                node.line,
                "\(first) has no host\(more); assign a host to every node, by node name or "
                    + "region name"
            )
        }
        return hosts
    }

    private mutating func host(_ entry: YAMLEntry) -> String? {
        let (what, allowed) = ("the host of \(entry.key)", "a host name or an IPv4 address")
        guard let text = self.text(entry.value, of: what, allowed: allowed) else { return nil }
        if NameRule.isHost(text) { return text }
        self.report(entry.line, "\(what) is \(Self.quoted(text)); expected \(allowed)")
        return nil
    }

    mutating func checkHosts(_ node: YAMLNode?, with security: SecuritySettings) {
        guard let node, security.atRest == .encrypted else { return }
        self.report(
            node.line,
            "hosts cannot be combined with at-rest: encrypted, whose keys stay on one machine; "
                + "remove at-rest and encrypt the hosts' disks instead"
        )
    }
}
