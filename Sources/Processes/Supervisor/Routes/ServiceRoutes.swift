import AWSServiceHosts
import ClusterProcesses
import CommandKit
import ControlAPI
import ControlServer
import EventLoop
import HTTP
import JSON
import Telemetry

extension Supervisor {
    func addServiceRoutes(to router: inout Router) {
        router.addUntyped(.get, "/v1/alarms") { _ in
            self.services.alarms.list()
        }
        router.addUntyped(.post, "/v1/alarms/route") { request in
            self.services.alarms.route(request.json)
        }
        router.addUntyped(.get, "/v1/backups") { request in
            self.services.backups.report(request)
        }
    }
}
