import AWSServiceHosts
import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import ControlServer
import HTTP
import JSON
import Telemetry
import Timeline
import Topology

/// Serves the control port: the dashboard, Prometheus, the hosted services and the control API.
extension Supervisor {
    func respond(to request: ControlRequest, router: Router) async -> ServerResponse {
        if !request.path.hasPrefix("/v1/"), let page = self.serveDashboardPage(request) {
            return page
        }
        if request.method != .get, self.processes.hosts != nil,
            let error = MultiHostRestrictions.unsupportedError(forPath: request.path)
        {
            return .control(ControlResponse(error.status, error.json))
        }
        return await router.respond(to: request)
    }

    var reporter: StatusReporter {
        StatusReporter(faults: self.faults, changes: self.changes, traffic: self.traffic)
    }

    func makeRouter() -> Router {
        var router = Router(isPublic: true)
        router.addDocumentationRoutes()
        self.addStatusRoutes(to: &router)
        self.addFaultRoutes(to: &router)
        self.addFaultParsingRoute(to: &router)
        self.addReplicationRoutes(to: &router)
        self.addTableRoutes(to: &router)
        self.addRingRoutes(to: &router)
        self.addDataRoutes(to: &router)
        self.addClusterRoutes(to: &router)
        self.addServiceRoutes(to: &router)
        self.addDashboardRoutes(to: &router)
        self.addRawResponseRoutes(to: &router)
        Self.allowRemoteChanges(in: &router)
        // The token must not replace an access key.
        let allowsRemoteData = self.cluster.topology.security.signatures != .checked
        if allowsRemoteData { Self.allowRemoteDataAccess(in: &router) }
        self.plugins.addDemoRoutes(
            &router,
            self.cluster.ports.control,
            allowsRemoteData,
            self.cluster.loop
        )
        return router
    }

    /// Lists the changes that a remote test needs; none names a program, a file or an address.
    private static func allowRemoteChanges(in router: inout Router) {
        router.allowRemote(SupervisorAPI.injectFault)
        router.allowRemote(AuxiliaryHTTPRoutes.parseFault)
        router.allowRemote(SupervisorAPI.heal)
        router.allowRemote(SupervisorAPI.healFault)
        router.allowRemote(SupervisorAPI.healAll)
        router.allowRemote(SupervisorAPI.deliver)
        router.allowRemote(SupervisorAPI.switchRoute)
        router.allowRemote(SupervisorAPI.rollShards)
        router.allowRemote(SupervisorAPI.splitPartition)
        router.allowRemote(SupervisorAPI.mergePartitions)
        router.allowRemote(SupervisorAPI.flushDax)
        router.allowRemote(SupervisorAPI.collectUsage)
        // Its handler rejects a remote change that names a file.
        router.allowRemote(SupervisorAPI.startChange)
    }

    /// Lists the routes with which the dashboard reads and writes items without a signature.
    private static func allowRemoteDataAccess(in router: inout Router) {
        router.allowRemote(SupervisorAPI.dynamoDB)
        router.allowRemote(SupervisorAPI.item)
        router.allowRemote(SupervisorAPI.createSample)
        router.allowRemote(SupervisorAPI.writeSample)
        router.allowRemote(SupervisorAPI.startLoad)
        router.allowRemote(SupervisorAPI.stopLoad)
        router.allowRemote(SupervisorAPI.deleteDemoTable)
    }

    private func serveDashboardPage(_ request: ControlRequest) -> ServerResponse? {
        self.timeline.serveDashboard(
            request,
            token: self.server?.crossOriginGuard.token ?? ""
        )
    }

    private func addFaultParsingRoute(to router: inout Router) {
        let parse = self.plugins.parseFault
        router.add(AuxiliaryHTTPRoutes.parseFault) { (request, _) async throws(APIError) in
            do throws(ClusterError) {
                return try parse(request.words)
            } catch {
                throw APIError(400, error.message, hint: error.hint)
            }
        }
    }

    /// Adds the routes whose responses are not messages.
    private func addRawResponseRoutes(to router: inout Router) {
        router.addRawRoute(AuxiliaryHTTPRoutes.metrics, mediaType: "text/plain") { _ in
            .file(Array(await self.reporter.collectMetrics().text.utf8), .text)
        }
        router.addRawRoute(Route<NoParameters, JSONValue>(.post, AWSServiceRouter.path, "")) {
            .service(await self.services.respond(to: $0))
        }
        let page: @MainLoop (ControlRequest) async -> ServerResponse = {
            guard let page = self.serveDashboardPage($0) else {
                preconditionFailure("no page at \($0.path)")
            }
            return page
        }
        router.addRawRoute(SupervisorAPI.timeline, handler: page)
        router.addRawRoute(
            AuxiliaryHTTPRoutes.liveTimeline,
            mediaType: "text/event-stream",
            handler: page
        )
        router.addRawRoute(AuxiliaryHTTPRoutes.timelinePage, mediaType: "text/html", handler: page)
    }
}

/// The routes that no command calls with a typed client.
private enum AuxiliaryHTTPRoutes {
    struct ParseFaultRequest: ControlAPIMessage { var words: [String] = [] }
    struct LiveTimelineQuery: ControlAPIMessage { var last, every: UInt64? }
    struct TimelinePageQuery: ControlAPIMessage { var last, at: UInt64? }

    static let parseFault = Route<ParseFaultRequest, FaultRequest>(
        .post,
        "/v1/faults/parse",
        "Converts the words after \"atoll fault\" to a fault request, without starting it."
    )
    static let metrics = Route<NoParameters, String>(
        .get,
        "/metrics",
        "Returns the metrics in Prometheus's text format."
    )
    static let liveTimeline = Route<LiveTimelineQuery, String>(
        .get,
        "/v1/film/live",
        "Streams the dashboard's recording as server-sent events, without end."
    )
    static let timelinePage = Route<TimelinePageQuery, String>(
        .get,
        "/v1/moment",
        "Returns the dashboard's recording as a self-contained HTML page."
    )
}
