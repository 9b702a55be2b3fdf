public import CommandKit
public import ControlAPI
import GlobalReplication
public import JSON
import PartitionStore
import Primitives
import Simulation

extension Playground {
    /// Asks for the state at a position, or at the end of a stretch that starts there.
    public struct FrameRequest: ControlAPIMessage {
        public var position: Position = Position()
        @ZeroIfAbsent public var forUs: UInt64 = 0
        /// Whether the stretch ends as soon as a message is sent or a step runs.
        @ZeroIfAbsent public var stopsAtMessage: Bool = false
        @ZeroIfAbsent public var showsHeartbeats: Bool = false
        /// What the page shows beside the cluster: `item`, or a subject of the step `show`.
        @OmitIfNil public var panel: String?
        /// The region of that panel; the default is the first.
        @OmitIfNil public var region: Int?
        /// The selected item, as `TableName` and `Key`.
        @OmitIfNil public var item: JSONValue?
        public init() {}
    }

    /// A page can draw this many messages, and a busy second has more.
    private static let messagesMax: Int = 500

    public func makeFrame(_ request: FrameRequest) async throws(ClusterError) -> JSONValue {
        try await self.seek(to: request.position)
        guard self.player.script.regions.indices.contains(request.region ?? 0) else {
            throw ClusterError("the play has no such region", hint: "Reload the page.")
        }
        let messages = try await self.collectMessages(for: request)
        self.player.recordResponses()
        try await self.player.readItems()
        let (script, values) = (self.player.script, self.player.values)
        let keys = Set(self.player.readings.flatMap { $0.map { Array($0.items.keys) } ?? [] })
        let items = keys.map { (name: values.describe(key: $0), key: values[$0]) }.sorted {
            $0.name < $1.name
        }
        let selected = request.item ?? items.first?.key
        return [
            "title": .string(script.title), "position": JSONValue(encoding: self.position),
            "limitUs": .integer(DemoScriptReader.timeMax / 1_000),
            "trace": .string(String(self.simulation.cluster.trace.hash, radix: 16)),
            "violations": .strings(self.simulation.cluster.broken),
            "hasDeliveries": .bool(script.hasDeliveries),
            "branches": .array(self.branches.keys.sorted().map(self.describeBranch)),
            "steps": .array(script.steps.indices.map(self.player.describeStep)),
            "faults": .strings(self.player.faults.map(\.text)),
            "rate": .integer(self.simulation.load.settings?.rate ?? 0),
            "items": .array(items.map { ["name": .string($0.name), "key": $0.key] }),
            "item": selected ?? .null, "counter": self.findCounter(of: selected),
            "pending": self.simulation.countPendingChanges(of: script.declaredTables).map {
                .integer($0)
            } ?? .null,
            "regions": .array(
                script.regions.indices.map { self.describeRegion($0, holding: selected) }
            ),
            "messages": .array(messages),
            "panel": try await self.makePanel(request, item: selected),
        ]
    }

    /// Plays the stretch, and returns the messages that were in flight at any time of it.
    private func collectMessages(for request: FrameRequest) async throws(ClusterError)
        -> [JSONValue]
    {
        let (cluster, describer) = (self.simulation.cluster, MessageDescriber(self.simulation))
        let isShown = { (message: LinkMessage) in
            request.showsHeartbeats || !describer.isRoutine(message)
        }
        var messages = cluster.messagesInFlight.filter(isShown)
        let (before, done) = (messages.count, self.player.performed.count)
        if request.forUs > 0 {
            cluster.observeMessages {
                if messages.count < Self.messagesMax, isShown($0) { messages.append($0) }
            }
            defer { cluster.observeMessages(nil) }
            let span = Nanoseconds.microseconds(
                min(request.forUs, DemoScriptReader.timeMax / 1_000)
            )
            let hasNews = { messages.count > before || self.player.performed.count > done }
            try await self.play(for: span, until: request.stopsAtMessage ? hasNews : nil)
        }
        return messages.prefix(Self.messagesMax).map(describer.describe)
    }

    /// Returns the name of an item's first number that is not part of its key.
    private func findCounter(of item: JSONValue?) -> JSONValue {
        let values = self.player.values
        let copies = self.player.readings.compactMap { $0?.items.first { values[$0.key] == item } }
        let attributes = copies.flatMap { values[$0.value].members ?? [] }
        let counter = attributes.first { $0.value["N"] != nil && item?["Key"]?[$0.name] == nil }
        return counter.map { .string($0.name) } ?? .null
    }

    private func describeBranch(_ id: Int) -> JSONValue {
        guard let branch = self.branches[id] else { preconditionFailure("the branch exists") }
        return [
            "id": .integer(id), "endUs": .integer(branch.file.end / 1_000),
            "actions": .integer(branch.file.steps.count),
            "parent": branch.fork.map { .integer($0.branch) } ?? .null,
            "forkUs": branch.fork.map { .integer($0.at / 1_000) } ?? .null,
        ]
    }

    /// Describes a region's items and nodes, with each node's part in the selected item.
    private func describeRegion(_ region: Int, holding item: JSONValue?) -> JSONValue {
        let (simulation, regions) = (self.simulation, self.player.script.regions)
        let partition = self.locate(item)?.regions.first { $0.region == regions[region] }?
            .partitions.first
        let table = item?["TableName"]?.string ?? ""
        let replicas = simulation.readReplicas(of: table, in: region).filter {
            $0.partition == partition?.place
        }
        let members = simulation.cluster.members(of: region)
        let nodes = zip(members, simulation.describeNodes(of: region)).map {
            machine,
            node -> JSONValue in
            let record = simulation.readStoredRecord(
                of: item?["Key"] ?? .null,
                in: table,
                on: machine.index
            )
            let replica = replicas.first { $0.node == node.name }
            return [
                "id": .integer(machine.index), "name": .string(node.name),
                "state": .string(node.state),
                "isLeaving": .bool(node.membership == "leaving"),
                "role": replica.map { .string($0.role) } ?? .null,
                "term": replica.map { .integer($0.term) } ?? .null,
                "value": record.map { .string(Self.describe($0, key: item?["Key"])) } ?? .null,
            ]
        }
        let cutOff = regions.indices.filter { $0 != region && self.player.isCut($0, region) }
        return [
            "name": .string(regions[region]), "nodes": .array(nodes),
            "rows": .strings(self.player.rows.dropFirst(region).first ?? []),
            "cutOff": .strings(cutOff.map { regions[$0] }),
        ]
    }

    private static func describe(_ record: ItemRecord, key: JSONValue?) -> String {
        DiagramEvent.describe(record.item.map(JSONValue.init) ?? .null, key: key)
    }

    private static func partitionKey(of item: JSONValue?) -> String? {
        item?["Key"]?.members?.first?.value.members?.first?.value.string
    }

    private func locate(_ item: JSONValue?) -> SupervisorAPI.KeyLocationReport? {
        guard let key = Self.partitionKey(of: item), let table = item?["TableName"]?.string else {
            return nil
        }
        return try? self.simulation.locate(key, in: table)
    }

    // MARK: Panels

    private func makePanel(_ request: FrameRequest, item: JSONValue?) async throws(ClusterError)
        -> JSONValue
    {
        let script = self.player.script
        let table = item?["TableName"]?.string ?? script.tables[0].name
        if request.panel == "item" { return self.showItem(item).json }
        guard let subject = request.panel.flatMap(DemoScript.View.Subject.init),
            [.ring, .raft, .lag, .conflicts].contains(subject)
        else { return .null }
        var view = DemoScript.View(subject: subject, table: table, region: request.region ?? 0)
        view.key = subject == .ring && self.locate(item) != nil ? Self.partitionKey(of: item) : nil
        let hasLoad = subject == .lag && self.simulation.load.settings != nil
        if hasLoad { view.table = DemoScript.Table.forLoad.name }
        var picture = try await PictureMaker(script: script, backend: self.simulation).make(view)
        if hasLoad { picture.notes += PictureMaker.show(self.simulation.load.rates).notes }
        return picture.json
    }

    /// Shows where an item is stored, and which version each region has.
    private func showItem(_ item: JSONValue?) -> Picture {
        guard let location = self.locate(item), let key = item?["Key"] else {
            return Picture(notes: ["Write an item, or select one."])
        }
        let (simulation, regions) = (self.simulation, self.player.script.regions)
        let stamp = { (timestamp: HybridTimestamp) in
            "\(regions[Int(timestamp.region.rank)]) \(DiagramEvent.formatTimestamp(timestamp.time))"
        }
        let rows = regions.enumerated().map { index, region -> [String] in
            let partition = location.regions.first { $0.region == region }?.partitions.first
            let records = simulation.cluster.members(of: index).compactMap {
                simulation.readStoredRecord(of: key, in: location.table, on: $0.index)
            }
            guard let partition else { return [region, "unavailable", "", "", "", ""] }
            let record = records.max { $0.timestamp < $1.timestamp }
            let others = record?.version.others.map(stamp).joined(separator: ", ")
            return [
                region, record.map { Self.describe($0, key: key) } ?? "no item",
                record.map { stamp($0.timestamp) } ?? "", others ?? "", "\(partition.place)",
                partition.leader ?? "none",
            ]
        }
        var picture = Picture(notes: ["\(location.key) has the hash \(location.hash)."])
        picture.table =
            [["region", "value", "timestamp", "had seen", "partition", "leader"]] + rows
        let conflicts = simulation.readConflicts(of: location.table).filter { $0.key == key }
        picture.notes += conflicts.prefix(3).map(\.sentence)
        return picture
    }
}

extension Picture {
    fileprivate var json: JSONValue {
        [
            "table": .array(self.table.map(JSONValue.strings)), "notes": .strings(self.notes),
            "ring": self.ring,
        ]
    }
}

extension ScriptPlayer {
    /// Describes a step of a play, with its result if it has run.
    func describeStep(_ index: Int) -> JSONValue {
        let step = self.script.steps[index]
        var json: JSONValue = ["atUs": .integer((step.at ?? 0) / 1_000)]
        switch step.action {
        case .say(let text): json["say"] = .string(text)
        case .request(let number):
            json["text"] = .string(self.script.describe(request: number))
            guard let exchange = self.exchanges[number] else { break }
            json["result"] = .string(exchange.text ?? "no response yet")
            if exchange.text != nil { json["tookUs"] = .integer(exchange.duration / 1_000) }
        default:
            let log = self.performed.dropFirst(index).first?.log.joined(separator: "; ")
            json["text"] = .string(log ?? step.action.plan)
        }
        return json
    }
}

extension DemoScript.Action {
    /// Names a step that has not run yet.
    fileprivate var plan: String {
        switch self {
        case .fault(let fault): "atoll fault \(fault.text)"
        case .heal: "heal the faults"
        case .deliver: "deliver changes"
        case .operate: "change the nodes"
        case .load: "change the load"
        case .disturb(_, _, let delay): delay == nil ? "drop messages" : "delay messages"
        case .say, .request, .wait, .show: ""
        }
    }
}
