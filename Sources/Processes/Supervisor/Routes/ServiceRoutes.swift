import AWSServiceHosts
import ControlAPI
import ControlServer

extension Supervisor {
    func addServiceRoutes(to router: inout Router) {
        router.add(SupervisorAPI.alarms) { _, _ in self.services.alarms.listAlarms() }
        router.add(SupervisorAPI.routeAlarms) { (request, _) async throws(APIError) in
            try self.services.alarms.setNotificationAddress(request)
        }
        router.add(SupervisorAPI.backups) { (request, _) async throws(APIError) in
            try self.services.backups.listBackups(request)
        }
        router.add(SupervisorAPI.deleteBackup) { (request, _) async throws(APIError) in
            try self.services.backups.deleteBackupOfRemovedRegion(request)
        }
    }
}
