public import CommandKit
import ControlAPI
import DemoCatalog
public import JSON

/// The outcomes of all orders of a demo, each compared with those of a single copy.
@MainLoop public struct OrderReport {
    public struct Outcome: Sendable {
        public var isAnomaly = false
        /// Above 2^53, the number is rounded.
        public var orders = 0.0
        /// The results that vary between outcomes, and the final items.
        public var lines: [String] = []
        /// What makes the shortest order an anomaly.
        public var causes: [String] = []
        /// A shortest order with this outcome.
        public var script: DemoScript
        fileprivate var details = JSONValue.null

        public var orderCount: String {
            self.orders < 9e15 ? "\(Int(self.orders))" : "\(self.orders)"
        }
    }

    private static let requestsMax = 12
    private static let outcomesMax = 1_000

    public private(set) var outcomes: [Outcome] = []
    let script: DemoScript
    let search: OrderSearch
    let values: ValueTable
    private(set) var indexes: [OrderSearch.Outcome: Int] = [:]
    private let leads: [UInt64]

    public var stateCount: Int { self.search.nodes.count }

    /// Names each request that never succeeds, because a misspelled key would hide an anomaly.
    public var warnings: [String] {
        self.script.requests.indices.filter { index in
            self.indexes.keys.allSatisfy { outcome in
                let result = outcome.results[index].map { self.values[$0] }
                return result?["error"] != nil
                    || self.script.requests[index].isRead && result?["items"] == []
            }
        }.map {
            "The statement in line \(self.script.requests[$0].line) fails or finds nothing "
                + "in every order."
        }
            + self.script.requests.filter(self.lacksSavedValue).map {
                "The statement in line \($0.line) uses a saved value that no order finds."
            }
    }

    private func lacksSavedValue(_ request: DemoScript.Request) -> Bool {
        self.indexes.keys.allSatisfy {
            self.values.parameters(of: request, results: $0.results).joined().contains([
                "NULL": true
            ])
        }
    }

    /// Sentences about what the search did not vary.
    public var assumptions: [String] {
        let skewed = zip(self.script.regions, self.leads).filter { $1 > 0 }.map {
            "The clock of \($0) is always \(DisplayFormat.duration($1)) ahead."
        }
        let hasFaults = self.script.faults.contains { $0.clockOffset == nil }
        return ["The search assumes that requests do not overlap or time out."]
            + (skewed.isEmpty ? ["It assumes that the clocks agree."] : skewed)
            + (hasFaults ? ["It omits the file's cuts, outages and request faults."] : [])
    }

    public var json: JSONValue {
        let outcomes = self.outcomes.map { outcome -> JSONValue in
            let summary: JSONValue = [
                "anomaly": .bool(outcome.isAnomaly), "orders": .number(outcome.orderCount),
                "lines": .strings(outcome.lines), "causes": .strings(outcome.causes),
            ]
            return summary.addingMembers(outcome.details)
        }
        return [
            "states": .integer(self.stateCount), "assumptions": .strings(self.assumptions),
            "warnings": .strings(self.warnings), "outcomes": .array(outcomes),
        ]
    }

    public init(_ script: DemoScript) async throws(ClusterError) {
        try Self.checkSupport(for: script)
        let offsets = script.regions.indices.map { region in
            script.faults.filter { $0.region == region }.compactMap(\.clockOffset).first ?? 0
        }
        let leads = offsets.map { UInt64($0 - (offsets.min() ?? 0)) }
        let evaluator = try await StatementEvaluator(script)
        let single = try await OrderSearch(script, copies: 1, leads: [], evaluator)
        self.search =
            script.hasDeliveries
            ? try await OrderSearch(script, copies: script.regions.count, leads: leads, evaluator)
            : single
        self.script = script
        self.values = evaluator.values
        self.leads = leads
        try evaluator.checkRequests()
        let normal = Set(single.nodes.indices.compactMap(single.outcome))
        let ends = self.search.nodes.indices.compactMap { [search] node in
            search.outcome(at: node).map { (node: node, outcome: $0) }
        }
        guard Set(ends.map(\.outcome)).count <= Self.outcomesMax else {
            throw OrderSearch.makeLimitError("\(Self.outcomesMax) outcomes")
        }
        let varying = script.requests.indices.filter { index in
            Set(ends.map { $0.outcome.results[index] }).count > 1
        }
        for isAnomaly in [false, true] {
            for (node, outcome) in ends where normal.contains(outcome) != isAnomaly {
                let index = self.indexes[outcome] ?? self.outcomes.count
                if index == self.outcomes.count {
                    self.indexes[outcome] = index
                    let confirmed = try await self.confirm(
                        outcome,
                        at: node,
                        isAnomaly: isAnomaly,
                        varying: varying
                    )
                    self.outcomes.append(confirmed)
                }
                self.outcomes[index].orders += self.search.nodes[node].orders
            }
        }
    }

    private static func checkSupport(for script: DemoScript) throws(ClusterError) {
        guard (1...self.requestsMax).contains(script.requests.count) else {
            throw ClusterError(
                "a search needs 1 to \(self.requestsMax) statements, "
                    + "and \(script.path) has \(script.requests.count)",
                hint: "Keep only the statements that race, and move the others into setup."
            )
        }
        if let request = script.requests.first(where: { !$0.isConsistent }) {
            throw ClusterError(
                "\(script.locate(request.line)): a search cannot vary stale reads within a region",
                hint: "Remove read: eventual."
            )
        }
        var skewed: Set<Int> = []
        for case (let line, .fault(let fault)) in script.steps {
            guard case .clock(let clock) = fault.request.spec else { continue }
            guard clock.offsetNs % 1_000_000_000 == 0, clock.driftPpm == 0,
                skewed.insert(fault.region).inserted
            else {
                throw ClusterError(
                    "\(script.locate(line)): a search needs one fixed offset for each clock",
                    hint: "Set it once, in whole seconds, such as --offset +30s."
                )
            }
        }
    }

    /// Plays a shortest order on a new simulated cluster, and describes its outcome.
    private func confirm(
        _ expected: OrderSearch.Outcome,
        at node: Int,
        isAnomaly: Bool,
        varying: [Int]
    )
        async throws(ClusterError) -> Outcome
    {
        let script = self.makeScript(self.search.shortestOrder(to: node), expecting: expected)
        let player = ScriptPlayer(
            script,
            on: SimulatedBackend(regions: script.regions),
            values: self.values
        )
        let slides = try? await player.play()
        guard let slides, player.state.results == expected.results,
            player.items.allSatisfy({ $0 == expected.items })
        else {
            throw ClusterError(
                "a simulated cluster did not confirm an outcome of \(script.path)",
                hint: "This is a bug in Atoll. Please report it with the file."
            )
        }
        var outcome = Outcome(isAnomaly: isAnomaly, script: script)
        outcome.lines = varying.map {
            let result = script.requests[$0].expected?.string ?? ""
            return "\(script.describe(request: $0, isBrief: true)) → \(result)"
        }
        let items = self.values.describe(expected.items)
        outcome.lines.append(
            "at the end: " + (items.isEmpty ? "no items" : items.joined(separator: ", "))
        )
        if isAnomaly {
            let events = slides.flatMap(\.events)
            let losers = Set(events.compactMap(\.loser))
            let causes = events.filter { $0.kind == .write && losers.contains($0.id) }.map {
                "the write of \($0.label) in \(script.regions[$0.region]) was overwritten"
            }
            outcome.causes =
                causes.isEmpty
                ? ["a statement ran before an earlier write had reached its region"] : causes
        }
        let stored = expected.items.sorted { $0.key < $1.key }.map { key, item -> JSONValue in
            ["table": self.values[key]["TableName"] ?? .null, "item": self.values[item]]
        }
        outcome.details = [
            "results": .array(expected.results.compactMap { $0 }.map { self.values[$0] }),
            "items": .array(stored), "order": .strings(slides.flatMap(\.log)),
        ]
        return outcome
    }

    private func makeScript(_ order: [OrderSearch.Move], expecting outcome: OrderSearch.Outcome)
        -> DemoScript
    {
        var script = self.script
        script.steps = []
        for case (let index, let result?) in outcome.results.enumerated() {
            script.requests[index].expected = .string(
                self.values.describe(result: result, isRead: script.requests[index].isRead)
            )
        }
        for (region, lead) in self.leads.enumerated() where lead > 0 {
            var clock = FaultSpec.ClockSkew()
            clock.target = script.regions[region]
            clock.offsetNs = Int64(lead)
            let text = "clock \(clock.target) --offset +\(lead / 1_000_000_000)s"
            script.steps.append(
                (
                    nil,
                    .fault(
                        .init(
                            text: text,
                            request: FaultRequest(.clock(clock)),
                            region: region
                        )
                    )
                )
            )
        }
        for move in order {
            let action: DemoScript.Action =
                switch move {
                case .request(let index): .request(index)
                case .deliverRest: .deliver(.init())
                case .deliver(let change):
                    .deliver(
                        .init(
                            destination: change.destination,
                            request: change.version.request,
                            key: self.values.describe(key: change.version.key)
                        )
                    )
                }
            script.steps.append((nil, action))
        }
        return script
    }
}
