import AWSServiceHosts
import ClusterProcesses
import ControlAPI
import ControlServer
import Dashboard
import HTTP
import JSON
import Telemetry
import Timeline

extension Supervisor {
    func addDashboardRoutes(to router: inout Router) {
        router.addUntyped(.get, "/v1/film/size") { _ in
            let size: JSONValue = [
                "bytes": .integer(self.timeline.camera.film.momentBytes),
                "conflictBytes": .integer(self.telemetry.conflicts.bytes),
                "metricBytes": .integer(self.services.monitoring.metricBytes),
            ]
            return ControlAnswer(200, size)
        }
        router.addUntyped(.post, "/v1/sample") { _ in
            ControlAnswer(200, await self.timeline.camera.makeSample())
        }
        router.addUntyped(.put, "/v1/sample") { request in
            await self.timeline.writeSample(request.json)
        }
        router.addUntyped(.put, "/v1/experiment") { request in
            let body = request.json
            var experiment = body
            let faultAt = body["faultAtNs"]?.uint64
            experiment["faultAt"] = faultAt.map { .integer(self.timeline.camera.time($0)) } ?? .null
            guard self.timeline.camera.take(experiment: experiment) else {
                return .error(409, "the dashboard is showing another run that has not finished")
            }
            return ControlAnswer(200, ["ok": true])
        }
    }
}
