public import CommandKit
import ControlAPI
public import ControlServer
import DemoScripts
public import EventLoop
import HTTP
import JSON
import Primitives

/// Plays demos for the dashboard, inside the supervisor of the user's cluster.
@MainLoop public final class DemoRoutes {
    private static let runsMax: Int = 16
    /// A new run may replace one that has not played for this long.
    private static let idleMax: Nanoseconds = .seconds(3_600)

    private final class Run {
        let demo: SharedClusterDemo
        var isBusy: Bool = false
        var hasEnded: Bool = false
        var playedAt: UInt64

        init(_ demo: SharedClusterDemo, at time: UInt64) {
            (self.demo, self.playedAt) = (demo, time)
        }
    }

    private let port: UInt16
    private let loop: EventLoop
    private var runs: [String: Run] = [:]

    private init(controlPort: UInt16, on loop: EventLoop) {
        (self.port, self.loop) = (controlPort, loop)
    }

    public static func add(
        to router: inout Router,
        controlPort: UInt16,
        allowsRemote: Bool,
        on loop: EventLoop
    ) {
        let routes = DemoRoutes(controlPort: controlPort, on: loop)
        router.add(DemoAPI.list) { _, _ in
            BuiltInDemos.scripts.map { $0.outline.addingMembers(["name": .string($0.path)]) }
        }
        router.add(DemoAPI.open) { (file, _) async throws(APIError) in try Self.read(file).outline }
        router.add(DemoAPI.start) { (body, _) async throws(APIError) in try await routes.start(body)
        }
        router.add(DemoAPI.play) { (body, _) async throws(APIError) in
            try await routes.playNextStep(of: routes.findRun(body.id))
        }
        router.add(DemoAPI.read) { (body, _) async throws(APIError) in
            try await routes.readRows(of: routes.findRun(body.id))
        }
        router.add(DemoAPI.end) { (body, _) async throws(APIError) in
            try await routes.end(body.id)
            return Acknowledgment()
        }
        guard allowsRemote else { return }
        router.allowRemote(DemoAPI.open)
        router.allowRemote(DemoAPI.start)
        router.allowRemote(DemoAPI.play)
        router.allowRemote(DemoAPI.read)
        router.allowRemote(DemoAPI.end)
    }

    private static func read(_ file: DemoAPI.File, in regions: [String]? = nil) throws(APIError)
        -> DemoScript
    {
        guard let text = file.text.map({ Array($0.utf8) }) ?? BuiltInDemos.text(of: file.name)
        else {
            throw APIError(400, "there is no such demo", hint: "List the demos' names: atoll demo")
        }
        let script: DemoScript
        do throws(UsageError) {
            if let regions {
                script = try DemoScript(yaml: text, path: file.name, movedTo: regions)
            } else {
                script = try DemoScript(yaml: text, path: file.name)
            }
        } catch {
            throw APIError(400, error.message)
        }
        guard !script.isSimulated else {
            throw APIError(400, "this file plays in simulation", hint: "Open it with atoll play.")
        }
        return script
    }

    private func findRun(_ id: String) throws(APIError) -> Run {
        if let run = self.runs[id] { return run }
        throw APIError(404, "this demo is not running", hint: "Start the demo again.")
    }

    /// Returns the demo's outline, whose narration names the cluster's regions.
    private func start(_ request: DemoAPI.Start) async throws(APIError) -> JSONValue {
        // The ID becomes part of the tables' names.
        let id = request.id
        guard id.utf8.count == 4, id.utf8.allSatisfy("0123456789abcdef".utf8.contains) else {
            throw APIError(400, "the ID must be 4 hex digits")
        }
        let script = try Self.read(request.file, in: request.regions)
        if self.runs.count >= Self.runsMax,
            let idle = self.runs.first(where: { $0.value.playedAt + Self.idleMax < self.loop.now })
        {
            try await self.end(idle.key)
        }
        guard self.runs[id] == nil else {
            throw APIError(409, "a demo with this ID is running", hint: "Start the demo again.")
        }
        guard self.runs.count < Self.runsMax else {
            throw APIError(409, "\(Self.runsMax) demos are running", hint: "End one first.")
        }
        let demo = SharedClusterDemo(script, runID: id, controlPort: self.port, on: self.loop)
        self.runs[id] = Run(demo, at: self.loop.now)
        return script.outline
    }

    /// Returns the step's slide, or the reason why the demo cannot continue.
    private func playNextStep(of run: Run) async throws(APIError) -> JSONValue {
        guard !run.demo.isOver, !run.hasEnded else {
            throw APIError(409, "the demo is over", hint: "End it to delete its tables.")
        }
        guard !run.isBusy else { throw APIError(409, "the previous step is still running") }
        (run.isBusy, run.playedAt) = (true, self.loop.now)
        defer { run.isBusy = false }
        do throws(ClusterError) { return try await run.demo.advance().json } catch {
            run.hasEnded = true
            return ["failure": .string(error.message)]
        }
    }

    private func readRows(of run: Run) async throws(APIError) -> [[String]] {
        do throws(ClusterError) { return try await run.demo.readRows() } catch {
            throw APIError(503, error.message, hint: error.hint)
        }
    }

    /// Keeps the run if the cleanup fails, so that the caller can try again.
    private func end(_ id: String) async throws(APIError) {
        let run = try self.findRun(id)
        if !run.hasEnded { run.demo.cancel() }
        run.hasEnded = true
        while run.isBusy { await self.loop.sleep(milliseconds: 20) }
        guard self.runs[id] === run else { return }
        run.isBusy = true
        defer { run.isBusy = false }
        do throws(ClusterError) { try await run.demo.cleanUp() } catch {
            throw APIError(503, error.message, hint: error.hint)
        }
        self.runs[id] = nil
    }
}

/// The routes have no summary, which makes them internal: only the dashboard calls them.
private enum DemoAPI {
    /// A built-in demo, or with `text` a user's file.
    struct File: ControlAPIMessage {
        var name: String = ""
        @OmitIfNil var text: String?
    }
    struct Start: ControlAPIMessage {
        var id: String = ""
        var file: File = File()
        var regions: [String] = []
    }
    struct RunID: ControlAPIMessage { var id: String = "" }

    static let list = Route<NoParameters, [JSONValue]>(.get, "/v1/demos", "")
    static let open = Route<File, JSONValue>(.post, "/v1/demos/open", "")
    static let start = Route<Start, JSONValue>(.post, "/v1/demos/start", "")
    static let play = Route<RunID, JSONValue>(.post, "/v1/demos/play", "")
    static let read = Route<RunID, [[String]]>(.post, "/v1/demos/read", "")
    static let end = Route<RunID, Acknowledgment>(.post, "/v1/demos/end", "")
}
