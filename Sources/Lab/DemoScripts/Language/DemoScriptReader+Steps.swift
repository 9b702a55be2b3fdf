import ControlAPI
import JSON
import Primitives
import Topology
import YAML

extension DemoScriptReader {
    /// The longest wait, and the latest time of a step.
    ///
    /// Going back repeats the whole simulation, so its length limits how quickly a play responds.
    static let timeMax: Nanoseconds = .seconds(300)
    /// The highest rate of generated load, for the same reason.
    static let rateMax: Int = 200

    private static let requestKeys: [String] = ["in", "client", "save", "expect", "until"]
    /// Each kind of step, with the other keys that it takes.
    private static let actions: [(name: String, keys: [String])] = [
        ("say", []), ("sql", requestKeys + ["read"]),
        ("transaction", requestKeys + ["read", "token"]),
        ("call", requestKeys + ["request", "via"]), ("deliver", []), ("fault", []), ("heal", []),
        ("wait", []), ("show", ["in", "table", "key", "expect", "until"]), ("load", []), ("do", []),
        ("drop", []), ("delay", []),
    ]

    mutating func readStep(_ node: YAMLNode) -> DemoScript.Step? {
        let (names, named) = (
            Self.actions.map(\.name), Self.actions.filter { node[$0.name] != nil }
        )
        let others = Set((named.count == 1 ? named : Self.actions).flatMap(\.keys)).sorted()
        guard let fields = self.readFields(node, of: "a step", known: names + others + ["at"])
        else { return nil }
        guard named.count == 1, let value = fields[named[0].name] else {
            let list = names.joined(separator: ", ")
            self.reportError(line: node.line, "a step needs exactly one of \(list)")
            return nil
        }
        let at = self.readDuration(fields["at"], of: "at", max: Self.timeMax)
        if let at {
            self.simulatedParts.append((node.line, "at"))
            if self.script.steps.contains(where: { ($0.at ?? 0) > at }) {
                self.reportError(line: node.line, "at is earlier than that of a step above")
            }
        }
        return self.readAction(named[0].name, value, fields, line: node.line).map {
            DemoScript.Step(line: node.line, action: $0, at: at)
        }
    }

    private mutating func readAction(
        _ name: String,
        _ value: YAMLNode,
        _ fields: YAMLFields,
        line: Int
    ) -> DemoScript.Action? {
        switch name {
        case "say": return self.readText(value, of: "say", max: 500).map { .say($0) }
        case "deliver": return self.readDelivery(value).map { .deliver($0) }
        case "fault": return self.readFault(value).map { .fault($0) }
        case "heal": return self.readChoice(value, of: "heal", among: ["all"]).map { _ in .heal }
        case "wait":
            return self.readDuration(value, of: "wait", max: Self.timeMax).map { .wait($0) }
        case "show": return self.readView(value, fields).map { .show($0) }
        case "load":
            return value.text == "stop" ? .load(nil) : self.readLoad(value).map { .load($0) }
        case "do": return self.readOperation(value).map { .operate($0) }
        case "drop", "delay": return self.readDisturbance(value, named: name)
        default:
            let request = self.readRequest(fields, line: line)
            self.script.requests.append(request)
            return .request(self.script.requests.count - 1)
        }
    }

    private mutating func readDelivery(_ node: YAMLNode) -> DemoScript.Delivery? {
        let hasPause = self.script.faults.contains(where: \.pausesWithinRegion)
        if self.script.cluster.hasReplication, !hasPause {
            let reason = "with replication, changes arrive by themselves"
            self.reportError(line: node.line, "\(reason); use a step such as wait: 2s")
        }
        guard node.text == nil else {
            return self.parseScalar(node, of: "deliver", allowed: "all, or such as {from: REGION}")
            {
                $0 == "all" ? DemoScript.Delivery() : nil
            }
        }
        let keys = ["from", "to", "key", "statement"]
        guard let fields = self.readFields(node, of: "deliver", known: keys) else { return nil }
        return DemoScript.Delivery(
            source: self.readRegion(fields["from"], of: "from"),
            destination: self.readRegion(fields["to"], of: "to"),
            request: self.readInteger(
                fields["statement"],
                of: "statement",
                in: 1...max(1, self.script.requests.count)
            ).map { $0 - 1 },
            key: self.readString(fields["key"], of: "key", allowed: "an item's key")
        )
    }

    private mutating func readView(_ node: YAMLNode, _ fields: YAMLFields) -> DemoScript.View? {
        guard let subject = self.readEnum(node, of: "show", as: DemoScript.View.Subject.self)
        else { return nil }
        var view = DemoScript.View(subject: subject, table: self.readTableName(fields["table"]))
        view.region = self.readRegion(fields["in"], of: "in") ?? 0
        view.key = self.readString(fields["key"], of: "key", allowed: "an item's partition key")
        view.expectation = self.readExpectation(fields)
        if subject == .stream {
            self.realParts.append((node.line, "show: stream"))
            if !self.script.tables.contains(where: { $0.name == view.table && $0.hasStream }) {
                self.reportError(line: node.line, "add stream: true to the table \(view.table)")
            }
        }
        guard let expectation = view.expectation else { return view }
        if case .values(let conditions) = expectation.result,
            conditions.allSatisfy({ subject.facts.contains($0.name) })
        {
            return view
        }
        let facts = subject.facts.joined(separator: ", ")
        self.reportError(
            line: node.line,
            "show: \(subject.rawValue) can expect only these: \(facts), "
                + "as in {\(subject.facts[0]): \"> 0\"}"
        )
        return nil
    }

    private mutating func readLoad(_ node: YAMLNode) -> SupervisorAPI.LoadGeneratorRequest? {
        let queueKeys = ["failover", "capacity", "retries", "shed"]
        let keys = ["rate", "reads", "hot-key"] + queueKeys
        let rate = YAMLEntry(key: "rate", line: node.line, value: node)
        let mapping = node.text == nil ? node : YAMLNode(line: node.line, content: .mapping([rate]))
        guard let fields = self.readFields(mapping, of: "load", known: keys) else { return nil }
        var load = SupervisorAPI.LoadGeneratorRequest()
        (load.table, load.regions) = (DemoScript.Table.forLoad.name, self.script.regions)
        load.rate = self.readAmount(fields["rate"], of: "rate", unit: "/s", in: 1...Self.rateMax)
        if fields["rate"] == nil { self.reportError(line: node.line, "load needs a rate") }
        load.readPercent = self.readAmount(fields["reads"], of: "reads", unit: "%", in: 0...100)
        load.hotPercent = self.readAmount(fields["hot-key"], of: "hot-key", unit: "%", in: 0...100)
        load.failover = self.readBoolean(fields, key: "failover")
        load.capacity =
            self.readAmount(fields["capacity"], of: "capacity", unit: "/s", in: 1...Self.rateMax)
        load.retries = self.readInteger(fields["retries"], of: "retries", in: 0...10)
        load.shedMs = self.readDuration(fields["shed"], of: "shed").map { Int($0 / 1_000_000) }
        for key in queueKeys where fields[key] != nil {
            self.realParts.append((node.line, "load with \(key)"))
        }
        // A simulation's pause of replication cannot spare one table.
        if self.script.hasDeliveries {
            self.realParts.append((node.line, "load without replication"))
        }
        return load
    }

    /// Reads a whole number, with or without its unit.
    private mutating func readAmount(
        _ node: YAMLNode?,
        of name: String,
        unit: String,
        in range: ClosedRange<Int>
    ) -> Int? {
        let allowed = "\(range.lowerBound)\(unit) to \(range.upperBound)\(unit)"
        return self.parseScalar(node, of: name, allowed: allowed) {
            Int($0.dropLast($0.hasSuffix(unit) ? unit.count : 0))
                .flatMap { range.contains($0) ? $0 : nil }
        }
    }

    private mutating func readOperation(_ node: YAMLNode) -> DemoScript.Operation? {
        let allowed =
            "node add REGION, node remove [NODE], partition split TABLE --at KEY, "
            + "or dax flush REGION"
        let (regions, tables) = (self.script.regions, self.script.tables.map(\.name))
        let operation = self.parseScalar(node, of: "do", allowed: allowed) {
            text -> DemoScript.Operation? in
            let words = text.split(separator: " ").map(String.init)
            let (command, rest) = (
                words.prefix(2).joined(separator: " "), Array(words.dropFirst(2))
            )
            let region = rest.count == 1 ? regions.firstIndex(of: rest[0]) : nil
            switch command {
            case "node add": return region.map { .addNode(region: $0) }
            case "node remove" where rest.count < 2: return .removeNode(rest.first)
            case "dax flush": return region.map { .flushCache(region: $0) }
            case "partition split" where rest.count == 3 && rest[1] == "--at":
                return tables.contains(rest[0])
                    ? .split(table: rest[0], region: 0, at: rest[2]) : nil
            default: return nil
            }
        }
        switch operation {
        case .split: self.realParts.append((node.line, "partition split"))
        case .flushCache: self.realParts.append((node.line, "dax flush"))
        case .addNode(let region) where self.countAddedNodes(in: region) == Self.addedNodesMax:
            let limit = "at most \(Self.addedNodesMax) nodes to a region"
            self.reportError(line: node.line, "a demo can add \(limit)")
        case .addNode, .removeNode, nil: break
        }
        return operation
    }

    /// A simulation keeps this many spare machines for each region.
    static let addedNodesMax: Int = 3

    private func countAddedNodes(in region: Int) -> Int {
        self.script.steps.count {
            if case .operate(.addNode(region)) = $0.action { true } else { false }
        }
    }

    private mutating func readDisturbance(_ node: YAMLNode, named name: String)
        -> DemoScript.Action?
    {
        self.simulatedParts.append((node.line, name))
        let keys = ["from", "to"] + (name == "delay" ? ["for"] : [])
        guard let fields = self.readFields(node, of: name, known: keys) else { return nil }
        let nodes = self.script.topologyWithSpares.nodes.map(\.name)
        let ends = ["from", "to"].compactMap { key in
            self.parseScalar(fields[key], of: key, allowed: "a node, such as \(nodes[0])") {
                nodes.contains($0) ? $0 : nil
            }
        }
        let delay = self.readDuration(fields["for"], of: "for")
        if keys.contains(where: { fields[$0] == nil }) {
            self.reportError(line: node.line, "\(name) needs \(keys.joined(separator: ", "))")
        }
        return ends.count == 2 ? .disturb(from: ends[0], to: ends[1], delay: delay) : nil
    }
}

extension DemoScript {
    /// The cluster with every node that a step may add, under the name that it would get.
    var topologyWithSpares: Topology {
        do { return try self.makeTopology(extraNodes: DemoScriptReader.addedNodesMax) } catch {
            preconditionFailure("the topology was valid without the spares: \(error)")
        }
    }
}
