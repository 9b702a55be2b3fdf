public import CommandKit
import ControlAPI
public import EventLoop
public import JSON
import Primitives
import Topology

/// A demo on a user's running cluster, which the dashboard plays one step at a time.
///
/// It has tables of its own, and takes the cluster's first regions in place of the file's.
@MainLoop public final class SharedClusterDemo {
    private let player: ScriptPlayer
    private let backend: ClusterBackend
    private var isPrepared: Bool = false

    public init(_ script: DemoScript, runID: String, controlPort: UInt16, on loop: EventLoop) {
        precondition(!script.isSimulated, "a simulated demo needs no cluster")
        self.backend = ClusterBackend(script, runID: runID, controlPort: controlPort, on: loop)
        self.player = ScriptPlayer(script, on: self.backend)
    }

    public var regions: [String] { self.player.script.regions }

    /// The names on the cluster of all tables that the demo may create.
    public var tables: [String] {
        self.player.script.tables.map(\.name).map(self.backend.storedName)
    }

    public var isOver: Bool {
        self.isPrepared && self.player.performed.count == self.player.script.stepCount
    }

    /// Creates the tables on the first call, and plays one step on each later call.
    public func advance() async throws(ClusterError) -> Slide {
        guard !self.isPrepared else { return try await self.player.playStep() }
        try await self.player.prepare()
        self.isPrepared = true
        return Slide(text: "")
    }

    /// Returns the lines that show each region's items now.
    public func readRows() async throws(ClusterError) -> [[String]] {
        try await self.player.readItems()
        return self.player.rows
    }

    /// Makes the step in flight fail at its next wait.
    public func cancel() { self.backend.isCanceled = true }

    /// Undoes the demo's faults and other changes, and deletes its tables.
    public func cleanUp() async throws(ClusterError) {
        try await self.backend.revert()
        let present = try await self.backend.call(SupervisorAPI.status).regions.map(\.name)
        let regions = self.regions.filter(present.contains)
        for table in self.tables where !regions.isEmpty {
            let request = SupervisorAPI.DeleteDemoTableRequest {
                ($0.table, $0.regions) = (table, regions)
            }
            try await self.backend.call(SupervisorAPI.deleteDemoTable, request)
        }
    }
}

extension DemoScript {
    /// Reads a file for other regions, whose names replace the file's own in all of its text.
    public init(yaml: [UInt8], path: String, movedTo regions: [String]) throws(UsageError) {
        let own = try DemoScript(yaml: yaml, path: path).regions
        guard own.count == regions.count, Set(regions).count == regions.count else {
            let count = DisplayFormat.pluralize(own.count, "region")
            throw UsageError("\(path) needs \(count), each named once", hint: "")
        }
        let names = zip(own, regions).sorted { $0.0.count > $1.0.count }
        var (moved, rest) = ([UInt8](), yaml[...])
        while let byte = rest.first {
            let match = names.first { rest.starts(with: $0.0.utf8) }
            moved += match.map { Array($0.1.utf8) } ?? [byte]
            rest = rest.dropFirst(match?.0.utf8.count ?? 1)
        }
        // The file may have relied on the default regions.
        try self.init(
            try Self.parseDocument(moved, path: path).setting(regions: regions),
            path: path
        )
    }

    /// What the dashboard needs to list and lay out the demo.
    public var outline: JSONValue {
        let ring = self.steps.lazy.compactMap { step -> View? in
            if case .show(let view) = step.action, view.subject == .ring { view } else { nil }
        }.first
        return [
            "title": .string(self.title), "summary": .string(self.summary),
            "regions": .integer(self.regions.count), "nodes": .integer(self.cluster.nodes),
            "capacity": self.cluster["capacity"] == nil ? .null : .string(self.capacityText),
            "hasCache": .bool(self.cluster["dax"] != nil), "isSimulated": .bool(self.isSimulated),
            "tables": .strings(self.tables.map(\.name)), "affects": .strings(self.effectsOnCluster),
            "ring": ring.map {
                [
                    "table": .string($0.table), "region": .integer($0.region),
                    "key": $0.key.map(JSONValue.string) ?? .null,
                ]
            } ?? .null,
            "steps": .array(self.steps.map(\.action.outline)),
        ]
    }

    private var capacityText: String { self.topologyWithSpares.tables.capacity?.text ?? "off" }

    /// Names what the demo changes besides its own tables.
    private var effectsOnCluster: [String] {
        var effects: [String] = []
        for step in self.steps {
            switch step.action {
            case .fault(let fault):
                var isOwn = false
                _ = fault.request.mappingTableNames {
                    isOwn = fault.request.spec.leader == nil
                    return $0
                }
                if !isOwn { effects.append("injects the fault \(fault.request.kind.rawValue)") }
            case .operate(.addNode): effects.append("adds a node for a while")
            case .load(.some): effects.append("runs generated load")
            default: break
            }
        }
        return effects.enumerated().filter { !effects[..<$0].contains($1) }.map(\.element)
    }
}

extension DemoScript.Action {
    /// The narration, or the label of a button that starts the step.
    fileprivate var outline: JSONValue {
        switch self {
        case .say(let text): ["say": .string(text)]
        case .deliver(let delivery):
            ["button": "Deliver", "deliversAll": .bool(delivery == DemoScript.Delivery())]
        case .heal: ["button": "Heal"]
        case .show: ["button": "Show"]
        case .request, .fault, .wait, .operate, .load, .disturb: ["button": "Run"]
        }
    }
}
