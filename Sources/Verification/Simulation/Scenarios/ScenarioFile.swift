import Dax
public import JSON
import Placement
import Primitives

/// Why a scenario cannot be read.
public struct ScenarioError: Error, Equatable, Sendable {
    public var message: String
    init(_ message: String) { self.message = message }
}

/// Scenarios as JSON, so that a shrunk failure can be kept and replayed.
///
/// Times are nanoseconds. Whatever the file leaves out has the value that a new scenario has.
extension Scenario {
    public static let format: UInt64 = 1

    public var json: JSONValue {
        var top: JSONValue = [
            "type": "scenario", "format": .integer(Self.format), "seed": .string("\(self.seed)"),
            "duration": .integer(self.duration), "patience": .integer(self.livenessTimeout),
            "logRetained": .integer(self.logRetained), "losesPower": .bool(self.losesPower),
        ]
        top["batchingThreshold"] = .integer(self.batchingThreshold)
        top["plan"] = self.plan.json
        top["workload"] = self.workload.json
        top["faults"] = .array(self.faults.map(\.json))
        if let churn = self.churn { top["churn"] = churn.json }
        if let reshaping = self.repartitions { top["reshaping"] = reshaping.json }
        if let capacity = self.capacity { top["capacity"] = .string(capacity.text) }
        if let backups = self.backups { top["backups"] = backups.json }
        if let caches = self.caches { top["caches"] = caches.json }
        if let strong = self.strong { top["strong"] = strong.json }
        if !self.disassociations.isEmpty {
            top["disassociations"] = .array(self.disassociations.map(\.json))
        }
        if let watch = self.timeoutProbe { top["watch"] = watch.json }
        if let routes = self.globalEndpoint { top["routes"] = routes.json }
        if let customers = self.customers { top["customers"] = JSONValue(encoding: customers) }
        if let bank = self.bank { top["bank"] = bank.json }
        if self.hasVectors { top["vectors"] = true }
        if self.endsWithPowerCut { top["powerCut"] = true }
        if self.hasTableLifecycle { top["tableLifecycle"] = true }
        return top
    }

    public init(json: JSONValue) throws(ScenarioError) {
        guard json["type"]?.string == "scenario" else {
            throw ScenarioError("not a scenario file: \"type\": \"scenario\" is missing")
        }
        guard json["format"]?.uint64 == Self.format else {
            throw ScenarioError("the scenario's format is not \(Self.format)")
        }
        guard let seed = json.seed else {
            throw ScenarioError("\"seed\" must be a number in quotes")
        }
        guard let plan = json["plan"], let workload = json["workload"] else {
            throw ScenarioError("a scenario needs \"plan\" and \"workload\"")
        }
        let cluster = try ClusterPlan(json: plan)
        let regions = cluster.regions.count
        self.init(
            seed: seed,
            plan: cluster,
            workload: try WorkloadPlan(json: workload, regions: regions),
            duration: try json.requireUInt64("duration")
        )
        self.livenessTimeout = json["patience"]?.uint64 ?? self.livenessTimeout
        self.logRetained = json["logRetained"]?.uint64 ?? self.logRetained
        self.losesPower = json["losesPower"]?.bool ?? false
        self.endsWithPowerCut = json["powerCut"]?.bool ?? false
        self.hasVectors = json["vectors"]?.bool ?? false
        self.hasTableLifecycle = json["tableLifecycle"]?.bool ?? false
        if json["batchingThreshold"] != nil {
            let bound = Self.batchingThresholds.upperBound + 1
            self.batchingThreshold = try json.requireIndex("batchingThreshold", below: bound)
        }
        if let churn = json["churn"] { self.churn = try TableChurnPlan(json: churn) }
        if let plan = json["reshaping"] {
            self.repartitions = try RepartitionWorkloadPlan(json: plan)
        }
        if let text = json["capacity"] {
            self.capacity = text.string.flatMap { CapacityScaleFactor($0) }
            guard self.capacity != nil else {
                throw ScenarioError("\"capacity\" must be like \"x0.01\"")
            }
        }
        if let plan = json["backups"] {
            self.backups = try BackupPlan(json: plan, regions: regions)
        }
        if let plan = json["watch"] { self.timeoutProbe = try TimeoutExpiryProbePlan(json: plan) }
        if let plan = json["caches"] { self.caches = try CachePlan(json: plan, regions: regions) }
        if let plan = json["routes"] {
            self.globalEndpoint = try GlobalEndpointPlan(json: plan, regions: regions)
        }
        self.customers = try CustomerPlan.read(json["customers"], regions: regions)
        if let plan = json["strong"] {
            self.strong = try MRSCTablePlan(json: plan, regions: regions)
        }
        if let plans = json["disassociations"] {
            self.disassociations = try PlannedDisassociation.parseList(json: plans, in: self)
        }
        if let plan = json["bank"] {
            self.bank = try BankWorkloadPlan(json: plan, regions: regions)
        }
        for (index, fault) in (json["faults"]?.array ?? []).enumerated() {
            do throws(ScenarioError) {
                self.faults.append(try PlannedFault(json: fault, cluster))
            } catch {
                throw ScenarioError("fault \(index + 1): \(error.message)")
            }
        }
    }
}

extension JSONValue {
    /// The seed, stored as a string because not every JSON parser keeps 64 bits.
    var seed: UInt64? { self["seed"]?.string.flatMap { UInt64($0) } }

    func requireUInt64(_ name: String) throws(ScenarioError) -> UInt64 {
        guard let value = self[name]?.uint64 else {
            throw ScenarioError("\"\(name)\" must be a number")
        }
        return value
    }

    func requireIndex(_ name: String, below bound: Int) throws(ScenarioError) -> Int {
        guard let value = self[name]?.int, (0..<bound).contains(value) else {
            throw ScenarioError("\"\(name)\" must be a number below \(bound)")
        }
        return value
    }

    fileprivate func int64OrZero(_ name: String) -> Int64 {
        self[name]?.numberText.flatMap { Int64($0) } ?? 0
    }

    fileprivate func uint64Array(_ name: String) -> [UInt64] {
        (self[name]?.array ?? []).compactMap(\.uint64)
    }
}

// MARK: Cluster

extension LinkSettings {
    fileprivate var json: JSONValue {
        var value: JSONValue = [
            "latency": .integer(self.latency), "jitter": .integer(self.jitter),
            "lossPpm": .integer(self.lossPerMillion),
        ]
        if let bandwidth = self.bandwidth { value["bandwidth"] = .integer(bandwidth) }
        return value
    }

    fileprivate init(json: JSONValue) {
        self.init(
            latency: json["latency"]?.uint64 ?? 0,
            jitter: json["jitter"]?.uint64 ?? 0,
            lossPerMillion: UInt32(clamping: json["lossPpm"]?.uint64 ?? 0),
            bandwidth: json["bandwidth"]?.uint64
        )
    }
}

extension ClusterPlan.ClockSetting {
    fileprivate var json: JSONValue {
        ["offset": .integer(self.offset), "drift": .integer(self.drift)]
    }

    fileprivate init(json: JSONValue) {
        self.init(
            offset: json.int64OrZero("offset"),
            drift: Int32(clamping: json.int64OrZero("drift"))
        )
    }
}

extension ClusterPlan {
    fileprivate var json: JSONValue {
        [
            "name": .string(self.name),
            "regions": .array(
                self.regions.map { ["name": .string($0.name), "nodes": .integer($0.nodes)] }
            ),
            "spares": .array(self.spares.map(\.json)),
            "replicationFactor": .integer(self.replicationFactor),
            "partitionsPerTable": .integer(self.partitionsPerTable),
            "stamps": .string(self.usesHybridClocks ? "hybrid" : "wall"),
            "durability": .string(self.durability.rawValue),
            "streams": .string(self.transport.rawValue),
            "links": .array(self.links.map { row in .array(row.map(\.json)) }),
            "clocks": .array(self.clocks.map(\.json)),
            "clockGrain": .integer(self.clockResolution), "turnMax": .integer(self.turnMax),
            "syncTime": .integer(self.syncTime), "uptime": .integer(self.uptime),
            "replicationDelay": .integer(self.replicationDelay.delay),
            "replicationJitter": .integer(self.replicationDelay.jitter),
            "replicationTail": .integer(self.replicationDelay.tail),
            "time": .integer(self.time.factor), "immediate": .bool(self.isImmediate),
            "minimizesWakeUps": .bool(self.minimizesWakeUps),
            "spreadsNewTables": .bool(self.spreadsNewTables),
        ]
    }

    fileprivate init(json: JSONValue) throws(ScenarioError) {
        var regions: [Region] = []
        for region in json["regions"]?.array ?? [] {
            guard let name = region["name"]?.string, let nodes = region["nodes"]?.int,
                (1...200).contains(nodes)
            else { throw ScenarioError("each region needs \"name\" and \"nodes\" (1 to 200)") }
            regions.append(Region(name: name, nodes: nodes))
        }
        guard (1...32).contains(regions.count) else {
            throw ScenarioError("a plan needs 1 to 32 \"regions\"")
        }
        self.init(name: json["name"]?.string ?? "scenario", regions: [], nodesPerRegion: 0)
        self.regions = regions
        for spare in json["spares"]?.array ?? [] {
            self.spares.append(try SpareNode(json: spare, regions: regions.count))
        }
        self.replicationFactor = json["replicationFactor"]?.int ?? self.replicationFactor
        self.partitionsPerTable = json["partitionsPerTable"]?.int ?? self.partitionsPerTable
        self.usesHybridClocks = json["stamps"]?.string != "wall"
        self.durability = json["durability"]?.string.flatMap(Durability.init) ?? .process
        self.transport = json["streams"]?.string.flatMap(Transport.init) ?? .values
        self.links = (json["links"]?.array ?? []).map { row in
            (row.array ?? []).map { LinkSettings(json: $0) }
        }
        self.clocks = (json["clocks"]?.array ?? []).map { ClockSetting(json: $0) }
        self.clockResolution = json["clockGrain"]?.uint64 ?? 1
        self.turnMax = json["turnMax"]?.uint64 ?? 0
        self.syncTime = json["syncTime"]?.uint64 ?? 0
        self.uptime = json["uptime"]?.uint64 ?? 0
        self.replicationDelay.delay = json["replicationDelay"]?.uint64 ?? 0
        self.replicationDelay.jitter = json["replicationJitter"]?.uint64 ?? 0
        self.replicationDelay.tail = json["replicationTail"]?.uint64 ?? 0
        self.minimizesWakeUps = json["minimizesWakeUps"] == .bool(true)
        self.spreadsNewTables = json["spreadsNewTables"] == .bool(true)
        self.isImmediate = json["immediate"] == .bool(true)
        self.time = json["time"]?.uint64.flatMap(TimeScale.init(factor:)) ?? .real
        guard self.links.count == regions.count,
            self.links.allSatisfy({ $0.count == regions.count })
        else { throw ScenarioError("\"links\" needs a row and a column for each region") }
        guard self.clocks.count == self.nodeCount else {
            throw ScenarioError("\"clocks\" needs an entry for each of \(self.nodeCount) nodes")
        }
        let partitionsMax = PlacementLimits.partitionsPerTableMax
        guard (1...partitionsMax).contains(self.partitionsPerTable),
            (1...9).contains(self.replicationFactor)
        else { throw ScenarioError("partitions must be 1 to \(partitionsMax), and copies 1 to 9") }
    }
}

// MARK: Workload

extension WorkloadPlan {
    fileprivate var json: JSONValue {
        var value: JSONValue = [
            "rate": .integer(self.rate), "keys": .integer(self.keys),
            "hotPercent": .integer(self.hotPercent),
            "regions": .array(self.regions.map { .integer($0) }),
            "clientsPerRegion": .integer(self.clientsPerRegion),
            "homes": .bool(self.keysHaveHomeRegions),
            "attempts": .integer(self.attemptsMax), "timeout": .integer(self.timeout),
            "way": .integer(self.latencyMax), "padding": .integer(self.padding),
        ]
        value["mix"] = [
            "put": .integer(self.mix.put), "update": .integer(self.mix.update),
            "conditionalPut": .integer(self.mix.conditionalPut),
            "delete": .integer(self.mix.delete), "strongGet": .integer(self.mix.strongGet),
            "eventualGet": .integer(self.mix.eventualGet),
        ]
        let skipped = [
            ("skippedKeys", self.skippedKeys), ("skippedOperations", self.skippedOperations),
        ]
        for (name, numbers) in skipped where !numbers.isEmpty {
            value[name] = .array(numbers.sorted().map { .integer($0) })
        }
        if let keys = self.onlyKeys { value["onlyKeys"] = .array(keys.map { .integer($0) }) }
        if let numbers = self.onlyOperations {
            value["onlyOperations"] = .array(numbers.map { .integer($0) })
        }
        if let writers = self.writers { value["writers"] = .array(writers.map { .integer($0) }) }
        if !self.failovers.isEmpty {
            value["failovers"] = .array(
                self.failovers.map {
                    ["at": .integer($0.at), "from": .integer($0.from), "to": .integer($0.to)]
                }
            )
        }
        if let most = self.operationsMax { value["operationsMax"] = .integer(most) }
        if self.table != SimulatedTableConfig() { value["table"] = self.table.json }
        if self.multiItem != MultiItemWorkloadPlan() { value["wide"] = self.multiItem.json }
        if self.statementPercent > 0 { value["statements"] = .integer(self.statementPercent) }
        return value
    }

    fileprivate init(json: JSONValue, regions count: Int) throws(ScenarioError) {
        let regions = json.uint64Array("regions").map { Int(clamping: $0) }
        guard !regions.isEmpty, regions.allSatisfy({ $0 < count }) else {
            throw ScenarioError("the workload's \"regions\" must be numbers below \(count)")
        }
        self.init(regions: regions)
        self.rate = json["rate"]?.uint64 ?? self.rate
        self.keys = json["keys"]?.int ?? self.keys
        self.hotPercent = json["hotPercent"]?.uint64 ?? self.hotPercent
        self.clientsPerRegion = json["clientsPerRegion"]?.int ?? self.clientsPerRegion
        self.keysHaveHomeRegions = json["homes"]?.bool ?? false
        self.attemptsMax = json["attempts"]?.int ?? 1
        self.timeout = json["timeout"]?.uint64 ?? self.timeout
        self.latencyMax = json["way"]?.uint64 ?? self.latencyMax
        self.padding = json["padding"]?.int ?? 0
        self.skippedKeys = Set(json.uint64Array("skippedKeys"))
        self.skippedOperations = Set(json.uint64Array("skippedOperations"))
        if json["onlyKeys"] != nil {
            self.onlyKeys = json.uint64Array("onlyKeys").map { Int(clamping: $0) }
        }
        if json["onlyOperations"] != nil {
            self.onlyOperations = json.uint64Array("onlyOperations").sorted()
        }
        if json["writers"] != nil {
            self.writers = json.uint64Array("writers").map { Int(clamping: $0) }
        }
        for move in json["failovers"]?.array ?? [] {
            guard let at = move["at"]?.uint64, let from = move["from"]?.int,
                let to = move["to"]?.int, (0..<count).contains(to)
            else { throw ScenarioError("a failover needs a time and regions below \(count)") }
            self.failovers.append(Failover(at: at, from: from, to: to))
        }
        self.operationsMax = json["operationsMax"]?.uint64
        if let table = json["table"] { self.table = try SimulatedTableConfig(json: table) }
        if let wide = json["wide"] { self.multiItem = MultiItemWorkloadPlan(json: wide) }
        self.statementPercent = min(100, json["statements"]?.uint64 ?? 0)
        if let mix = json["mix"] {
            self.mix.put = mix["put"]?.uint64 ?? 0
            self.mix.update = mix["update"]?.uint64 ?? 0
            self.mix.conditionalPut = mix["conditionalPut"]?.uint64 ?? 0
            self.mix.delete = mix["delete"]?.uint64 ?? 0
            self.mix.strongGet = mix["strongGet"]?.uint64 ?? 0
            self.mix.eventualGet = mix["eventualGet"]?.uint64 ?? 0
        }
        guard self.mix.total > 0, self.keys > 0, self.rate > 0, self.clientsPerRegion > 0 else {
            throw ScenarioError("the workload needs a rate, keys, clients and a mix")
        }
    }
}

// MARK: Faults

extension PlannedFault {
    fileprivate var json: JSONValue {
        var (name, details) = self.fault.parts
        if case .onLeader(let region, let key, _) = self.fault {
            details["leader"] = ["region": .integer(region), "key": .integer(key)]
        }
        let times: [JSONValue.Member] = [
            .init("at", .integer(self.at)), .init("lasts", .integer(self.lasts)),
        ]
        return .object(times + (details.members ?? []) + [.init("fault", .string(name))])
    }

    fileprivate init(json: JSONValue, _ plan: ClusterPlan) throws(ScenarioError) {
        let (name, regions) = (json["fault"]?.string ?? "", plan.regions.count)
        var fault: Fault
        if let targeted = try RequestOrReplicationFault(name, json: json, regions: regions) {
            fault = .targeted(targeted)
        } else {
            fault = try Self.parseFault(json, kind: name, cluster: plan)
        }
        if let leader = json["leader"] {
            let region = try leader.requireIndex("region", below: regions)
            fault = .onLeader(
                region: region,
                key: try leader.requireIndex("key", below: .max),
                fault
            )
        }
        self.init(at: try json.requireUInt64("at"), lasts: json["lasts"]?.uint64 ?? 0, fault: fault)
    }

    private static func parseFault(
        _ json: JSONValue,
        kind: String,
        cluster plan: ClusterPlan
    ) throws(ScenarioError) -> Fault {
        func parseRegionIndex(_ name: String = "region") throws(ScenarioError) -> Int {
            try json.requireIndex(name, below: plan.regions.count)
        }
        switch kind {
        case "region-clock":
            return .regionClock(region: try parseRegionIndex(), by: json.int64OrZero("by"))
        case "region-crash": return .regionCrash(region: try parseRegionIndex())
        case "region-isolate": return .regionIsolate(region: try parseRegionIndex())
        case "ambush": return .ambush(region: try parseRegionIndex())
        case "nodes": return .nodes(try NodeMembershipChange(json: json, plan))
        case "cache":
            let position = try json.requireIndex("place", below: CacheLimits.nodesMax)
            return .cache(
                region: try parseRegionIndex(),
                place: position,
                try CacheNodeFault(json: json)
            )
        case "sleep": return .sleep(try json.requireUInt64("time"))
        case "reboot":
            return .reboot(
                away: try json.requireUInt64("away"),
                uptime: try json.requireUInt64("uptime")
            )
        case "deny": return .deny(region: try parseRegionIndex())
        case "rejoin": return .rejoin(region: try parseRegionIndex())
        case "region-cut":
            return .regionCut(from: try parseRegionIndex("from"), to: try parseRegionIndex("to"))
        case "region-reset":
            return .regionReset(from: try parseRegionIndex("from"), to: try parseRegionIndex("to"))
        case "pause-replication":
            return .pauseReplication(
                from: try parseRegionIndex("from"),
                to: try parseRegionIndex("to")
            )
        case "link":
            let link = LinkSettings(json: json["link"] ?? .null)
            return .link(from: try parseRegionIndex("from"), to: try parseRegionIndex("to"), link)
        case "endpoint":
            let shape = SimulatedEndpointFault(
                json["shape"]?.string ?? "",
                latency: json["latency"]?.uint64 ?? 0,
                deliversInFlight: json["deliversInFlight"]?.bool ?? false
            )
            guard let shape else {
                let known = SimulatedEndpointFault.names.joined(separator: ", ")
                throw ScenarioError("\"shape\" must be one of \(known)")
            }
            return .endpoint(region: try parseRegionIndex(), shape)
        default: return try Self.parseNodeFault(json, kind: kind, cluster: plan)
        }
    }

    /// Parses a fault of one node or of the link between two nodes, and rejects any other kind.
    private static func parseNodeFault(
        _ json: JSONValue,
        kind: String,
        cluster plan: ClusterPlan
    ) throws(ScenarioError) -> Fault {
        func parseNodeIndex(_ name: String = "node") throws(ScenarioError) -> Int {
            try json.requireIndex(name, below: plan.nodeCount)
        }
        switch kind {
        case "crash": return .crash(node: try parseNodeIndex())
        case "power": return .powerLoss(node: try parseNodeIndex())
        case "freeze", "pause": return .freeze(node: try parseNodeIndex())
        case "disk-loss": return .diskLoss(node: try parseNodeIndex())
        case "wipe": return .wipe(node: try parseNodeIndex())
        case "silence": return .silence(node: try parseNodeIndex(), inbound: true, outbound: true)
        case "silence-inbound":
            return .silence(node: try parseNodeIndex(), inbound: true, outbound: false)
        case "silence-outbound":
            return .silence(node: try parseNodeIndex(), inbound: false, outbound: true)
        case "full-disk": return .fullDisk(node: try parseNodeIndex())
        case "broken-disk": return .brokenDisk(node: try parseNodeIndex())
        case "isolate": return .isolate(node: try parseNodeIndex(), inbound: true, outbound: true)
        case "isolate-inbound":
            return .isolate(node: try parseNodeIndex(), inbound: true, outbound: false)
        case "isolate-outbound":
            return .isolate(node: try parseNodeIndex(), inbound: false, outbound: true)
        case "cut": return .cut(from: try parseNodeIndex("from"), to: try parseNodeIndex("to"))
        case "stall": return .stall(from: try parseNodeIndex("from"), to: try parseNodeIndex("to"))
        case "reset": return .reset(from: try parseNodeIndex("from"), to: try parseNodeIndex("to"))
        case "clock": return .clock(node: try parseNodeIndex(), .init(json: json["clock"] ?? .null))
        case "clock-step": return .clockStep(node: try parseNodeIndex(), by: json.int64OrZero("by"))
        case "slow-disk":
            return .slowDisk(node: try parseNodeIndex(), try json.requireUInt64("time"))
        case "bit-rot":
            let space = UInt8(clamping: try json.requireIndex("space", below: 5))
            return .bitRot(
                node: try parseNodeIndex(),
                space: space,
                place: try json.requireUInt64("place")
            )
        default: throw ScenarioError("unknown fault \"\(kind)\"")
        }
    }
}

extension Fault {
    /// The fault's name and parameters in scenario files.
    fileprivate var parts: (name: String, details: JSONValue) {
        func encodeNode(_ node: Int) -> JSONValue { ["node": .integer(node)] }
        func encodeRegion(_ region: Int) -> JSONValue { ["region": .integer(region)] }
        func encodeLink(_ from: Int, _ to: Int) -> JSONValue {
            ["from": .integer(from), "to": .integer(to)]
        }
        func directionalFaultName(_ word: String, _ inbound: Bool, _ outbound: Bool) -> String {
            inbound && outbound ? word : inbound ? "\(word)-inbound" : "\(word)-outbound"
        }
        switch self {
        case .crash(let node): return ("crash", encodeNode(node))
        case .powerLoss(let node): return ("power", encodeNode(node))
        case .freeze(let node): return ("freeze", encodeNode(node))
        case .diskLoss(let node): return ("disk-loss", encodeNode(node))
        case .wipe(let node): return ("wipe", encodeNode(node))
        case .fullDisk(let node): return ("full-disk", encodeNode(node))
        case .brokenDisk(let node): return ("broken-disk", encodeNode(node))
        case .isolate(let node, let inbound, let outbound):
            return (directionalFaultName("isolate", inbound, outbound), encodeNode(node))
        case .silence(let node, let inbound, let outbound):
            return (directionalFaultName("silence", inbound, outbound), encodeNode(node))
        case .regionCrash(let region): return ("region-crash", encodeRegion(region))
        case .regionIsolate(let region): return ("region-isolate", encodeRegion(region))
        case .deny(let region): return ("deny", encodeRegion(region))
        case .rejoin(let region): return ("rejoin", encodeRegion(region))
        case .ambush(let region): return ("ambush", encodeRegion(region))
        case .nodes(let change): return ("nodes", change.json)
        case .targeted(let fault): return (fault.kind.rawValue, fault.json)
        case .onLeader(_, _, let fault): return fault.parts
        case .cache(let region, let position, let shape):
            var details = shape.json
            (details["region"], details["place"]) = (.integer(region), .integer(position))
            return ("cache", details)
        case .sleep(let time): return ("sleep", ["time": .integer(time)])
        case .reboot(let away, let uptime):
            return ("reboot", ["away": .integer(away), "uptime": .integer(uptime)])
        case .endpoint(let region, let shape):
            var details = encodeRegion(region)
            details["shape"] = .string(shape.name)
            if case .slow(let latency) = shape { details["latency"] = .integer(latency) }
            if shape == .holding { details["deliversInFlight"] = true }
            return ("endpoint", details)
        case .cut(let from, let to): return ("cut", encodeLink(from, to))
        case .stall(let from, let to): return ("stall", encodeLink(from, to))
        case .reset(let from, let to): return ("reset", encodeLink(from, to))
        case .regionCut(let from, let to): return ("region-cut", encodeLink(from, to))
        case .regionReset(let from, let to): return ("region-reset", encodeLink(from, to))
        case .pauseReplication(let from, let to): return ("pause-replication", encodeLink(from, to))
        case .regionClock(let region, let by):
            return ("region-clock", ["region": .integer(region), "by": .integer(by)])
        case .link(let from, let to, let settings):
            return ("link", ["from": .integer(from), "to": .integer(to), "link": settings.json])
        case .clock(let node, let setting):
            return ("clock", ["node": .integer(node), "clock": setting.json])
        case .clockStep(let node, let by):
            return ("clock-step", ["node": .integer(node), "by": .integer(by)])
        case .slowDisk(let node, let time):
            return ("slow-disk", ["node": .integer(node), "time": .integer(time)])
        case .bitRot(let node, let space, let position):
            return (
                "bit-rot",
                ["node": .integer(node), "space": .integer(space), "place": .integer(position)]
            )
        }
    }
}
