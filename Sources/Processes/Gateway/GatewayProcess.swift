public import EventLoop
import OperatingSystem

/// Runs a gateway as its own process.
public enum GatewayProcess {
    /// Serves until the process is signalled to stop, or throws if a port cannot be bound.
    public static func run(
        _ configuration: GatewayConfiguration,
        recorder: (EventLoop) throws(LoopError) -> HistoryRecorder?,
        authenticator: (EventLoop) throws(LoopError) -> IAMAuthenticator?,
        diesWithParent: Bool
    ) throws(GatewayError) {
        raiseFileDescriptorLimit()
        let book: HostPortMap?
        do throws(TLSError) {
            book =
                configuration.hosts.isEmpty
                ? nil : try ClusterPreSharedKey.makeHostPortMap(of: configuration.hosts)
        } catch {
            throw .malformed(error.message)
        }
        do throws(LoopError) {
            let loop = try EventLoop()
            loop.hostDirectory = book
            if diesWithParent { try loop.terminateOnParentExit { loop.stop() } }
            try loop.onSignal(SIGTERM) { loop.stop() }
            try loop.onSignal(SIGINT) { loop.stop() }
            let gateway = Gateway(
                configuration,
                recorder: try recorder(loop),
                authenticator: try authenticator(loop),
                on: loop
            )
            try gateway.start()
            loop.run()
            gateway.stop()
        } catch {
            throw .cannotListen(error.description)
        }
    }
}
