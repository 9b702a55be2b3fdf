import ClusterFiles
import CommandKit
import EventLoop
import Glibc
public import HTTPClient
public import JSON
import Topology

extension Processes {
    /// The arguments that make a process record its part of the history.
    var recordingWords: [String] {
        guard let recording = self.cluster.options.recording else { return [] }
        return recording.arguments + ["--recording", "\(self.cluster.startedAt)-\(getpid())"]
    }

    /// Adds a note to the history, at `time` on the loop's clock or now.
    public func remark(_ type: String, _ text: String, at time: UInt64? = nil) async {
        guard self.cluster.options.recording != nil else { return }
        let remark: JSONValue = [
            "type": .string(type), "text": .string(text),
            "at": .integer(time ?? self.cluster.loop.now),
        ]
        // A request that timed out may still be recorded, so it waits long and is not repeated.
        _ = await self.gateway.serves(withinMilliseconds: self.cluster.isStopping ? 0 : 2_000)
        let timeout: UInt64 = self.cluster.isStopping ? 1_000 : 15_000
        let result = await self.tellGateway("/_atoll/remark", remark, timeoutMilliseconds: timeout)
        if case .failure(let error) = result {
            self.cluster.note(
                self.cluster.style.yellow("warning: ")
                    + "could not record \"\(text)\" in the history: \(error)"
            )
        }
    }

    public func tellGateway(_ page: String, _ body: JSONValue, timeoutMilliseconds: UInt64 = 1_000)
        async -> HTTPResult
    {
        let port = self.cluster.ports.gateway
        return await self.cluster.http.send(
            .init("POST", page, port: port, body: body, timeoutMilliseconds: timeoutMilliseconds)
        )
    }
}
