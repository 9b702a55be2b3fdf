public import CommandKit
public import EventLoop
public import JSON

/// One run of a demo on a cluster: its variables, and the changes that it must undo.
@MainLoop public final class DemoSession {
    /// The hint of a failed check.
    public static let retryHint = "This machine may be busy: try again."

    public let demo: Demo
    public let regions: [String]
    /// The tables that the demo may create.
    public let tables: [String]
    private let runner: DemoActionRunner
    private var scope: DemoVariableScope
    private var recorder: DiagramRecorder

    /// The diagram so far.
    public var events: [DiagramEvent] { self.recorder.events }

    public init(_ demo: Demo, table: String, regions: [String], port: UInt16, on loop: EventLoop) {
        let second = demo.file["second"].map { "\(table)-\($0.displayText)" }
        let names = regions.map(JSONValue.string)
        (self.demo, self.regions, self.tables) = (demo, regions, [table, second].compactMap { $0 })
        self.recorder = DiagramRecorder(regions: regions)
        self.runner = DemoActionRunner(definitions: demo.actions, controlPort: port, on: loop)
        self.scope = DemoVariableScope(variables: [
            "regions": .array(names), "in": names[0], "a": names[0],
            "b": names.dropFirst().first ?? .null, "number": demo.file["number"] ?? .null,
            "table": .string(table), "second": second.map(JSONValue.string) ?? .null,
        ])
    }

    public func expandText(_ template: JSONValue?) -> String { self.scope.expandText(template) }

    /// Returns a step's annotation of one reading: `{reading, in, text}`, or null.
    public func mark(of step: JSONValue) -> JSONValue { self.scope.expandTemplate(step["mark"]) }

    /// Runs an action and returns its log; throws if a check fails.
    public func perform(_ action: JSONValue) async throws(ClusterError) -> [String] {
        // The action changes a copy, because readings use the scope meanwhile.
        var scope = self.scope
        let outcome = try await self.runner.run([action], in: &scope)
        self.scope = scope
        try await self.recordDiagram(isTransaction: action["dynamodb"] == "ExecuteTransaction")
        return outcome.log
    }

    /// Whether the demo has cut the link between two regions.
    public func hasCut(_ one: String, from other: String) -> Bool {
        self.runner.faults.contains {
            $0["kind"] == "partition" && Set([$0["a"]?.string, $0["b"]?.string]) == [one, other]
        }
    }

    /// Starts the diagram, which omits the setup's writes.
    public func finishSetup() { self.recorder.reset() }

    private func recordDiagram(isTransaction: Bool) async throws(ClusterError) {
        let names = self.demo.file.stringArrayMember("diagram")
        guard !names.isEmpty, !self.isCanceled else { return }
        var scope = self.scope
        self.recorder.observe(faults: self.runner.faults)
        let start = self.events.count
        for name in names {
            let report = try await self.runner.run([["versions": .string(name)]], in: &scope).value
            self.recorder.observe(item: report, named: name)
        }
        if isTransaction { self.recorder.joinWrites(from: start) }
        self.scope["loss"] = .string(
            self.events.describeLosses(from: 0, regions: self.regions).last ?? ""
        )
    }

    /// Returns a reading's number or the reason why it failed; both are nil for an absent item.
    public func read(_ action: JSONValue, in region: String) async -> (Int?, failure: String?) {
        var scope = self.scope
        scope["in"] = .string(region)
        do {
            return (try await self.runner.run([action], in: &scope).value.int, nil)
        } catch {
            return (nil, error.message.contains("ResourceNotFound") ? "no table" : "unavailable")
        }
    }

    /// Whether waiting actions fail instead of retrying.
    public var isCanceled: Bool {
        get { self.runner.isCanceled }
        set { self.runner.isCanceled = newValue }
    }

    /// Undoes the demo's faults and other changes, newest first.
    public func revert() async throws(ClusterError) { try await self.runner.revert() }
}
