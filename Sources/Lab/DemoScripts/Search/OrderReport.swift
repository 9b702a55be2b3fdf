public import CommandKit
import ControlAPI
public import JSON
public import RunReports

/// The outcomes of all orders of a demo, each compared with those of a single copy.
@MainLoop public struct OrderReport {
    /// The strongest standard that all orders of an outcome meet.
    public enum Standard: String, Sendable {
        /// One copy gives the outcome in the same order of requests.
        case linearizable
        /// In some orders, one copy gives the outcome only if it reorders different clients.
        case sequentiallyConsistent = "sequentially consistent"
        /// One copy gives the outcome in no order.
        case anomaly
        /// The outcome is not linearizable, and a limit ended the search for another order.
        case undecided
    }

    public struct Outcome: Sendable {
        public var standard = Standard.linearizable
        /// Nil if the outcome is linearizable.
        public var kind: Anomaly?
        /// Above 2^53, the numbers are rounded.
        public var orders = 0.0, linearizableOrders = 0.0
        /// The result of each request, and then the final items.
        public var cells: [String] = []
        /// The results that vary between outcomes, and the final items.
        public var lines: [String] = []
        /// What makes ``order`` an anomaly.
        public var causes: [String] = []
        /// The shortest order with this outcome that is not linearizable, or else the shortest one.
        var order: [OrderModel.Move] = []
        /// The steps of ``order``.
        public var script: DemoScript
        fileprivate var details = JSONValue.null

        public static func format(orders: Double) -> String {
            orders < 9e15 ? "\(Int(orders))" : "\(orders)"
        }
    }

    private static let outcomesMax = 1_000

    /// The anomalies come last; `--outcome` counts in this order.
    public private(set) var outcomes: [Outcome] = []
    /// False if a limit may have hidden an outcome or its standard.
    public private(set) var isComplete: Bool
    let script: DemoScript
    let model: OrderModel
    let search: OrderSearch
    private(set) var indexes: [OrderModel.Outcome: Int] = [:]
    private let leads: [UInt64]

    var values: ValueTable { self.model.evaluator.values }

    /// The headings of the outcomes' cells for the requests.
    public var statements: [String] {
        self.script.requests.indices.map { self.script.describe(request: $0) }
    }

    /// The kinds that occur.
    public var kinds: [Anomaly] {
        Anomaly.ofStatements.map(\.key).filter { kind in self.outcomes.contains { $0.kind == kind }
        }
    }

    /// The indexes of the outcomes as a table lists them, with the anomalies first.
    public var rows: [Int] {
        [Standard.anomaly, .undecided, .sequentiallyConsistent, .linearizable].flatMap { standard in
            self.outcomes.indices.filter { self.outcomes[$0].standard == standard }
        }
    }

    /// Names each request that never succeeds, because a misspelled key would hide an anomaly.
    public var warnings: [String] {
        guard self.isComplete else {
            return ["The search is incomplete: other outcomes and anomalies may exist."]
        }
        return self.script.requests.indices.filter { index in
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
            + (self.search.isPruned
                ? ["It counts orders as one if they differ only in deliveries without an effect."]
                : [])
    }

    public var json: JSONValue {
        let outcomes = self.outcomes.map { outcome -> JSONValue in
            let summary: JSONValue = [
                "anomaly": outcome.standard == .undecided
                    ? .null : .bool(outcome.standard == .anomaly),
                "linearizable": .bool(outcome.standard == .linearizable),
                "kind": outcome.kind.map { .string($0.rawValue) } ?? .null,
                "orders": .number(Outcome.format(orders: outcome.orders)),
                "linearizableOrders": .number(Outcome.format(orders: outcome.linearizableOrders)),
                "cells": .strings(outcome.cells), "lines": .strings(outcome.lines),
                "causes": .strings(outcome.causes),
            ]
            return summary.addingMembers(outcome.details)
        }
        return [
            "states": .integer(self.search.nodes.count), "complete": .bool(self.isComplete),
            "pruned": .bool(self.search.isPruned), "assumptions": .strings(self.assumptions),
            "warnings": .strings(self.warnings), "statements": .strings(self.statements),
            "kinds": .array(self.kinds.map(\.json)), "outcomes": .array(outcomes),
        ]
    }

    public init(_ script: DemoScript, alwaysPrunes: Bool = false) async throws(ClusterError) {
        try script.checkSearchSupport()
        let script = script.reducedForSearch
        let offsets = script.regions.indices.map { region in
            script.faults.filter { $0.region == region }.compactMap(\.clockOffset).first ?? 0
        }
        let leads = offsets.map { UInt64($0 - (offsets.min() ?? 0)) }
        let model = OrderModel(script, leads: leads, try await StatementEvaluator(script))
        var search = try await OrderSearch(model, isPruned: alwaysPrunes)
        if !search.isPruned, !search.isComplete {
            search = try await OrderSearch(model, isPruned: true)
        }
        (self.script, self.leads, self.model, self.search) = (script, leads, model, search)
        self.isComplete = search.isComplete
        if search.isComplete { try model.evaluator.checkRequests() }
        try await self.collectOutcomes()
    }

    private mutating func collectOutcomes() async throws(ClusterError) {
        var (found, ends) = ([OrderModel.Outcome](), [OrderModel.Outcome: [Int]]())
        for (index, node) in self.search.nodes.enumerated() {
            guard let outcome = node.state.outcome else { continue }
            if ends[outcome] == nil { found.append(outcome) }
            ends[outcome, default: []].append(index)
        }
        if found.count > Self.outcomesMax {
            // The shortest orders come first, so a prefix would be a biased sample.
            found = (0..<Self.outcomesMax).map { found[$0 * found.count / Self.outcomesMax] }
            self.isComplete = false
        }
        let varying = self.script.requests.indices.filter { index in
            Set(found.map { $0.results[index] }).count > 1
        }
        var oneCopy = OneCopySearch(self.model)
        var judged: [(key: OrderModel.Outcome, outcome: Outcome)] = []
        for key in found {
            var outcome = try await self.judge(key, ends: ends[key] ?? [], with: &oneCopy)
            try await self.confirm(&outcome, expecting: key, varying: varying)
            if outcome.standard == .undecided { self.isComplete = false }
            judged.append((key, outcome))
        }
        for isAnomaly in [false, true] {
            for (key, outcome) in judged where (outcome.standard == .anomaly) == isAnomaly {
                self.indexes[key] = self.outcomes.count
                self.outcomes.append(outcome)
            }
        }
    }

    /// Judges an outcome by the final nodes that have it.
    private func judge(_ key: OrderModel.Outcome, ends: [Int], with oneCopy: inout OneCopySearch)
        async throws(ClusterError) -> Outcome
    {
        let nodes = self.search.nodes
        let deviating = ends.filter { !nodes[$0].state.isLinearizable }
        let shortest = (deviating.isEmpty ? ends : deviating).min {
            nodes[$0].orderLength < nodes[$1].orderLength
        }
        guard let shortest else { preconditionFailure("a node has the outcome") }
        var outcome = Outcome(order: self.search.shortestOrder(to: shortest), script: self.script)
        for end in ends {
            outcome.orders += nodes[end].orders
            if nodes[end].state.isLinearizable { outcome.linearizableOrders += nodes[end].orders }
        }
        guard !deviating.isEmpty else { return outcome }
        let isPossible = deviating.count < ends.count ? true : try await oneCopy.canGive(key)
        outcome.standard = isPossible.map { $0 ? .sequentiallyConsistent : .anomaly } ?? .undecided
        outcome.kind = try await self.model.classify(outcome.order, isAnomaly: isPossible != true)
        return outcome
    }

    /// Plays an outcome's order on a new simulated cluster, and describes the outcome.
    private func confirm(
        _ outcome: inout Outcome,
        expecting expected: OrderModel.Outcome,
        varying: [Int]
    ) async throws(ClusterError) {
        let script = self.makeScript(outcome.order, expecting: expected)
        let player = ScriptPlayer(
            script,
            on: SimulatedBackend(forSearchOf: script),
            values: self.values
        )
        let slides = try? await player.play()
        guard let slides, player.tracker.state.results == expected.results,
            player.readings.allSatisfy({ $0?.items == expected.items })
        else {
            throw ClusterError(
                "a simulated cluster did not confirm an outcome of \(script.path)",
                hint: "This is a bug in Atoll. Please report it with the file."
            )
        }
        let items = self.values.describe(expected.items)
        let end = items.isEmpty ? "no items" : items.joined(separator: ", ")
        let results = script.requests.indices.map { player.exchanges[$0]?.text ?? "" }
        outcome.script = script
        outcome.cells = results + [end]
        outcome.lines =
            varying.map { "\(script.describe(request: $0, isBrief: true)) → \(results[$0])" }
            + ["at the end: \(end)"]
        if outcome.standard == .anomaly {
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
    }

    private func makeScript(_ order: [OrderModel.Move], expecting outcome: OrderModel.Outcome)
        -> DemoScript
    {
        var script = self.script
        script.steps = []
        for case (let index, let result?) in outcome.results.enumerated() {
            let text = self.values.describe(result: result, isRead: script.requests[index].isRead)
            script.requests[index].expectation = Expectation(result: .text(text))
        }
        for (region, lead) in self.leads.enumerated() where lead > 0 {
            var clock = FaultSpec.ClockSkew()
            clock.target = script.regions[region]
            clock.offsetNs = Int64(lead)
            let text = "clock \(clock.target) --offset +\(lead / 1_000_000_000)s"
            let request = FaultRequest(.clock(clock))
            let fault = DemoScript.Fault(text: text, request: request, region: region)
            script.steps.append(.init(action: .fault(fault)))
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
            script.steps.append(.init(action: action))
        }
        return script
    }
}
