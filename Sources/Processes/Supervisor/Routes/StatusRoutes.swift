import ClusterProcesses
import ControlAPI
import ControlServer
import HTTP
import JSON
import Telemetry

extension Supervisor {
    func addStatusRoutes(to router: inout Router) {
        router.addUntyped(.get, "/v1/status") { _ in
            ControlAnswer(200, await self.reporter.status())
        }
        router.addUntyped(.get, "/v1/copies") { _ in
            ControlAnswer(200, await self.reporter.copyStatus())
        }
        router.addUntyped(.get, "/v1/dax") { _ in
            ControlAnswer(200, ["clusters": .array(await self.processes.dax.report())])
        }
        router.addUntyped(.get, "/v1/route") { _ in
            await self.processes.routes.report()
        }
        router.addUntyped(.post, "/v1/route") { request in
            await self.processes.routes.change(request.json)
        }
    }
}
