import AWSServiceHosts
import ClusterFiles
import ClusterProcesses
import ControlAPI
import ControlServer
import HTTP
import JSON
import Telemetry
import Timeline

/// Serves the control port: the dashboard, Prometheus, the hosted services and the control API.
extension Supervisor {
    func answer(_ request: ControlRequest, _ router: Router) async -> ServerAnswer {
        let token = self.server?.pageGuard.token ?? ""
        if let page = self.timeline.page(request, token: token) { return page }
        if request.method == .get, request.path == "/metrics" {
            return .file(Array(await self.reporter.scrape().text.utf8), .text)
        }
        if request.method == .post, request.path == ServiceDesk.path {
            return .service(await self.services.answer(request))
        }
        if request.method != .get, self.processes.hosts != nil,
            let error = AttachedLimits.refusal(of: request.path)
        {
            return .control(ControlAnswer(error.status, error.json))
        }
        return .control(await router.answer(request))
    }

    var reporter: StatusReporter { StatusReporter(faults: self.faults, desk: self.changes) }

    func makeRouter() -> Router {
        var router = Router()
        router.addUntyped(.get, "/v1") { _ in ControlAnswer(200, self.index) }
        self.addStatusRoutes(to: &router)
        self.addFaultRoutes(to: &router)
        self.addReplicationRoutes(to: &router)
        self.addTableRoutes(to: &router)
        self.addClusterRoutes(to: &router)
        self.addServiceRoutes(to: &router)
        self.addDashboardRoutes(to: &router)
        return router
    }

    private var index: JSONValue {
        [
            "GET": [
                "/v1/status", "/v1/lag", "/v1/lag/indexes", "/v1/conflicts?limit=N",
                "/v1/conflicts/ID", "/v1/transactions", "/v1/streams?table=T", "/v1/triggers",
                "/v1/alarms", "/v1/faults", "/v1/copies", "/v1/change?id=N",
                "/v1/diff?table=T&waitMs=N&among=A,B", "/v1/film?last=SECONDS",
                "/v1/film/live?last=SECONDS&every=MS", "/v1/film/size", "/v1/moment?last=SECONDS",
                "/v1/partitions?table=T&region=R", "/v1/dax/use?region=R",
                "/v1/capacity?table=T&region=R&last=SECONDS", "/metrics",
                "/v1/traffic?lastMs=N&idle=1", "/v1/backups?table=T&region=R", "/v1/dax",
                "/v1/route",
            ],
            "POST": [
                "/v1/faults", "/v1/heal", "/v1/streams/roll", "/v1/upgrade", "/v1/sample",
                "/v1/plan", "/v1/change", "/v1/shutdown", "/v1/alarms/route",
                "/v1/partitions/split", "/v1/partitions/merge", "/v1/usage/collect",
                "/v1/snapshot/save", "/v1/snapshot/load", "/v1/dax/flush", "/v1/route",
            ],
            "PUT": ["/v1/sample", "/v1/experiment"],
            "DELETE": ["/v1/faults/ID", "/v1/faults"],
        ]
    }
}
