import ClusterFiles
import CommandKit
import ControlAPI
import EventLoop
public import JSON
import OperatingSystem

extension ClusterProcessManager {
    /// The arguments that make a process record its part of the history.
    var recordingArguments: [String] {
        guard let recording = self.cluster.options.recording else { return [] }
        let id = "\(self.cluster.startedAt)-\(getpid())"
        return ["--record", recording.folder, "--recording", id]
    }

    /// Adds a note to the history, at `time` on the loop's clock or now.
    public func annotateHistory(
        kind type: String,
        text: String,
        at time: UInt64? = nil,
        faultID: String? = nil,
        injected: JSONValue? = nil
    ) async {
        let at = time ?? self.cluster.loop.now
        let annotation = GatewayAPI.AnnotateHistoryRequest {
            ($0.type, $0.text, $0.at) = (type, text, at)
            $0.faultId = faultID
            $0.injected = injected
        }
        await self.addToHistory(annotation)
    }

    func addToHistory(_ annotation: GatewayAPI.AnnotateHistoryRequest) async {
        guard self.cluster.options.recording != nil else { return }
        // A request that timed out may still be recorded, so it waits long and is not repeated.
        _ = await self.gateway.waitUntilServing(
            withinMilliseconds: self.cluster.isStopping ? 0 : 2_000
        )
        let timeout: UInt64 = self.cluster.isStopping ? 1_000 : 15_000
        let port = self.cluster.ports.gateway
        let request = GatewayAPI.logEvent.makeRequest(
            annotation,
            port: port,
            timeoutMilliseconds: timeout
        )
        if case .failure(let error) = await self.cluster.http.send(request) {
            self.cluster.logEvent(
                self.cluster.style.yellow("warning: ")
                    + "could not record \"\(annotation.text)\" in the history: \(error)"
            )
        }
    }
}
