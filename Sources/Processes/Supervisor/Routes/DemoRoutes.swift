import ClusterProcesses
import CommandKit
import ControlAPI
import ControlServer
import DemoCatalog
import EventLoop
import HTTP
import JSON
import Primitives

/// Plays built-in demos for the dashboard; a request names a run by its table.
@MainLoop final class DemoRoutes {
    private static let runsMax = 16
    /// A new run may replace one that has not played for this long.
    private static let idleMax: Nanoseconds = .seconds(3_600)

    private final class Run {
        let session: DemoSession
        /// The steps that remain, starting with the setup.
        var steps: [JSONValue]
        var nextAction = 0
        var isBusy = false
        var playedAt: UInt64

        init(_ session: DemoSession, file: JSONValue, at time: UInt64) {
            (self.session, self.playedAt) = (session, time)
            self.steps = [["run": file["setup"] ?? []]] + file.arrayMember("steps")
        }
    }

    private let supervisor: Supervisor
    private var loop: EventLoop { self.supervisor.cluster.loop }
    private var runs: [String: Run] = [:]

    init(_ supervisor: Supervisor) { self.supervisor = supervisor }

    func add(to router: inout Router) {
        router.add(DemoAPI.start) { (body, _) async throws(APIError) in try await self.start(body) }
        router.add(DemoAPI.play) { (body, _) async throws(APIError) in
            try await self.playNextAction(of: self.findRun(body.table))
        }
        router.add(DemoAPI.read) { (body, _) async throws(APIError) in try await self.read(body) }
        router.add(DemoAPI.end) { (body, _) async throws(APIError) in
            try await self.end(self.findRun(body.table))
            return Acknowledgment()
        }
    }

    static func allowRemote(in router: inout Router) {
        router.allowRemote(DemoAPI.start)
        router.allowRemote(DemoAPI.play)
        router.allowRemote(DemoAPI.read)
        router.allowRemote(DemoAPI.end)
    }

    private func findRun(_ table: String) throws(APIError) -> Run {
        if let run = self.runs[table] { return run }
        throw APIError(404, "no demo is running on this table", hint: "Start the demo again.")
    }

    private func start(_ request: DemoAPI.Start) async throws(APIError) -> DemoAPI.Started {
        let (table, regions) = (request.table, request.regions)
        // The table's name becomes part of request targets and fault commands.
        guard table.utf8.suffix(4).allSatisfy("0123456789abcdef".utf8.contains),
            let demo = Demo.all.first(where: { table.dropLast(4) == "atoll-demo-\($0.name)-" })
        else {
            let hint = "List the demos' names: atoll demo"
            throw APIError(400, "the table must be atoll-demo-NAME- and 4 hex digits", hint: hint)
        }
        guard regions.count == demo.regionCount, Set(regions).count == regions.count else {
            let count = DisplayFormat.pluralize(demo.regionCount, "region")
            throw APIError(400, "\(demo.name) needs \(count), each named once")
        }
        try self.supervisor.cluster.validateRegions(regions)
        if self.runs.count >= Self.runsMax,
            let idle = self.runs.values.first(where: { $0.playedAt + Self.idleMax < self.loop.now })
        {
            try await self.end(idle)
        }
        guard self.runs[table] == nil else {
            throw APIError(409, "a demo is already running on \(table)", hint: "End it first.")
        }
        guard self.runs.count < Self.runsMax else {
            throw APIError(409, "\(Self.runsMax) demos are running", hint: "End one first.")
        }
        let port = self.supervisor.processes.state.controlPort
        let session = DemoSession(demo, table: table, regions: regions, port: port, on: self.loop)
        self.runs[table] = Run(session, file: demo.file, at: self.loop.now)
        return .init(affects: session.expandText(demo.file["affects"]))
    }

    private func playNextAction(of run: Run) async throws(APIError) -> DemoAPI.Progress {
        let session = run.session
        guard let step = run.steps.first, !session.isCanceled else {
            throw APIError(409, "the demo is over", hint: "End it to delete its tables.")
        }
        guard !run.isBusy else { throw APIError(409, "the previous action is still running") }
        (run.isBusy, run.playedAt) = (true, self.loop.now)
        defer { run.isBusy = false }
        let actions = step.arrayMember("run").dropFirst(run.nextAction)
        var progress = DemoAPI.Progress()
        do throws(ClusterError) {
            if let action = actions.first { progress.log = try await session.perform(action) }
        } catch {
            run.steps = []
            let hasHint = !["", DemoSession.retryHint].contains(error.hint)
            return .init(failure: hasHint ? "\(error.message). \(error.hint)" : error.message)
        }
        run.nextAction += 1
        guard actions.count <= 1 else { return progress }
        (run.steps, run.nextAction) = (Array(run.steps.dropFirst()), 0)
        progress.result = session.expandText(step["result"])
        progress.mark = session.mark(of: step)
        if step["text"] == nil { session.finishSetup() }
        progress.events = session.events.map(\.json)
        progress.nextText = run.steps.first.map { session.expandText($0["text"]) }
        return progress
    }

    private func read(_ request: DemoAPI.Read) async throws(APIError) -> DemoAPI.Reading {
        let session = try self.findRun(request.table).session
        guard let action = session.demo.file["readings"]?[request.reading],
            session.regions.contains(request.region)
        else { throw APIError(400, "the demo has no such reading or region") }
        let (value, failure) = await session.read(action, in: request.region)
        return .init(value: value, failure: failure)
    }

    /// Keeps the run if the cleanup fails, so that the caller can try again.
    private func end(_ run: Run) async throws(APIError) {
        let session = run.session
        session.isCanceled = true
        while run.isBusy { await self.loop.sleep(milliseconds: 20) }
        guard self.runs[session.tables[0]] === run else { return }
        run.isBusy = true
        defer { run.isBusy = false }
        do throws(ClusterError) { try await session.revert() } catch {
            throw APIError(503, error.message, hint: error.hint)
        }
        let regions = session.regions.filter(self.supervisor.cluster.regionNames.contains)
        for table in session.tables where !regions.isEmpty {
            try await self.supervisor.deleteDemoTable(
                .init { ($0.table, $0.regions) = (table, regions) }
            )
        }
        self.runs[session.tables[0]] = nil
    }
}

/// The routes have no summary, which makes them internal: only the dashboard calls them.
private enum DemoAPI {
    struct Start: ControlAPIMessage {
        var table = ""
        var regions: [String] = []
    }
    struct Started: ControlAPIMessage { var affects = "" }
    struct RunName: ControlAPIMessage { var table = "" }
    /// The outcome of an action; only the last one of a step has a result.
    struct Progress: ControlAPIMessage {
        var log: [String] = []
        /// The reason why the demo cannot continue.
        var failure: String?
        var result, nextText: String?
        var mark = JSONValue.null
        /// The diagram so far.
        var events: [JSONValue] = []
    }
    struct Read: ControlAPIMessage { var table = "", reading = "", region = "" }
    struct Reading: ControlAPIMessage {
        var value: Int?
        var failure: String?
    }

    static let start = Route<Start, Started>(.post, "/v1/demos/start", "")
    static let play = Route<RunName, Progress>(.post, "/v1/demos/play", "")
    static let read = Route<Read, Reading>(.post, "/v1/demos/read", "")
    static let end = Route<RunName, Acknowledgment>(.post, "/v1/demos/end", "")
}
