import CommandKit
import ControlAPI
import DemoCatalog
import JSON
import UserText

/// Runs the steps of a demo file in their order, and records what each region then has.
@MainLoop final class ScriptPlayer {
    private let script: DemoScript
    private let backend: any ScriptBackend
    private let values: ValueTable
    private(set) var state = ReplicaState(items: [:], copies: 0, requests: 0)
    /// The items that each region last returned; nil where the read failed.
    private(set) var items: [Items?] = []
    private var changeIDs: [ReplicaState.Change: String] = [:]
    private var faults: [DemoScript.Fault] = []
    private var events: [DiagramEvent] = []

    init(_ script: DemoScript, on backend: any ScriptBackend, values: ValueTable) {
        self.script = script
        self.backend = backend
        self.values = values
    }

    func play() async throws(ClusterError) -> [Slide] {
        try await self.backend.prepare(self.script)
        try await self.readItems()
        self.state = ReplicaState(
            items: self.items[0] ?? [:],
            copies: self.script.regions.count,
            requests: self.script.requests.count
        )
        var slides: [Slide] = []
        for (line, action) in self.script.steps {
            var slide = Slide(text: slides.last?.text ?? "")
            let count = self.events.count
            switch action {
            case .say(let text): slide.text = text
            case .request(let index): slide.log = try await self.runRequest(index)
            case .deliver(let delivery): slide.log = try await self.deliver(delivery, line: line)
            case .fault(let fault): slide.log = try await self.inject(fault)
            case .heal: slide.log = try await self.heal()
            }
            slide.events = Array(self.events[count...])
            slide.result = self.events.describeLosses(from: count, regions: self.script.regions)
                .joined(separator: " ")
            slide.rows = self.items.map { $0.map(self.values.describe) ?? ["unavailable"] }
            slides.append(slide)
        }
        return slides
    }

    private func isDown(_ region: Int) -> Bool {
        self.faults.contains { $0.isDown && $0.region == region }
    }

    private func readItems() async throws(ClusterError) {
        self.items = self.script.regions.map { _ in nil }
        for region in self.items.indices where !self.isDown(region) {
            // After a fault or a heal, a region may need an election before it can respond.
            let hasQuorum =
                self.script.consistency != .strong
                || self.items.indices.contains { $0 != region && !self.isCut($0, region) }
            try await self.backend.wait(for: self.script.regions[region]) {
                () throws(ClusterError) in
                self.items[region] = try await self.backend.readItems(in: region, self.values)
                return self.items[region] != nil || !hasQuorum
                    || self.faults.contains { $0.region == region && $0.clockOffset == nil }
            }
        }
    }

    private func isCut(_ one: Int, _ other: Int) -> Bool {
        self.faults.contains {
            $0.region == one && $0.cutOff.contains(other)
                || $0.region == other && $0.cutOff.contains(one)
        }
    }

    // MARK: Requests

    private func runRequest(_ index: Int) async throws(ClusterError) -> [String] {
        let request = self.script.requests[index]
        let parameters = self.values.parameters(of: request, results: self.state.results)
        let response = try await self.backend.execute(
            request,
            parameters: parameters,
            in: request.region
        )
        if response.isInvalid, request.expected == nil {
            throw self.script.makeError(for: response, of: request)
        }
        let result = self.values.internResult(response)
        let text = self.values.describe(result: result, isRead: request.isRead)
        self.state.results[index] = result
        try self.check(request, result: result, text: text)
        let before = self.items[request.region]
        try await self.readItems()
        var versions: [ReplicaState.Version] = []
        if self.script.hasDeliveries, !self.isDown(request.region) {
            versions = try await self.collectVersions(of: index)
        } else if let before, let after = self.items[request.region] {
            versions = Set(before.keys).union(after.keys).sorted().filter {
                before[$0] != after[$0]
            }
            .map { .init(request: index, key: $0, item: after[$0]) }
        }
        var events = self.values.makeEvents(for: request, result: result, versions: versions)
        for (place, version) in versions.enumerated() where self.script.hasDeliveries {
            events[place].timestamp = DiagramEvent.formatTimestamp(version.time)
        }
        self.events += events
        return ["\(self.script.describe(request: index)) → \(text)"]
    }

    private func check(_ request: DemoScript.Request, result: Int, text: String)
        throws(ClusterError)
    {
        guard let expected = request.expected, expected.string != text else { return }
        if let item = self.values[result].arrayMember("items").first,
            let members = expected.members,
            members.allSatisfy({ member in
                let value = item[member.name]?.members?.first?.value
                return (value?.string ?? value?.bool?.description) == member.value.string
            })
        {
            return
        }
        throw ClusterError(
            "\(self.script.locate(request.line)): the result is not the expected one: "
                + TextEscaper.escapeForTerminal(text),
            hint: "Correct the step's expect, or the steps before it."
        )
    }

    private func collectVersions(of request: Int) async throws(ClusterError) -> [ReplicaState
        .Version]
    {
        let region = self.script.requests[request].region
        var versions: [Int: ReplicaState.Version] = [:]
        for change in try await self.backend.pendingChanges(from: region) {
            guard !self.changeIDs.values.contains(change.id),
                let destination = self.script.regions.firstIndex(of: change.destination)
            else { continue }
            let key = self.values.internKey(of: change.key, in: change.table)
            let item = change.item == .null ? nil : self.values.intern(change.item)
            let known = versions[key].flatMap { $0.time == change.writtenAtNs ? $0 : nil }
            let version =
                known
                ?? self.state.write(
                    .init(
                        request: request,
                        key: key,
                        item: item,
                        region: region,
                        time: change.writtenAtNs
                    )
                )
            versions[key] = version
            self.changeIDs[.init(version: version, destination: destination)] = change.id
        }
        return versions.values.sorted { $0.key < $1.key }
    }

    // MARK: Deliveries and faults

    private func deliver(_ delivery: DemoScript.Delivery, line: Int?) async throws(ClusterError)
        -> [String]
    {
        let selected = self.state.pending.filter { change in
            [nil, change.version.region].contains(delivery.source)
                && [nil, change.destination].contains(delivery.destination)
                && [nil, change.version.request].contains(delivery.request)
                && [nil, self.values.describe(key: change.version.key)].contains(delivery.key)
        }
        if selected.isEmpty, !self.state.pending.isEmpty {
            let pending = self.state.pending.map {
                self.values.describe($0, regions: self.script.regions)
            }
            throw ClusterError(
                "\(self.script.locate(line)): no pending change matches this step",
                hint: "It could "
                    + TextEscaper.escapeForTerminal(pending.joined(separator: ", or "), max: 400)
            )
        }
        var log: [String] = []
        for change in selected {
            let text = self.values.describe(change, regions: self.script.regions)
            guard !self.isCut(change.version.region, change.destination) else {
                log.append("cannot \(text) until the heal")
                continue
            }
            guard let id = self.changeIDs[change] else {
                preconditionFailure("a change waits on each link")
            }
            try await self.backend.deliver([id], from: change.version.region)
            self.events.append(self.state.deliver(change))
            log.append(text)
        }
        try await self.readItems()
        return log.isEmpty ? ["no change is pending"] : log
    }

    private func inject(_ fault: DemoScript.Fault) async throws(ClusterError) -> [String] {
        try await self.backend.inject(fault)
        self.faults.append(fault)
        let words = fault.text.split(separator: " ").filter {
            !$0.hasPrefix("--") && $0 != self.script.regions[fault.region]
        }
        var event = DiagramEvent(.fault, region: fault.region, label: words.joined(separator: " "))
        event.cutOff = fault.isDown ? [] : fault.cutOff
        self.events.append(event)
        try await self.readItems()
        return ["atoll fault \(fault.text)"]
    }

    private func heal() async throws(ClusterError) -> [String] {
        try await self.backend.healFaults()
        self.faults = []
        self.events.append(DiagramEvent(.heal, region: 0))
        try await self.readItems()
        return ["healed the faults"]
    }
}
