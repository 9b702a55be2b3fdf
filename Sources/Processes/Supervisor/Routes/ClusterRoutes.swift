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
    func addClusterRoutes(to router: inout Router) {
        router.addUntyped(.get, "/v1/change") { request in
            self.changes.answer(id: request.value("id"))
        }
        router.addUntyped(.post, "/v1/plan") { request in
            await self.changes.answer(request.json, isTrial: true)
        }
        router.addUntyped(.post, "/v1/change") { request in
            await self.changes.answer(request.json, isTrial: false)
        }
        router.addUntyped(.post, "/v1/snapshot/save") { request in
            await SnapshotDesk(faults: self.faults, desk: self.changes).answer(
                request.json,
                isLoad: false
            )
        }
        router.addUntyped(.post, "/v1/snapshot/load") { request in
            await SnapshotDesk(faults: self.faults, desk: self.changes).answer(
                request.json,
                isLoad: true
            )
        }
        router.addUntyped(.post, "/v1/upgrade") { request in
            await Upgrade(faults: self.faults, desk: self.changes).answer(
                request.json,
                for: request
            )
        }
        router.addUntyped(.post, "/v1/shutdown") { _ in
            // The response leaves before the port closes.
            self.cluster.loop.timer(afterNanoseconds: 10_000_000) {
                self.cluster.run.stopping.open()
            }
            return ControlAnswer(200, ["stopping": true])
        }
    }
}
