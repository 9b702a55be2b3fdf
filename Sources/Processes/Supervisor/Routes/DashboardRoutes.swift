import AWSServiceHosts
import ControlAPI
import ControlServer
import Dashboard
import Telemetry
import Timeline

extension Supervisor {
    func addDashboardRoutes(to router: inout Router) {
        router.add(SupervisorAPI.timelineSize) { _, _ in
            SupervisorAPI.TimelineSizeInBytes {
                $0.bytes = self.timeline.sampler.recording.memoryBytes
                $0.conflictBytes = self.telemetry.conflicts.bytes
                $0.metricBytes = self.services.monitoring.metricBytes
            }
        }
        router.add(SupervisorAPI.createSample) { _, _ in
            await self.timeline.sampler.createDemoItem()
        }
        router.add(SupervisorAPI.writeSample) { (request, _) async throws(APIError) in
            try await self.timeline.writeDemoItem(request)
        }
        router.add(SupervisorAPI.showExperiment) { (experiment, _) async throws(APIError) in
            guard self.timeline.sampler.updateExperiment(experiment) else {
                throw APIError(409, "the dashboard is showing another run that has not finished")
            }
            return Acknowledgment()
        }
    }
}
